import type { RequiredMfa } from '@coffer/core-api';
import { decide, deny, missingMfa } from '@coffer/core-authorizer';
import { codesOfHeader } from '@coffer/core-mfa';
import { RequestError } from '@coffer/sdk';
import type { CallerRun } from '../run.ts';
import { forward } from '../stage.ts';
import type { Forward, StageContext } from '../stage.ts';
import { canWrite } from './forward.stage.ts';
import { accessOf } from './reauthorize.ts';

/**
 * Validates the MFA that a policy requires for this request. Consuming a passcode is a write, so a standby forwards.
 *
 * @throws RequestError `permission-denied`; `bad-request` for an invalid header
 */
export async function stepUp(
  run: CallerRun,
  required: readonly RequiredMfa[],
  { node }: StageContext,
): Promise<Forward | undefined> {
  if (required.length === 0) return undefined;
  const isActive = canWrite(run, node);
  if (!isActive && run.declared?.runs !== 'local') return forward('it requires MFA');
  // What the audit log records if anything below fails.
  run.decision = deny('condition', 'the rule requires MFA');
  if (run.onSecondary)
    throw new RequestError(
      'permission-denied',
      'permission denied: a secondary cannot validate MFA for its own paths: use a token whose rule requires none',
      { detail: { type: 'mfa-unavailable' } },
    );
  if (!isActive)
    throw new RequestError('permission-denied', 'permission denied: only the active node can validate MFA', {
      detail: { type: 'mfa-unavailable' },
    });
  await validateMfa(run, required);
  // A push notification can take minutes, in which access may have been revoked. Approval comes later.
  const { authorizer } = run.services;
  const access = accessOf(run, run.operation);
  await authorizer.requireOpenTo(run, access);
  run.principal = await authorizer.principalOf(await authorizer.authenticate(run), run.request);
  const decision = decide(run.principal, access);
  if (decision.effect === 'conditional' ? decision.mfaMethods.length > 0 : decision.effect !== 'permit')
    throw new RequestError('permission-denied');
  run.decision = decision;
  return undefined;
}

/** Validates the methods that the request has not passed yet. @throws RequestError as `stepUp` */
export async function validateMfa(run: CallerRun, methods: readonly RequiredMfa[]): Promise<void> {
  const { request, token, services } = run;
  const required = missingMfa(methods, run.verifiedMfa);
  if (required.length === 0) return;
  if (!token) throw new RequestError('permission-denied');
  await services.mfa.stepUp({
    required,
    request,
    requestId: request.id,
    sentMs: run.nowMs,
    codes: codesOfHeader(request.headers['x-vault-mfa']) ?? new Map<string, readonly string[]>(),
    entityId: token.entityId,
    namespace: token.namespace,
  });
  run.verifiedMfa.push(...required);
}

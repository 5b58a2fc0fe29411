import type { Decision } from '@coffer/core-api';
import { decide, missingMfa } from '@coffer/core-authorizer';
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
export async function stepUp(run: CallerRun, decision: Decision, { node }: StageContext): Promise<Forward | undefined> {
  const required = missingMfa(decision, run.verifiedMfa);
  if (required.length === 0) return undefined;
  const isActive = canWrite(run, node);
  if (!isActive && run.declared?.runs !== 'local') return forward('it requires MFA');
  const { request, token, services } = run;
  // What the audit log records if anything below fails.
  run.decision = { ...decision, allowed: false, grantingPolicies: [], reason: 'the rule requires MFA' };
  if (run.onSecondary)
    throw new RequestError(
      'permission-denied',
      'permission denied: a secondary cannot validate MFA for its own paths: use a token whose rule requires none',
    );
  if (!isActive || !token)
    throw new RequestError('permission-denied', 'permission denied: only the active node can validate MFA');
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
  run.decision = await decideAgain(run);
  return undefined;
}

/** A push notification can take minutes, in which access may have been revoked. Approval comes later. */
async function decideAgain(run: CallerRun): Promise<Decision> {
  const { authorizer, router } = run.services;
  const access = accessOf(run, run.operation);
  await authorizer.requireOpenTo(run, access);
  const principal = await authorizer.principalOf(await authorizer.authenticate(run), run.request);
  const decision = decide(principal, access, router);
  if (!decision.allowed || missingMfa(decision, run.verifiedMfa).length > 0)
    throw new RequestError('permission-denied');
  run.acl = principal.acl;
  return decision;
}

import { AssertionFailure, Secret, assert } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import { classify } from '../classify-error.ts';
import type { CoreServices } from '../node-status.ts';
import type { Outcome } from '../outcome.ts';
import { isPassing } from '../passing.ts';
import type { Run } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { auditResponse } from './audit.stage.ts';
import { spendUseOfRefused } from './use.stage.ts';

/** What came of the request, before its client hears of it. @throws RequestError `audit-failed` */
export async function auditAnswer(run: Run, context: StageContext): Promise<Outcome> {
  const { services, outcome } = run;
  assert(services !== undefined && outcome !== undefined, 'the request was served');
  try {
    await auditResponse(run, auditorsOf(run, context), outcome, context.clock.nowMs());
  } catch (error) {
    await unrecorded(run, services, outcome, error, context.log);
  }
  return outcome;
}

/**
 * A failure costs a use of the token, too: the batch that would have taken it was not written. It is recorded.
 *
 * @returns what the client is told
 * @throws RequestError `audit-failed`
 */
export async function auditFailure(run: Run, error: unknown, context: StageContext): Promise<unknown> {
  if (run.services && error instanceof RequestError && error.code !== 'invalid-token')
    await spendUseOfRefused(run, run.services);
  if (error instanceof AssertionFailure) return error;
  try {
    const outcome = { kind: 'failed', error: classify(error) } as const;
    await auditResponse(run, auditorsOf(run, context), outcome, context.clock.nowMs());
  } catch (cause) {
    if (!isPassing(error)) throw cause;
    // The next try is recorded by itself, and may be on a node whose devices work.
    context.log.warn('the end of a try was not recorded', { requestId: run.request.id, error: cause });
  }
  return error;
}

/** Work after the commit may have put other services in the place of these, or sealed the node. */
function auditorsOf({ afterCommit, services }: Run, { node }: StageContext): CoreServices | undefined {
  return afterCommit ? node.services() : services;
}

/**
 * What becomes of an answer that no device could record: what the request has made is taken back, a token, a wrapped
 * answer and what is in it, a lease. They would live on unseen (CVE-2026-46405).
 *
 * @throws the failure, unless the path says that its answer must not be lost
 */
async function unrecorded(
  run: Run,
  services: CoreServices,
  outcome: Outcome,
  failure: unknown,
  log: Log,
): Promise<void> {
  const fields = { requestId: run.request.id, path: run.request.path };
  // That the device fails was said with the request.
  if (run.path?.serveDespiteAuditFailure) return;
  if (run.path?.answerDespiteAuditFailure) {
    log.error('an answer that must not be lost was given unrecorded', { ...fields, error: failure });
    return;
  }
  try {
    if (outcome.kind === 'answered') await takeBack(run, services, outcome);
  } catch (error) {
    log.error('what an answer that nobody gets had made could not be taken back', { ...fields, error });
  }
  throw failure;
}

async function takeBack(
  run: Run,
  services: CoreServices,
  outcome: Outcome & { readonly kind: 'answered' },
): Promise<void> {
  const { auth, response } = outcome;
  const { tokens, leases } = services;
  const made = [
    auth && (await tokens.lookup(new Secret(auth.clientToken))),
    // By its accessor: the token may be packed into a JWT.
    response?.wrapInfo && (await tokens.byAccessor(response.wrapInfo.accessor)),
  ];
  for (const entry of made) {
    // A renewal answers with the token that was there before.
    const isNew = entry?.type === 'service' && entry.createdMs >= run.nowMs && entry.lastRenewedMs === 0;
    if (isNew) await tokens.revokeTree(entry.saltedId);
  }
  const wrapped = response?.wrapInfo?.wrappedAccessor;
  const inner = wrapped === undefined ? undefined : await tokens.byAccessor(wrapped);
  if (inner && inner.createdMs >= run.nowMs) await tokens.revokeTree(inner.saltedId);
  const leaseId = response?.lease?.id;
  const lease = leaseId ? await leases.get(run.request.namespace, leaseId) : undefined;
  if (lease && lease.issuedMs >= run.nowMs) await leases.revoke(run.request.namespace, lease.id, { sync: false });
}

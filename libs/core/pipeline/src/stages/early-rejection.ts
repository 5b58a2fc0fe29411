import { AssertionFailure } from '@coffer/kernel';
import { ERRORS, RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { isUnsealed, newRun, withCaller } from '../run.ts';
import type { CallerRun, UnsealedRun } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { auditRequest, auditResponse, isRecorded } from './audit.stage.ts';
import { noteIdentityPolicies } from './identify.stage.ts';
import { findPath } from './locate.stage.ts';

/**
 * Audits a request that is rejected before its client is authenticated. The client gets the rejection even if no device
 * works: nothing was served.
 */
export function auditEarlyRejection(run: UnsealedRun, error: unknown, context: StageContext): Promise<void> {
  return audit(run, error, context, () => true);
}

/**
 * As `auditEarlyRejection`, for a request that has not reached the rate limit quotas. It is counted against them now,
 * so that malformed requests write no more entries than well-formed ones can.
 */
export async function auditUncountedRejection(request: Request, error: unknown, context: StageContext): Promise<void> {
  const services = context.node.services();
  const run = services && findPath(newRun(request, context.clock.nowMs()), services, services.router);
  if (!run || !isUnsealed(run)) return;
  await audit(run, error, context, async () => {
    const verdict = await run.services.stages['rate-limit']?.(run);
    return !verdict?.refusal || verdict.recorded === true;
  });
}

async function audit(
  run: UnsealedRun,
  error: unknown,
  { clock, log }: StageContext,
  isWithinQuota: () => boolean | Promise<boolean>,
): Promise<void> {
  const { services } = run;
  // A request with an idempotency record was audited by the stage that found the record.
  if (!(error instanceof RequestError) || !isRecorded(run, services) || run.idempotency.hasRecord) return;
  try {
    if (!(await isWithinQuota())) return;
    await noteClient(withCaller(run));
    // Devices hash any reason but the fixed ones, since it may repeat the client's input.
    const reason = ERRORS[error.code].text === '' ? error : new RequestError(error.code);
    await Promise.all([
      auditRequest(run, reason),
      auditResponse(run, services, { kind: 'failed', error: reason }, clock.nowMs()),
    ]);
  } catch (cause) {
    if (cause instanceof AssertionFailure) throw cause;
    // Anyone can cause this line. A device that fails logs that itself, once.
    log.debug('a rejected request could not be audited', { requestId: run.request.id, error: cause });
  }
}

/** Names the owner of the token in the entries, if the token is valid. */
async function noteClient(run: CallerRun): Promise<void> {
  try {
    run.shownToken = await run.services.authorizer.authenticate({ request: run.request });
    await noteIdentityPolicies(run, run.shownToken);
  } catch (error) {
    // The entries then show the token's hash alone, as for any invalid token.
    if (!(error instanceof RequestError)) throw error;
  }
}

import { AssertionFailure } from '@coffer/kernel';
import { ERRORS, RequestError } from '@coffer/sdk';
import type { CoreServices } from '../node-status.ts';
import type { Run } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { auditRequest, auditResponse, isRecorded } from './audit.stage.ts';
import { noteIdentityPolicies } from './identify.stage.ts';

/**
 * Audits a request that is rejected before its client is authenticated. The client gets the rejection even if no device
 * works: nothing was served.
 *
 * @returns the error, unchanged
 */
export function auditEarlyRejection(run: Run, error: unknown, context: StageContext): Promise<unknown> {
  return audit(run, error, context, () => true);
}

/**
 * As `auditEarlyRejection`, for a request that has not reached the rate limit quotas. It is counted against them now,
 * so that malformed requests write no more entries than well-formed ones can.
 */
export function auditUncountedRejection(run: Run, error: unknown, context: StageContext): Promise<unknown> {
  return audit(run, error, context, async ({ stages }) => {
    const verdict = await stages['rate-limit']?.(run);
    return !verdict?.refusal || verdict.recorded === true;
  });
}

async function audit(
  run: Run,
  error: unknown,
  { clock, log }: StageContext,
  isWithinQuota: (services: CoreServices) => boolean | Promise<boolean>,
): Promise<unknown> {
  const { services } = run;
  // A request with an idempotency record was audited by the stage that found the record.
  if (!(error instanceof RequestError) || !isRecorded(run, services) || run.receipt) return error;
  try {
    if (!(await isWithinQuota(services))) return error;
    await noteClient(run, services);
    // Devices hash any reason but the fixed ones, since it may repeat the client's input.
    const reason = ERRORS[error.code].text === '' ? error : new RequestError(error.code);
    await Promise.all([
      auditRequest(run, services, reason),
      auditResponse(run, services, { kind: 'failed', error: reason }, clock.nowMs()),
    ]);
  } catch (cause) {
    if (cause instanceof AssertionFailure) throw cause;
    // Anyone can cause this line. A device that fails logs that itself, once.
    log.debug('a rejected request could not be audited', { requestId: run.request.id, error: cause });
  }
  return error;
}

/** Names the owner of the token in the entries, if the token is valid. */
async function noteClient(run: Run, services: CoreServices): Promise<void> {
  try {
    run.shownToken = await services.authorizer.authenticate({ request: run.request });
    await noteIdentityPolicies(run, run.shownToken, services);
  } catch (error) {
    // The entries then show the token's hash alone, as for any invalid token.
    if (!(error instanceof RequestError)) throw error;
  }
}

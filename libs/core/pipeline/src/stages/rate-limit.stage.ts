import type { PartVerdict } from '@coffer/core-api';
import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { RequestError } from '@coffer/sdk';
import type { Run, ServingRun, UnsealedRun } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { auditRequest } from './audit.stage.ts';

/** Counts a request against its rate limit quota, unless it was counted before. @throws the quota's rejection */
export function limitRate(run: UnsealedRun, context: StageContext): MaybePromise<void> {
  if (run.isRepeated || run.request.slot?.again) return;
  return whenReady(run.services.stages['rate-limit']?.(run), (verdict) => {
    if (verdict) note(run, verdict);
    return verdict?.refusal && reject(run, verdict.refusal, verdict, context);
  });
}

async function reject(
  run: UnsealedRun,
  refusal: RequestError,
  { recorded }: PartVerdict,
  { log }: StageContext,
): Promise<never> {
  try {
    if (recorded) await auditRequest(run, refusal);
  } catch (error) {
    // A failing audit device must not hold up the rejection of a flood. The device logs its failure itself, once.
    log.debug('failed to audit a rate-limited request', { requestId: run.request.id, error });
  }
  throw refusal;
}

/** Holds a login to the rate limit of the role that its handler has found. @throws the quota's rejection */
export function limitFoundRole(run: ServingRun, role: string): Promise<void> {
  const limit = async (): Promise<void> => {
    const verdict = await run.services.quotas.judgeFoundRole(run, role);
    if (verdict) note(run, verdict);
    if (verdict?.refusal) throw verdict.refusal;
  };
  return (run.roleLimited ??= limit());
}

function note(run: Run, verdict: PartVerdict): void {
  verdict.told?.();
  if (verdict.headers) run.headers = { ...run.headers, ...verdict.headers };
}

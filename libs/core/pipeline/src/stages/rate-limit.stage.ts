import type { PartVerdict } from '@coffer/core-api';
import type { Run, ServingRun, UnsealedRun } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { auditRequest } from './audit.stage.ts';

/** Counts a request against its rate limit quota, unless it was counted before. @throws the quota's rejection */
export async function limitRate(run: UnsealedRun, { log }: StageContext): Promise<void> {
  if (run.isRepeated || run.request.slot?.again) return;
  const verdict = await run.services.stages['rate-limit']?.(run);
  if (!verdict) return;
  note(run, verdict);
  const { refusal, recorded } = verdict;
  if (!refusal) return;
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

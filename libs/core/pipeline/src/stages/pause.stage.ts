import type { PauseSources } from '@coffer/core-api';
import { pauseWarning, rejectIfPaused } from '@coffer/core-records';
import type { RequestWork } from '@coffer/sdk';
import type { Outcome } from '../outcome.ts';

/** Rejects a request that a pause affects, or adds its warning. @throws RequestError `bad-request`, and as `serve` */
export async function serveDuringPause(
  sources: PauseSources,
  kind: RequestWork,
  serve: () => Promise<Outcome>,
): Promise<Outcome> {
  rejectIfPaused(sources, kind, 'sign credentials');
  const warning = pauseWarning(sources, kind, 'what it returns here is valid in production');
  const outcome = await serve();
  return warning && outcome.kind === 'answered' ? { ...outcome, warnings: [...outcome.warnings, warning] } : outcome;
}

import { RequestError } from '@coffer/sdk';
import { timeUnknown } from '../classify-error.ts';
import type { Run } from '../run.ts';
import type { StageContext } from '../stage.ts';
import { auditRequest, auditResponse } from './audit.stage.ts';
import { spendUseOfRefused } from './use.stage.ts';

/**
 * A refused request is recorded, and spends a use of its token like any other.
 *
 * @returns what the client is told
 * @throws RequestError `audit-failed`
 */
export async function refuse(run: Run, reason: unknown, { node, clock }: StageContext): Promise<unknown> {
  const { services } = run;
  const hasEnded = reason instanceof RequestError && reason.code === 'invalid-token';
  const error = hasEnded && node.knowsTime?.() === false ? timeUnknown() : reason;
  if (services && error instanceof RequestError) {
    // In one turn: devices take both by one write, and searches know them as one by their standing together.
    await Promise.all([
      auditRequest(run, services, error),
      auditResponse(run, services, { kind: 'failed', error }, clock.nowMs()),
    ]);
    await spendUseOfRefused(run, services);
  }
  return error;
}

import type { HeldRequest } from '@coffer/core-api';
import { ERRORS } from '@coffer/sdk';
import { classify } from '../classify-error.ts';
import type { Answered } from '../outcome.ts';
import { isEmpty } from '../render.ts';
import type { Passage, StageContext } from '../stage.ts';
import { OutdatedError } from './held-write.ts';

interface Result {
  readonly error?: string;
  readonly isOutdated?: true;
}

const NOT_FOUND: Result = { error: 'the path was not found, or its secret is deleted (status 404)' };

/** An empty response to a read means 404. */
export const hasFoundNothing = ({ operation }: HeldRequest, passage: Passage): passage is Answered =>
  passage.kind === 'answered' &&
  ['read', 'list', 'scan'].includes(operation) &&
  !passage.response?.raw &&
  isEmpty(passage);

/** An engine's message may repeat a value, so only its kind is kept. Undefined if the request may have run. */
function resultOf(passage: Passage): Result | undefined {
  if (passage.kind === 'forward' || passage.kind === 'relayed') return undefined;
  if (passage.kind === 'answered') {
    if (passage.events?.includes('held')) return { error: 'the policy now requires other approvals' };
    const status = passage.response?.status ?? passage.response?.raw?.status ?? 200;
    if (status === 404) return NOT_FOUND;
    return status < 400 ? {} : { error: `the response had status ${String(status)}` };
  }
  const error = classify(passage.error);
  if (error instanceof OutdatedError) return { error: error.reason, isOutdated: true };
  if (error.status === 404) return NOT_FOUND;
  if (error.detail?.type === 'cas-mismatch') return { error: 'check-and-set did not match the current version' };
  if (['in-doubt', 'gateway-timeout', 'audit-failed'].includes(error.code)) return undefined;
  return { error: `${ERRORS[error.code].text || error.code} (status ${String(error.status)})` };
}

/** Records how an approved request ended. Never rejects: its client must get the response in any case. */
export async function recordOutcome(held: HeldRequest, passage: Passage, { node, log }: StageContext): Promise<void> {
  const result = hasFoundNothing(held, passage) ? NOT_FOUND : resultOf(passage);
  if (!result || held.accessor === undefined) return;
  try {
    await node.services()?.wrapping.finish(held.accessor, result.error, result.isOutdated);
  } catch (error) {
    log.warn('failed to record the outcome of an approved request', { path: held.path, error });
  }
}

import { deny } from '@coffer/core-authorizer';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError, isStreamed } from '@coffer/sdk';
import { AuthorizedStream } from '../authorized-stream.ts';
import { classify } from '../classify-error.ts';
import type { Answered } from '../outcome.ts';
import type { ServingRun } from '../run.ts';
import { runsWhere } from '../runs-where.ts';
import type { StageContext } from '../stage.ts';
import { auditRequest, auditResponse } from './audit.stage.ts';
import { requireServing } from './performance.stage.ts';
import { reauthorize } from './reauthorize.ts';

/** A read that took this long is authorized again before its client gets the response, in milliseconds. */
const SLOW_MS = 1000;

/**
 * Keeps a response from outliving the right to it: a stream is authorized while it is sent, a slow read at its end.
 *
 * @throws RequestError as `Authorizer.authorize`
 */
export function guardLongResponse(run: ServingRun, context: StageContext, outcome: Answered): MaybePromise<Answered> {
  const { response } = outcome;
  // Without a decision the path is open to everyone.
  if (!run.decision) return outcome;
  const authorize = async (): Promise<void> => {
    await reauthorize(run);
    requireServing(run, context.node);
  };
  const { raw } = response ?? {};
  if (!raw || !isStreamed(raw.body))
    return isSlowRead(run, outcome, context) ? authorize().then(() => outcome) : outcome;
  const { body: source, endless: isEndless = false } = raw;
  // The last use of a token pays for one whole download, though the token is revoked before that begins.
  if (run.isLastUse && !isEndless) return outcome;
  const guard = {
    authorize,
    denied: (error: unknown) => auditClosedStream(run, context, error),
    isEndless,
    clock: context.clock,
  };
  const body = { [Symbol.asyncIterator]: () => new AuthorizedStream(source, guard) };
  return { ...outcome, response: { ...response, raw: { ...raw, body } } };
}

/** What a request has changed or created is reported to its client: the transaction that wrote it checked the token. */
function isSlowRead(
  { declared, operation, nowMs }: ServingRun,
  { response }: Answered,
  { clock }: StageContext,
): boolean {
  const where = runsWhere(declared.runs, operation);
  const isRead = where === 'any' || (where === 'local' && operation === 'read');
  return isRead && !response?.lease?.id && !response?.wrapInfo && clock.nowMs() - nowMs >= SLOW_MS;
}

/** Writes a second pair of entries with the id of the request that opened the stream. */
async function auditClosedStream(opened: ServingRun, { clock, log }: StageContext, cause: unknown): Promise<void> {
  const fields = { requestId: opened.request.id, path: opened.request.path };
  if (!(cause instanceof RequestError)) log.warn('a stream could not be authorized', { ...fields, error: cause });
  const error = classify(cause);
  // A sealed node has no audit devices.
  if (error.code === 'sealed') return;
  const reason = 'the authorization expired or was revoked while the response was being sent';
  const decision = deny('expired', reason);
  const run: ServingRun = { ...opened, nowMs: clock.nowMs(), decision, auditNotes: [] };
  try {
    await Promise.all([
      auditRequest(run, error),
      auditResponse(run, run.services, { kind: 'failed', error }, run.nowMs),
    ]);
  } catch (failure) {
    log.error('the closing of a stream could not be audited', { ...fields, error: failure });
  }
}

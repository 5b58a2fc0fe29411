import { setTimeout as delay } from 'node:timers/promises';
import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiClient, ApiResponse } from '@coffer/api-client';
import { Backoff, systemClock, visibleLine } from '@coffer/kernel';
import { CommandError, failure, withErrorPrefix } from '../command-error.ts';
import type { Review } from '../commands/approval-text.ts';

/** Each poll is in the audit log, so a long wait slows down. */
const [POLL_MS_MIN, POLL_MS_MAX] = [250, 3000];

const OUTDATED =
  "The project's token role has changed or is missing. Request again. " +
  'If this repeats, an administrator can repair it with "project create".';

/** A request that waits for approval. */
export interface PendingRequest {
  readonly client: ApiClient;
  readonly accessor: string;
  /** When the server closes it, by this machine's clock. */
  readonly expiresMs: number;
  readonly warn: (text: string) => void;
}

const send = ({ client, accessor }: PendingRequest, action: string): Promise<ApiResponse | undefined> =>
  client.send({ method: 'POST', path: `sys/control-group/${action}`, body: { accessor } });

const isPassing = (error: unknown): error is Error =>
  error instanceof ConnectionError || (error instanceof ApiError && (error.status >= 500 || error.status === 429));

/** @returns undefined while the cluster does not respond, as during a failover @throws CommandError */
async function readReview(request: PendingRequest): Promise<Review | undefined> {
  try {
    return (await send(request, 'review'))?.data as Review | undefined;
  } catch (error) {
    if (!isPassing(error) || systemClock.nowMs() > request.expiresMs) throw failure('Error reading the request', error);
    request.warn(`Still waiting, although the server does not respond: ${error.message}`);
    return undefined;
  }
}

function closedError({ status, outcome }: Review): CommandError {
  const by = outcome?.client_name ? ` by ${outcome.client_name}` : '';
  const reason = outcome?.reason ? `: ${outcome.reason}` : '.';
  const state = ['run', 'started'].includes(status) ? 'collected elsewhere' : status;
  return new CommandError(visibleLine(`The request is closed. It was ${state}${by}${reason}`));
}

/** @returns the last review; undefined if the signal came first @throws CommandError */
async function lastReview(request: PendingRequest, signal: AbortSignal): Promise<Review | undefined> {
  const backoff = new Backoff(POLL_MS_MIN, POLL_MS_MAX);
  // The clock's own timers would not keep the process alive. Only the signal rejects the delay.
  while (await delay(backoff.next(), true, { signal }).catch(() => false)) {
    const review = await readReview(request);
    if (review && (review.status !== 'pending' || review.outdated)) return signal.aborted ? undefined : review;
  }
  return undefined;
}

/** Says whether the request was withdrawn, and otherwise how to do that. */
async function withdraw(request: PendingRequest): Promise<string> {
  try {
    await send(request, 'reject');
    return 'The request is withdrawn.';
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof ConnectionError)) throw error;
    return `The request may still be open. Withdraw it with "approval reject ${request.accessor}": ${error.message}`;
  }
}

/**
 * Waits for the approval, and collects the response. A request that is given up is withdrawn.
 *
 * @param signal its reason is the exit code
 * @throws CommandError if there is no response to collect
 */
export async function awaitApproval(request: PendingRequest, signal: AbortSignal): Promise<ApiResponse | undefined> {
  const review = await lastReview(request, signal).catch(async (error: unknown) => {
    if (!(error instanceof CommandError)) throw error;
    throw new CommandError(`${error.message}\n${await withdraw(request)}`);
  });
  if (!review) throw new CommandError(await withdraw(request), signal.reason as number);
  if (review.outcome) throw closedError(review);
  if (review.outdated) throw new CommandError(`${OUTDATED} ${await withdraw(request)}`);
  return withErrorPrefix('Error collecting the approved request', send(request, 'run'));
}

import { quotable } from '@coffer/cloud-client';
import { messageOf, retryWhile, systemClock } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { WrittenSecret } from '@coffer/sdk';
import {
  CredentialsRejected,
  SecretBusy,
  StoreError,
  UnfinishedWrite,
  isRateLimit,
  isRejection,
} from '../store-errors.ts';

const REASON_CHARS_MAX = 400;
const WAIT_MS = 10_000;
const READ_RETRIES_MAX = 3;

/** The error that `SecretStore` prescribes for an HTTP status. */
export function statusError(status: number, text: string, retryAfterSeconds?: number): StoreError {
  if (status === 429)
    return new StoreError(
      'quota-exceeded',
      `${text}: rate limit exceeded; retry later or raise the quota`,
      retryAfterSeconds === undefined ? {} : { retryAfterSeconds },
    );
  if (status === 401) return new CredentialsRejected(`${text}: the credentials are invalid or expired; replace them`);
  if (status === 403) return new StoreError('bad-request', `${text}: check the permissions of the credentials`);
  return new StoreError(status >= 300 && status < 500 && status !== 408 ? 'bad-request' : 'outside-failed', text);
}

/** A store's own message in parentheses, unless it quotes one of `secrets`. */
export function quoted(message: string, secrets: readonly (string | undefined)[]): string {
  const reason = quotable(message, secrets, REASON_CHARS_MAX);
  return reason && ` (${reason})`;
}

/** For the steps that follow the write of a value: their failure must not look like a rejected write. */
export const afterWrite = <T>(written: WrittenSecret, steps: Promise<T>): Promise<T> =>
  steps.catch((error: unknown) => {
    throw new UnfinishedWrite(written, error);
  });

/** As `afterWrite`, for steps that the store may reject for good. That sets `incomplete`. */
export const rejectionAfterWrite = (written: WrittenSecret, steps: Promise<void>): Promise<WrittenSecret> =>
  steps.then(
    () => written,
    (error: unknown) => {
      if (!isRejection(error)) throw new UnfinishedWrite(written, error);
      return { ...written, incomplete: `the value was written, but a later step was rejected: ${error.message}` };
    },
  );

/** Takes the owner tag off an adopted secret again if the store has rejected the value. */
export const undoIfRejected = <T>(write: Promise<T>, undo: () => Promise<unknown>): Promise<T> =>
  write.catch(async (error: unknown) => {
    if (!(error instanceof RequestError) || error.code === 'outside-failed') throw error;
    await undo().catch((failure: unknown) => {
      throw new RequestError(error.code, `${error.message}; the owner tag was not restored: ${messageOf(failure)}`);
    });
    throw error;
  });

/** For imports: repeats a read for a short time during a rate limit, and a few times after a transient failure. */
export function withBackoff<T>(signal: AbortSignal, read: () => Promise<T>): Promise<T> {
  let retries = 0;
  const hasFailed = (error: Error): boolean =>
    error instanceof RequestError && error.code === 'outside-failed' && retries++ < READ_RETRIES_MAX;
  // Without a time limit, which one timeout would use up.
  return retryWhile(hasFailed, { clock: systemClock, limitMs: Infinity, signal }, () =>
    retryWhile(isRateLimit, { clock: systemClock, limitMs: WAIT_MS, signal }, read),
  );
}

/** Repeats a request for a second while its secret is busy. Sync waits for longer without holding a connection. */
export const whileBusy = <T>(signal: AbortSignal, request: () => Promise<T>): Promise<T> =>
  retryWhile((error) => error instanceof SecretBusy, { clock: systemClock, limitMs: 1000, signal }, request);

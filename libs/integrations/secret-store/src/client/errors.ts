import { messageOf, retryWhile, systemClock } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';

const REASON_CHARS_MAX = 400;
const WAIT_MS = 10_000;

/** The error that `SecretStore` prescribes for an HTTP status. */
export function statusError(status: number, text: string, retryAfterSeconds?: number): RequestError {
  if (status === 429)
    return new RequestError(
      'quota-exceeded',
      `${text}: rate limit exceeded; retry later or raise the quota`,
      retryAfterSeconds === undefined ? {} : { retryAfterSeconds },
    );
  if (status === 401) return badRequest(`${text}: the credentials are invalid or expired; replace them`);
  if (status === 403) return badRequest(`${text}: check the permissions of the credentials`);
  return new RequestError(status >= 300 && status < 500 && status !== 408 ? 'bad-request' : 'outside-failed', text);
}

/** A store's own message in parentheses, unless it quotes one of `secrets`. */
export function quoted(message: string, secrets: readonly (string | undefined)[]): string {
  const forms = secrets.flatMap((secret) => (secret ? [secret, JSON.stringify(secret).slice(1, -1)] : []));
  if (message === '' || forms.some((form) => message.includes(form))) return '';
  return ` (${message.replaceAll(/\s+/g, ' ').slice(0, REASON_CHARS_MAX)})`;
}

/** For the steps that follow the write of a value: their failure must not look like a rejected write. */
export const afterWrite = <T>(steps: Promise<T>): Promise<T> =>
  steps.catch((error: unknown) => {
    throw new RequestError('outside-failed', `the value was written, but a later step failed: ${messageOf(error)}`);
  });

/** As `afterWrite`, for steps that the store may reject for good. @returns `WrittenSecret.incomplete` */
export const rejectionAfterWrite = (steps: Promise<void>): Promise<{ readonly incomplete?: string }> =>
  afterWrite(
    steps.then(
      () => ({}),
      (error: unknown) => {
        if (!(error instanceof RequestError && error.code === 'bad-request')) throw error;
        return { incomplete: `the value was written, but a later step was rejected: ${error.message}` };
      },
    ),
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

/** Repeats a request for a short time while it fails with `quota-exceeded`, or as `isTransient` says. */
export const withBackoff = <T>(signal: AbortSignal, request: () => Promise<T>, isTransient = isRateLimit): Promise<T> =>
  retryWhile(isTransient, { clock: systemClock, limitMs: WAIT_MS, signal }, request);

const isRateLimit = (error: Error): boolean => error instanceof RequestError && error.code === 'quota-exceeded';

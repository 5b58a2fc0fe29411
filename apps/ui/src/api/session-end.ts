/*
 * After its session has ended, a page stays mounted behind the sign-in form, so that nothing typed is lost. It must
 * send no request meanwhile: each would be denied and audited, and a screen may repeat a query that fails.
 */
import { ApiError } from './api-error.ts';
import { forgetHalf, sessionHalf } from './session-half.ts';

/** The server marks a response with this header if the request's session is over. Its value is the reason. */
export const END_HEADER = 'x-coffer-session-end';

/** The reason is stored for all tabs, since only one of them hears it from the server. */
const REASON_KEY = 'coffer-end-reason';

/** What the pages outside a session request, and the lookup that finds the next session. */
const NEVER_PAUSED: ReadonlySet<string> = new Set([
  'auth/token/lookup-self',
  'sys/init',
  'sys/replication/dr/secondary/promote',
  'sys/replication/dr/status',
  'sys/seal-status',
  'sys/unseal',
]);

/** The request has not run. Its status is not 403, because screens take that for a denial by policy. */
export class SessionEnded extends ApiError {
  constructor() {
    super(401, 'Your session had ended, so the request was not run. Try again');
  }
}

/** Forgets the session that a request was sent with, unless a new one has replaced it. */
export function recordEnd(half: string, reason: string): SessionEnded {
  if (half !== '' && half === sessionHalf()) {
    localStorage.setItem(REASON_KEY, reason);
    forgetHalf(half);
  }
  return new SessionEnded();
}

/** Returns why the server ended the last session, or null if it did not. */
export const endReason = (): string | null => localStorage.getItem(REASON_KEY);

export const forgetEndReason = (): void => localStorage.removeItem(REASON_KEY);

/** Set while a page is mounted that needs a session. */
let onEnd: (() => void) | undefined;
/** Set from the end of the session until `resumeRequests`. */
let pause: PromiseWithResolvers<void> | undefined;

/** Pauses requests once the session ends, and then calls `listener`. @returns a function that undoes this */
export function pauseRequestsAtEnd(listener: () => void): () => void {
  onEnd = listener;
  return () => {
    onEnd = undefined;
    resumeRequests();
  };
}

export const areRequestsPaused = (): boolean => pause !== undefined;

/** Lets new requests pass. Those that waited fail, since they were meant for the former session. */
export function resumeRequests(): void {
  pause?.resolve();
  pause = undefined;
}

/** Pauses requests if this tab or another one has found the session ended. */
export function pauseIfEnded(): void {
  if (!onEnd || pause || sessionHalf() !== '') return;
  pause = Promise.withResolvers();
  onEnd();
}

/**
 * Sends a request unless requests are paused.
 *
 * @param isBackground such a request fails only after the pause, so that its screen neither retries nor shows an error
 * @throws SessionEnded; what `send` throws
 */
export async function whileSignedIn<T>(path: string, isBackground: boolean, send: () => Promise<T>): Promise<T> {
  pauseIfEnded();
  if (NEVER_PAUSED.has(path)) return send();
  try {
    if (pause) throw new SessionEnded();
    return await send();
  } catch (error) {
    if (!(error instanceof SessionEnded)) throw error;
    pauseIfEnded();
    if (isBackground) await pause?.promise;
    throw error;
  }
}

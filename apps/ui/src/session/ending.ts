import type { QueryClient } from '@tanstack/react-query';
import { ApiError } from '../api/api-error.ts';
import { ask } from '../api/ask.ts';
import { signInNamespace } from '../api/namespace.ts';
import { forgetEndReason } from '../api/session-end.ts';
import { forgetHalf, sessionHalf } from '../api/session-half.ts';

/** Names, for all tabs, the session that is to end and of which no server has heard yet. It outlasts a reload. */
const ENDING = 'coffer-ending';

export const isEnding = (): boolean => localStorage.getItem(ENDING) !== null;

/**
 * Hears of a session that another tab ends.
 *
 * @param heard when it begins, and again when the server knows
 * @returns what stops it
 */
export function onEnding(heard: (isOver: boolean) => void): () => void {
  const listen = ({ key, newValue }: StorageEvent): void => {
    if (key === ENDING) heard(newValue === null);
  };
  addEventListener('storage', listen);
  return () => removeEventListener('storage', listen);
}

/** How long until a server that did not hear it is told again, in milliseconds. */
const AGAIN_MS = 2000;

/** How long a server may take to hear it, in milliseconds. */
const HEARD_MS_MAX = 10_000;

let telling: Promise<boolean> | undefined;

/** @returns whether the session is over; a refusal says so, too */
async function tellOnce(): Promise<boolean> {
  const half = sessionHalf();
  try {
    await ask(
      'POST auth/token/revoke-self',
      {},
      { session: 'end', namespace: signInNamespace(), signal: AbortSignal.timeout(HEARD_MS_MAX) },
    );
  } catch (error) {
    if (!(error instanceof ApiError) || error.isPassing) return false;
  }
  forgetHalf(half);
  return true;
}

/** Tells the server once, however many ask. */
const tell = (): Promise<boolean> => (telling ??= tellOnce().finally(() => (telling = undefined)));

/** Ends the session on the server, as soon as it hears of it. What was read leaves the page at once. */
export async function endSession(queries: QueryClient): Promise<void> {
  // Browsers have no `randomUUID` on pages that came without TLS.
  const ending = localStorage.getItem(ENDING) ?? crypto.getRandomValues(new Uint32Array(4)).join('-');
  localStorage.setItem(ENDING, ending);
  queries.removeQueries({ type: 'inactive' });
  const isOurs = (): boolean => localStorage.getItem(ENDING) === ending;
  while (isOurs() && !(await tell())) await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
  // Somebody signed in meanwhile: the session that is there now is theirs.
  if (!isOurs()) return;
  localStorage.removeItem(ENDING);
  // A request that was under way may have reported this end, which needs no explanation.
  forgetEndReason();
  await queries.resetQueries();
}

/** Before a login: ends the last session, whose place the next one takes. @throws ApiError where no server hears it */
export async function finishEnding(): Promise<void> {
  if (!isEnding()) return;
  if (!(await tell())) throw new ApiError(0, 'the previous session has not ended yet');
  localStorage.removeItem(ENDING);
}

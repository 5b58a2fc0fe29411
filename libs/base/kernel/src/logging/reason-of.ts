import { messageOf } from './message-of.ts';

const CAUSES_MAX = 5;

/** What is looked at of an error; it may come from another realm. */
interface Reason {
  readonly name?: unknown;
  readonly code?: unknown;
  readonly cause?: unknown;
}

/** Why something failed, in a few words: the code and message of what is at the bottom of an error. */
export function reasonOf(error: unknown): string {
  let bottom = fieldsOf(error);
  for (let depth = 0; depth < CAUSES_MAX && typeof bottom.cause === 'object' && bottom.cause !== null; depth++)
    bottom = bottom.cause;
  const { name, code } = bottom;
  if (name === 'TimeoutError' || name === 'AbortError') return 'timed out';
  const text = messageOf(bottom);
  return typeof code === 'string' && !text.startsWith(code) ? `${code} (${text})` : text;
}

const fieldsOf = (error: unknown): Reason => (typeof error === 'object' && error !== null ? error : {});

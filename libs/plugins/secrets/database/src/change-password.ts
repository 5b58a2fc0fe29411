import { RequestError } from '@coffer/sdk';
import type { PasswordChange } from './driver/database-driver.ts';

interface Change extends PasswordChange {
  /** The present password; '' where nobody knows it. */
  readonly former: string;
}

/**
 * Sets a password in a database, or leaves the former one.
 *
 * Some databases commit each statement by itself: those before one that is refused have set the new password by then,
 * which nobody would know. The same ones set the former one again.
 *
 * @throws RequestError `bad-request` only where the former password is right
 */
export async function changePassword(
  set: (change: PasswordChange) => Promise<void>,
  { former, ...change }: Change,
): Promise<void> {
  const refusal = await refusalOf(set(change));
  if (!refusal) return;
  if (former === '') throw refusal;
  const own = change.ownPassword === undefined ? {} : { ownPassword: change.password };
  const again = await refusalOf(set({ ...change, ...own, password: former }));
  // Refused for another reason, it may have set nothing: either password may be right.
  if (again && again.message !== refusal.message)
    throw new RequestError('outside-failed', `${refusal.message}; ${again.message}`, { cause: again });
  throw refusal;
}

/** @returns undefined where it was done. @throws what is no refusal */
async function refusalOf(done: Promise<void>): Promise<RequestError | undefined> {
  try {
    await done;
    return undefined;
  } catch (error) {
    if (error instanceof RequestError && error.code === 'bad-request') return error;
    throw error;
  }
}

import { shortList } from '@coffer/kernel';
import { DatabaseFailure } from './database-driver.ts';

export interface SessionUsers {
  readonly names: readonly string[];
  /** The names have a random part, so no other account has them. */
  readonly areUnique?: boolean;
  /** Whether they may be locked for good. */
  readonly mayLock?: boolean;
}

/** The sessions in all databases of a server, except for the one that asks. */
export interface ServerSessions {
  /** @returns what identifies the users in their sessions, also after they are dropped */
  identify(users: SessionUsers): Promise<readonly string[]>;
  /** Those of the users, and the logins in progress, whose user is not known yet. */
  list(users: readonly string[]): Promise<readonly { readonly id: number; readonly isStarting: boolean }[]>;
  /** Asks the server to terminate them, and gives it 20 ms. */
  terminate(ids: readonly number[], users: readonly string[]): Promise<void>;
  ofDroppedUsers(): Promise<readonly number[]>;
  /** Whether the asking session is known to pass through a connection pooler. */
  readonly isPooled?: boolean;
}

/** Sessions stay open for a reason that concerns one user. Other refusals mean that the connection lacks rights. */
export class SessionsRemain extends DatabaseFailure {
  constructor(message: string) {
    super('refused', message);
  }
}

const ROUNDS_MAX = 150;

/**
 * Waits until the present sessions of the users are gone. Later ones stay: they have a static role's new password.
 *
 * @param only the IDs of the sessions to terminate, if not all
 * @returns whether there was a session to terminate
 * @throws SessionsRemain if any is left
 */
export async function terminateAll(
  sessions: ServerSessions,
  users: readonly string[],
  only?: readonly number[],
): Promise<boolean> {
  let left = (await sessions.list(users)).filter(({ id }) => only?.includes(id) ?? true);
  const hadSessions = left.some(({ isStarting }) => !isStarting);
  const present = new Set(left.map(({ id }) => id));
  for (let round = 0; left.length > 0 && round < ROUNDS_MAX; round++) {
    const ids = left.filter(({ isStarting }) => !isStarting).map(({ id }) => id);
    await sessions.terminate(ids, users);
    left = (await sessions.list(users)).filter(({ id }) => present.has(id));
  }
  if (left.length > 0)
    throw new SessionsRemain(`${sessionList(left.map(({ id }) => id))} are still closing or logging in`);
  return hadSessions;
}

export const sessionList = (ids: readonly number[]): string => `sessions ${shortList(ids.map(String), 20)}`;

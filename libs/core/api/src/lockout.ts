import type { MaybePromise } from '@coffer/kernel';
import type { Account } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { MountEntry, UserLockoutTuning } from './mount-table.ts';
import type { Client } from './client.ts';

/** How the node is set to lock out. */
export interface NodeLockout {
  /** By the environment; goes before all else, also where it is false. */
  readonly disabled?: boolean;
  /** By the type of auth methods, or `all`. A mount's tuning goes before them; 0 is as good as nothing. */
  readonly byType?: Readonly<Record<string, Partial<UserLockoutTuning>>>;
}

/**
 * Locks a user out after failed logins, where the auth method takes part (`AuthMethodType.loginAlias`): the others take
 * no passwords that could be guessed. The name is normalised first, so that all spellings of a user share one counter
 * (CVE-2025-6004). Counters live in the memory of the active node; locks are stored.
 */
export interface Lockout {
  /**
   * Begins a login. Of one name no more are under way than may still fail before it is locked; others wait for their
   * turn. So no lock comes while a password is looked at, and of many guesses at once none is told more than those that
   * came one after the other.
   *
   * @returns undefined where nobody is locked out
   * @throws RequestError `permission-denied` for a user who is locked out, whatever the password: it is not looked at.
   * 503 where too many wait, 504 where the client went away
   */
  begin(mount: MountEntry, aliasName: string, client: Client): Promise<LoginAttempt | undefined>;
}

/** A login under way. How it ended is told once, as soon as it is known; what is told afterwards counts for nothing. */
export interface LoginAttempt {
  /**
   * Whether the name is locked all the same, as the login's transaction sees it: settings may change while a login is
   * under way. Then right credentials must not be told from wrong ones.
   */
  isLocked(tx: Transaction): MaybePromise<boolean>;
  /** See `RequestContext.account`. */
  readonly account: (id: string) => Account;
  /** The credentials were right: earlier failures are forgotten. */
  succeeded(): void;
  /**
   * They were wrong. Resolves when the lock that comes of it, if any, is stored.
   *
   * @returns whether the name had been locked meanwhile
   */
  failed(): Promise<boolean>;
  /** The credentials were not looked at. */
  givenUp(): void;
}

import { createHash } from 'node:crypto';
import { collection, foldName } from '@coffer/sdk';
import type { StorageView, TokenParameters } from '@coffer/sdk';
import { noteOutlier } from './outliers.ts';

/** What is stored of a user's password. */
export interface StoredPassword {
  /** bcrypt. */
  readonly passwordHash: string;
  /**
   * The accessor of the token that replaced it last; empty if that has none, and absent before the first replacement.
   * If that token is the user's own login, it goes on renewing.
   */
  readonly passwordSetBy?: string | undefined;
}

/** A user, stored under the lower-cased name. */
export interface User extends StoredPassword {
  readonly parameters: TokenParameters;
  /** See `deprecatedFields`. */
  readonly older?: readonly string[];
  /** It tells this user from another one of the same name. Optional in stored records. */
  readonly createdMs?: number | undefined;
}

/** Tells whether a user still has the same password; of its hash, which stays where it is. */
export const printOf = ({ passwordHash }: User): string => createHash('sha256').update(passwordHash).digest('base64');

export const users = collection<User>('user/');

/** One name for all spellings that differ by case only. */
export const userKey = foldName;

/** Writes a user, or removes one. @param before the user as it is stored */
export function putUser(view: StorageView, name: string, after: User | undefined, before: User | undefined): void {
  noteOutlier(view, name, after, before);
  if (after) users.put(view, name, after);
  else users.delete(view, name);
}

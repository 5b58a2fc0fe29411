import { collection } from '@coffer/sdk';
import type { ReadableView, StorageView, TokenParameters } from '@coffer/sdk';

/** One passkey, or the copy of one on all devices of a person. */
export interface Passkey {
  /** As the authenticator chose it, in base64url. */
  readonly id: string;
  /** COSE, in base64url. */
  readonly publicKey: string;
  /** How often it was used, if it counts; otherwise 0. */
  readonly counter: number;
  readonly transports: readonly string[];
  /** What its owner calls it. */
  readonly name: string;
  /** Whether it is kept in an account of its owner, and on all his devices. */
  readonly isSynced: boolean;
  /** Wall-clock milliseconds. */
  readonly createdMs: number;
  /** 0 for never. */
  readonly usedMs: number;
}

export interface User {
  /** By which authenticators know the user: by chance, since they show it to any page of the domain. In base64url. */
  readonly handle: string;
  readonly passkeys: readonly Passkey[];
  readonly parameters: TokenParameters;
}

/** By the folded name. */
export const users = collection<User>('user/');

/** Names of users, by handle. */
const handles = collection<string>('handle/');

export function putUser(view: StorageView, name: string, user: User): void {
  users.put(view, name, user);
  handles.put(view, user.handle, name);
}

export function deleteUser(view: StorageView, name: string, { handle }: User): void {
  users.delete(view, name);
  handles.delete(view, handle);
}

/** The user whom a passkey or an invitation names. */
export async function userByHandle(
  view: ReadableView,
  handle: unknown,
): Promise<{ readonly name: string; readonly user: User } | undefined> {
  const name = typeof handle === 'string' && /^[\w-]+$/.test(handle) ? await handles.get(view, handle) : undefined;
  const user = name === undefined ? undefined : await users.get(view, name);
  return name !== undefined && user ? { name, user } : undefined;
}

import type { AccessKey } from '@coffer/aws-client';
import { collection } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';

/** A user of AWS who stays, and whose key is replaced again and again. */
export interface StaticRole {
  readonly username: string;
  readonly periodSeconds: number;
  readonly key: AccessKey;
  /** When the key is replaced, in wall-clock milliseconds. */
  readonly nextMs: number;
}

export const staticRoles = collection<StaticRole>('static-role/');

/** IDs of the last two keys that a user's role no longer serves; IAM allows no more. Clients may still use them. */
const retiredKeys = collection<readonly string[]>('retired-keys/');

const userKey = (username: string): string => encodeURIComponent(username.toLowerCase());

export const retiredKeysOf = async (view: ReadableView, username: string): Promise<readonly string[]> =>
  (await retiredKeys.get(view, userKey(username))) ?? [];

/** Protects the current key of a role from late rollbacks, before the role is rotated or deleted. */
export async function retireKey(view: StorageView, { username, key }: StaticRole): Promise<void> {
  retiredKeys.put(view, userKey(username), [...(await retiredKeysOf(view, username)), key.accessKey].slice(-2));
}

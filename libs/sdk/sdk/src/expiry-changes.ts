import { EXPIRY_KEY } from '@coffer/kernel';
import { collection } from './collection.ts';
import type { WholeSecret } from './secret-tree.ts';
import type { StorageView } from './storage-view.ts';

/** The part of a mount's storage in which the core indexes expiry dates. See `SecretTree.expiryEvents`. */
export const EXPIRY_PREFIX = 'expiry/';

/** Secrets that the core has yet to index. The prefix is short so that the longest name still fits in a key. */
export const expiryChanges = collection<true>(`${EXPIRY_PREFIX}c/`);

type CustomMetadata = WholeSecret['customMetadata'] | undefined;

/** Call it wherever custom metadata is written or deleted. It writes nothing unless the expiry date changes. */
export function trackExpiry(view: StorageView, name: string, before: CustomMetadata, after: CustomMetadata): void {
  if (before?.[EXPIRY_KEY] !== after?.[EXPIRY_KEY]) expiryChanges.put(view, name, true);
}

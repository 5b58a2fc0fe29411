import type { ManagedKeys, NamespaceRef, RequestContext } from '@coffer/sdk';
import type { MountEntry } from './mount-table.ts';

/** The keys of `sys/managed-keys`. */
export interface ManagedKeyRegistry {
  /** `SystemView.managedKeys` of a mount. */
  forMount(entry: () => MountEntry, storagePrefix: () => string): ManagedKeys;
  /** @throws RequestError if the mount would lose a key that it uses */
  checkMove(entry: MountEntry, to: NamespaceRef): Promise<void>;
  /** @param keys names or UUIDs @throws RequestError `permission-denied` unless the caller may give them to a mount */
  authorizeGrant(context: RequestContext, keys: readonly string[]): Promise<void>;
}

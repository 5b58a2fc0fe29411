import type { ManagedKeys, RequestContext } from '@coffer/sdk';
import type { MountEntry } from './mount-table.ts';

/** The keys of `sys/managed-keys`. */
export interface ManagedKeyRegistry {
  /** `SystemView.managedKeys` of a mount. */
  forMount(entry: () => MountEntry, storagePrefix: () => string): ManagedKeys;
  /** @param keys names or UUIDs @throws RequestError `permission-denied` unless the caller may give them to a mount */
  authorizeGrant(context: RequestContext, keys: readonly string[]): Promise<void>;
}

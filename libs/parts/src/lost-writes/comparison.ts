import type { MountEntry } from '@coffer/core-api';
import type { LostRecord } from '@coffer/sdk';

/** What is known of a fork beyond the single record. Its views cover the whole store. */
export interface Comparison extends Pick<LostRecord, 'replaced' | 'surviving'> {
  /** The former primary wrote nothing after this wall-clock time. */
  readonly endMs: number;
  /** Storage keys of all lost records. */
  readonly lostKeys: () => AsyncIterable<string>;
  /** Storage keys that the former primary's log has after the fork. */
  readonly loggedKeys: () => AsyncIterable<string>;
  readonly isLogComplete: boolean;
  /** False for a lost record that the new primary may have written, too. */
  readonly isFromBeforeFork: (key: string) => boolean;
  /** By uuid. */
  readonly replacedMounts: ReadonlyMap<string, MountEntry>;
  /** Whether every namespace has this mount. */
  readonly isBuiltIn: (entry: MountEntry) => boolean;
  /** See `LostWritesDeclaration.leaseDetails`. */
  readonly leaseDetails: (mountAccessor: string) => Promise<readonly string[]>;
}

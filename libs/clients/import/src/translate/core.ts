import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import type { Moved } from './moved.ts';

/** As `MountTranslator`, for what belongs to the server itself. */
export interface CoreTranslator {
  /** In the report. */
  readonly name: string;
  /** Its name in the journal, if stored journals have it under another. */
  readonly formerName?: string;
  /** Whether it limits access, or holds credentials: see `AccessGuard`. */
  readonly access?: 'restricts' | 'grants';
  readonly raftOnly?: true;
  /** Where its entries lie. */
  readonly prefix: string;
  /** Others than the root namespace have none, or such that name the namespace by an id that it had there. */
  readonly rootOnly?: true;
  /**
   * @param entries those below the prefix
   * @param accessors those that mounts have here
   * @param all those of the whole namespace
   */
  readonly translate: (entries: Entries, accessors: Moved, all: Entries) => AsyncIterable<Found>;
}

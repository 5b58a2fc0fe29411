import { assert } from '@coffer/kernel';
import type { CoreState } from './core-state.ts';
import { entryBytes } from './entry-bytes.ts';
import type { Entry } from './message.ts';

/** Appends an entry as the leader. It goes out with the next `Ready`, together with all others up to then. */
export function appendAsLeader(core: CoreState, entry: Entry): void {
  assert(core.role === 'leader', 'only the leader appends of its own accord');
  assert(entry.term === core.term, 'a leader appends entries of its own term');
  core.log.push(entry);
  core.uncommittedBytes += entryBytes(entry);
  core.sendsDue = true;
}

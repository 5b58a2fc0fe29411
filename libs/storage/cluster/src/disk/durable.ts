import { NOBODY } from 'raft-ts';
import type { LogIndex } from 'raft-ts';
import type { DiskMeta } from './meta.codec.ts';

/** What is on a disk for certain, whatever becomes of the write under way. */
export interface Durable extends Pick<DiskMeta, 'term' | 'vote' | 'applied' | 'cut'> {
  /** The log has been acknowledged up to here. */
  readonly lastIndex: LogIndex;
}

/** Whether a disk that is opened again has all that it had. */
export function isKept(before: Durable, now: Durable): boolean {
  if (now.applied < before.applied || now.cut < before.cut || now.lastIndex < before.lastIndex) return false;
  if (now.term !== before.term) return now.term > before.term;
  return before.vote === NOBODY || now.vote === before.vote;
}

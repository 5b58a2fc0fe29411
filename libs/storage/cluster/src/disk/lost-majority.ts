import { NOBODY } from 'raft-ts';
import type { Entry, HardState, LogIndex, Message } from 'raft-ts';
import type { Recovery } from './identity.ts';
import type { LogBatch, LogStore } from './log-store.ts';

/**
 * Survivors of a lost majority may know of different terms, and leaders of terms that none of them knows are lost. No
 * term may have a leader on both sides, or logs that differ look alike: the terms to come begin beyond all of those.
 */
const TERMS_SKIPPED = 1 << 20;

/** The term and vote of a node that goes on without the majority that was lost. */
export const afterLoss = ({ term }: Pick<HardState, 'term'>): Pick<HardState, 'term' | 'vote'> => ({
  term: term + TERMS_SKIPPED,
  vote: NOBODY,
});

/** Takes their effect from the entries about members, from an index on, in a batch: each stays in its place, empty. */
export function dropMemberChanges(log: LogStore, from: LogIndex, batch: LogBatch): void {
  if (from > log.lastIndex()) return;
  const entries = log.entries(from, log.lastIndex() + 1, Number.MAX_SAFE_INTEGER) ?? [];
  const first = entries.findIndex((entry) => entry.kind === 'membership');
  if (first >= 0) log.append(entries.slice(first).map(withoutChange), batch);
}

/** The same for entries from before a recovery, which a survivor that was behind receives after it. */
export function withoutFormerChanges(message: Message, recovery: Recovery | undefined): Message {
  if (!recovery || message.kind !== 'append') return message;
  const firstTerm = recovery.lastTerm + TERMS_SKIPPED;
  return {
    ...message,
    entries: message.entries.map((entry) => (entry.term < firstTerm ? withoutChange(entry) : entry)),
  };
}

/** The same place in the log, without effect. */
function withoutChange(entry: Entry): Entry {
  return entry.kind === 'membership' ? { kind: 'empty', term: entry.term, index: entry.index } : entry;
}

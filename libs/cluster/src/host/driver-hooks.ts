import type { StorageError, WriteOp } from '@coffer/storage';
import type { Entry, LogIndex, Message, PeerId, ReadState, Role, Term } from 'raft-ts';
import type { Members } from '../disk/members.ts';

/** What raft says about this node. */
export interface Standing {
  readonly role: Role;
  readonly leader: PeerId;
  readonly term: Term;
}

/** What the driver tells, always synchronously and in the order in which it happens. */
export interface DriverHooks {
  /** Before each look at raft: the place to propose. */
  propose(): void;
  standing(standing: Standing): void;
  /** An entry took effect; `ops` are those of a batch. */
  applied(entry: Entry, ops: readonly WriteOp[]): void;
  members(members: Members): void;
  /** A snapshot replaced the state. */
  replaced(index: LogIndex): void;
  /** A restore replaced the state; what came before it in the log took effect, each in its turn. */
  restored(index: LogIndex): void;
  readState(state: ReadState): void;
  send(messages: readonly Message[]): void;
  /** As the leader of this term. */
  sendSnapshot(to: PeerId, term: Term): void;
  /** The disk went back: see `Ready.outdated`. */
  outdated(): void;
  /** The others went back: see `Ready.diverged`. */
  diverged(): void;
  /** Nothing works any more: the disk failed. */
  failed(error: StorageError): void;
}

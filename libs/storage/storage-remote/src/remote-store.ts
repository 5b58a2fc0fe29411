import type { Epoch, KeyRange, ListOptions, NodeAddress } from '@coffer/storage';

/**
 * Where a store stands. It changes by single steps that are compared before they are made. What of it cannot be (it
 * is gone, or out of bounds) is told as 0: the next claim mends it.
 */
export interface Head {
  /** The highest epoch that ever claimed the store; batches of others are refused. */
  readonly epoch: Epoch;
  /** Of the newest batch; 0 before the first. */
  readonly index: number;
}

/** A value that was read, and the index of the newest batch in the very state that it was read from. */
export interface Dated<T> {
  readonly value: T;
  readonly index: number;
}

/** Batches that are written as one. */
export interface Group {
  /** Tells a group that was written from one that was not, when the answer was lost. */
  readonly id: string;
  readonly epoch: Epoch;
  /** The index before it. */
  readonly after: number;
  /** The keys of each batch, in order; the first has index `after + 1`. */
  readonly batches: readonly (readonly string[])[];
  /** What comes of all of them: the value of each key, undefined where it is deleted. */
  readonly changes: ReadonlyMap<string, Uint8Array | undefined>;
}

/** A group as the feed tells it. */
export interface FedGroup {
  readonly id: string;
  /** Index of its first batch. */
  readonly first: number;
  /** Undefined: the entry cannot be read, so nobody knows what changed. */
  readonly batches: readonly (readonly string[])[] | undefined;
}

/** What happened since an index, and where the store stands in the same state. */
export interface Feed {
  readonly head: Head;
  /** In order; none if the feed does not reach back far enough. */
  readonly groups: readonly FedGroup[];
}

/** How large batches may be, and groups of them: all that makes a single batch impossible to store. */
export interface GroupLimits {
  /** Keys that one batch changes, at most. */
  readonly keysMax: number;
  /** Bytes of one key. */
  readonly keyBytesMax: number;
  /** Bytes of the keys and values of one batch together. */
  readonly bytesMax: number;
  /** Bytes of one value. */
  readonly valueBytesMax: number;
  /** Bytes of the keys of a batch, or of a group, as `encodeKeys` writes them for the feed. */
  readonly fedBytesMax: number;
  /** Batches are put together to a group up to so many keys and bytes. */
  readonly keysAtOnce: number;
  readonly bytesAtOnce: number;
  /** What an operator can do about a batch that is larger. */
  readonly advice: string;
}

/**
 * A database in the place of our own engine: values, a head, and a feed of what changed. It orders nothing and elects
 * nobody; `RemoteBackend` and `LockElection` do that on top. Every method may throw `Unreachable`: then nobody knows
 * whether it took effect. All reads are of the newest committed state, and of one state each.
 */
export interface RemoteStore {
  /** As in a configuration file. */
  readonly kind: string;
  readonly limits: GroupLimits;
  /** Connects and prepares what is missing. @throws StorageError where what is found there is not ours */
  open(): Promise<void>;
  head(): Promise<Head>;
  get(key: string): Promise<Dated<Uint8Array | undefined>>;
  list(prefix: string, options: ListOptions): Promise<Dated<string[]>>;
  keys(range: KeyRange): Promise<Dated<string[]>>;
  /**
   * Writes a group if the head is of its epoch and has the index before it, otherwise nothing. Repeated after an answer
   * was lost it cannot take effect twice.
   *
   * @returns whether it was written by this very call
   * @throws StorageError where the store refused it: nothing was written
   */
  commit(group: Group): Promise<boolean>;
  /** Raises the epoch of the head, if it is lower, and mends a head that cannot be. @returns the head afterwards */
  claim(epoch: Epoch): Promise<Head>;
  /** What came after an index. */
  feed(after: number): Promise<Feed>;
  /** Whether the feed holds a group. */
  holds(group: Pick<Group, 'id' | 'after'>): Promise<boolean>;
  /** Forgets groups of the feed up to an index. */
  trim(upTo: number): Promise<void>;
  /** The time by the database's own clock, in milliseconds since 1970; NaN where it does not tell. */
  nowMs(): Promise<number>;
  /** Calls back soon after something was written, as far as the store can tell; a poll finds the rest. */
  onHint(listener: () => void): void;
  close(): Promise<void>;
}

/** The record that names the active node for all nodes. */
export interface LockRecord {
  /** Raised by each new holder: the fencing token. */
  readonly epoch: Epoch;
  /** Raised by one with every change: the holder shows by it that it lives. */
  readonly beat: number;
  /** Undefined: given back. */
  readonly holder: LockHolder | undefined;
  /**
   * Proves that the holder of this epoch gave the lock back: without it a successor waits until its lease has ended.
   */
  readonly release?: string;
}

export interface LockHolder {
  /** One process between start and end. */
  readonly session: string;
  /** Where the record says that it is. Nobody is sent there before the node has proved it; undefined: unreadable. */
  readonly address?: NodeAddress;
  /**
   * How long the holder trusts itself after a beat, with a margin, in milliseconds. A node that would replace it waits
   * for as long.
   */
  readonly leaseMs: number;
}

/** What stands in the lock's place. */
export interface FoundLock {
  readonly record: LockRecord;
  /** What the next write is compared with: another one after each change. */
  readonly mark: string;
  /** Fields of the record that cannot be and were replaced, by name. */
  readonly faults: readonly string[];
}

/** One record that is changed by comparing: all that an election needs. Every method may throw `Unreachable`. */
export interface LockStore {
  readonly kind: string;
  open(): Promise<void>;
  /** Undefined: there is none. */
  read(): Promise<FoundLock | undefined>;
  /**
   * Writes if what stands there has this mark (undefined: nothing does).
   *
   * @returns the new mark, undefined if it did not
   */
  write(record: LockRecord, over: string | undefined): Promise<string | undefined>;
  onHint(listener: () => void): void;
  close(): Promise<void>;
}

/** The database cannot be asked, or its answer was lost: what was asked for may have taken effect. */
export class Unreachable extends Error {
  override readonly name = 'Unreachable';
}

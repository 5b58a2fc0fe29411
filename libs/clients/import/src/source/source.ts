import type { ReadOptional } from '../client/step-up-methods.ts';

/** The storage of a Vault or OpenBao, decrypted: what an import reads from. */
export interface Source {
  /** All keys, in their order. */
  readonly keys: readonly string[];
  /** The Raft index of a snapshot or a data directory. */
  readonly index?: number;
  /** Only for a running server. */
  readonly running?: RunningSource;
  /**
   * Undefined if there is no such entry, or no longer. `core/keyring` has its settings only.
   *
   * @throws SourceError `unreadable` for an entry that does not open, or a server that fails
   */
  get(key: string): Promise<Uint8Array | undefined>;
  close(): Promise<void>;
}

/** A source that changes while it is read. All methods throw SourceError. */
export interface RunningSource {
  /** The source with all keys that it has now. @param progress gets their number so far */
  list(progress?: (count: number) => void): Promise<Source>;
  /** The Raft index that it has applied by now; undefined if it does not tell. */
  index(): Promise<number | undefined>;
  /** Reads its API, for objects whose storage format is not known. */
  readonly read: ReadOptional;
}

/** The entries of a Vault or OpenBao as they are on disk, still encrypted. */
export interface StoredEntries {
  /** Sorted. */
  readonly keys: readonly string[];
  /** The Raft index of the state, if it has one. */
  readonly index?: number;
  /** @throws SourceError `unreadable` */
  read(key: string): Promise<Uint8Array | undefined>;
  close(): Promise<void>;
}

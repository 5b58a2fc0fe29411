/** The storage of a Vault or OpenBao, decrypted: what an import reads from. */
export interface Source {
  /** All keys, in their order. */
  readonly keys: readonly string[];
  /**
   * Of one of the keys; undefined where it vanished since they were listed.
   *
   * @throws SourceError `unreadable` for an entry that does not open, or a server that fails
   */
  get(key: string): Promise<Uint8Array | undefined>;
  close(): Promise<void>;
}

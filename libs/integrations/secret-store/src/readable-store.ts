import type { SecretStore } from '@coffer/sdk';

export interface ListedSecret {
  readonly name: string;
  readonly tags: Readonly<Record<string, string>>;
  /** It has the tag of Coffer's or Vault's sync. */
  readonly isSynced: boolean;
}

/** A store that can be the source of an import. Both methods wait out a rate limit of up to 10 seconds. */
export interface ReadableStore extends SecretStore {
  /** All secrets that are not deleted. */
  list(signal: AbortSignal): AsyncIterable<ListedSecret>;
  /** @returns bytes for a binary value; undefined if there is no enabled value */
  get(name: string, signal: AbortSignal): Promise<string | Uint8Array | undefined>;
}

import { KEYRING_KEY, ROOT_KEY_COPY_KEY, SEAL_CONFIG_KEY, SEAL_KEY_COPY_KEY, WRAP_KEYS_KEY } from '@coffer/barrier';
import type { StoredKeys } from '@coffer/barrier';
import type { StateRecord } from '@coffer/cluster';

const FIELDS: ReadonlyMap<string, keyof StoredKeys> = new Map([
  [KEYRING_KEY, 'keyring'],
  [ROOT_KEY_COPY_KEY, 'rootKeyCopy'],
  [SEAL_KEY_COPY_KEY, 'sealKeyCopy'],
  [SEAL_CONFIG_KEY, 'sealConfig'],
  [WRAP_KEYS_KEY, 'wrapKeys'],
]);

/** Collects the key records of a snapshot while it is read. */
export class SnapshotKeys {
  readonly #found: Partial<Record<keyof StoredKeys, Uint8Array>> = {};

  collect(page: readonly StateRecord[]): void {
    for (const [key, value] of page) {
      const field = FIELDS.get(key);
      if (field) this.#found[field] = value;
    }
  }

  /** Undefined unless the snapshot is of an initialized cluster. */
  get stored(): StoredKeys | undefined {
    const { keyring, rootKeyCopy } = this.#found;
    return keyring && { ...this.#found, keyring, rootKeyCopy };
  }
}

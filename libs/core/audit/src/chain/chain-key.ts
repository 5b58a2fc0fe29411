import type { Barrier } from '@coffer/barrier';
import type { ChainKeyVersion } from '@coffer/core-api';
import { KeyedHash, usingThenWipe } from '@coffer/kernel';

/** Hexadecimal digits of an entry's HMAC: 128 bits, the truncation of RFC 4868. */
export const HMAC_LENGTH = 32;
const KEY_ID_LENGTH = 8;
/** A rotation takes time to reach every node, and their clocks differ. */
const ROTATION_GRACE_MS = 10_000;

/**
 * Authenticates audit lines. It is derived from the keyring, and has nothing to do with the salts of devices, under
 * which clients can have any text hashed.
 */
export class ChainKey {
  /** Begins the ID of each chain, so that a line of another cluster is not taken for an altered one. */
  readonly id: string;
  readonly validUntilMs: number;
  readonly #hash: KeyedHash;

  /** @param key is copied: the caller may wipe it */
  constructor(key: Uint8Array, validUntilMs = Infinity) {
    this.validUntilMs = validUntilMs;
    this.#hash = new KeyedHash(key);
    this.id = this.#hash.hex('key-id').slice(0, KEY_ID_LENGTH);
  }

  hmac(data: string | Uint8Array, suffix?: string): string {
    return this.#hash.hex(data, suffix).slice(0, HMAC_LENGTH);
  }
}

export const deriveChainKeys = (barrier: Barrier): readonly ChainKeyVersion[] =>
  barrier.derivationTimesMs().map((_, index, timesMs) => ({
    key: barrier.derive('audit-chain', 32, index + 1).reveal(),
    validUntilMs: (timesMs[index + 1] ?? Infinity) + ROTATION_GRACE_MS,
  }));

/** @param versions are wiped */
export const chainKeysOf = (versions: readonly ChainKeyVersion[]): readonly ChainKey[] =>
  versions.map(({ key, validUntilMs }) => usingThenWipe(key, (bytes) => new ChainKey(bytes, validUntilMs)));

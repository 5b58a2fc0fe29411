import { createHash, createHmac } from 'node:crypto';
import { equalInConstantTime } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';

const HASH_BYTES = 32;

/**
 * What tells shares of the unseal key from other bytes, one by one, so that nobody's wrong shares can spoil right ones:
 * a random key ‖ HMAC-SHA-256 of each share.
 *
 * It is stored in the clear, where a sealed node can read it, and a leader tells it to anybody who asks to join. A
 * share has 256 random bits: its hash tells nobody anything who does not hold the share already.
 */
export function hashShares(shares: readonly Uint8Array[], random: Random): Uint8Array {
  const key = random.bytes(HASH_BYTES);
  return Buffer.concat([key, ...shares.map((share) => hashOf(share, key))]);
}

/** The hashes as they are stored: with the SHA-256 of the root key's envelope, which changes whenever the shares do. */
export function bindShareChecks(hashes: Uint8Array, rootKeyEnvelope: Uint8Array): Uint8Array {
  return Buffer.concat([digestOf(rootKeyEnvelope), hashes]);
}

/**
 * The hashes, as `hashShares` made them.
 *
 * @returns undefined where there are none, or those of other shares: a program that knew none changed them since
 */
export function boundHashes(
  stored: Uint8Array | undefined,
  rootKeyEnvelope: Uint8Array | undefined,
): Uint8Array | undefined {
  if (!stored || !rootKeyEnvelope) return undefined;
  return digestOf(rootKeyEnvelope).equals(stored.subarray(0, HASH_BYTES)) ? stored.subarray(HASH_BYTES) : undefined;
}

/** @param hashes as `hashShares` made them */
export function shareCheck(hashes: Uint8Array): (share: Uint8Array) => boolean {
  const key = hashes.subarray(0, HASH_BYTES);
  return (share) => {
    const hash = hashOf(share, key);
    let isKnown = false;
    for (let at = HASH_BYTES; at < hashes.length; at += HASH_BYTES)
      isKnown = equalInConstantTime(hashes.subarray(at, at + HASH_BYTES), hash) || isKnown;
    return isKnown;
  };
}

const digestOf = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();
const hashOf = (share: Uint8Array, key: Uint8Array): Buffer => createHmac('sha256', key).update(share).digest();

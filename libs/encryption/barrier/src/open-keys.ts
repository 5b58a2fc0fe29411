import { assert, wipe } from '@coffer/kernel';
import type { Random } from '@coffer/kernel';
import type { WriteOp } from '@coffer/storage';
import { KEYRING_KEY } from './barrier-keys.ts';
import { BarrierError } from './barrier.ts';
import { openEnvelope, sealEnvelope, termOf } from './envelope.ts';
import type { KeyUsage } from './key-usage.ts';
import { Keyring } from './keyring.ts';

/** What an unsealed barrier holds. */
export interface OpenKeys {
  readonly rootKey: Uint8Array;
  readonly keyring: Keyring;
  readonly derivationKey: Uint8Array;
  readonly usage: KeyUsage;
}

/** Overwrites all of them. */
export function wipeAll({ rootKey, keyring, derivationKey }: OpenKeys): void {
  wipe(rootKey);
  keyring.wipe();
  wipe(derivationKey);
}

/**
 * @throws BarrierError `corrupt`, which names the key: what is stored is not what was written there, or was written
 * under a
 *   lost key; `sealed`
 */
export function decrypt(keyring: Keyring, key: string, envelope: Uint8Array): Uint8Array {
  try {
    const dataKey = keyring.cipherKey(termOf(envelope));
    if (dataKey) return openEnvelope(dataKey, key, envelope);
  } catch (cause) {
    if (cause instanceof BarrierError && cause.code === 'sealed') throw cause;
    throw new BarrierError('corrupt', `failed to decrypt the value of "${key}": it was modified or moved in storage`, {
      cause,
    });
  }
  throw new BarrierError('corrupt', `the value of "${key}" was encrypted under an unknown key`);
}

/** Writes a value under the newest key. @param isWrapped see `sealEnvelope` */
export function sealedOp(
  keyring: Keyring,
  key: string,
  plaintext: Uint8Array,
  random: Random,
  isWrapped = false,
): WriteOp {
  const { term } = keyring.newest;
  const cipherKey = keyring.cipherKey(term);
  assert(cipherKey !== undefined, 'a keyring holds its newest key');
  return { kind: 'put', key, value: sealEnvelope(term, cipherKey, key, plaintext, random, isWrapped) };
}

/** Writes the keyring itself. */
export function keyringOp(keyring: Keyring, rootKey: Uint8Array, random: Random): WriteOp {
  const plaintext = keyring.serialize();
  const value = sealEnvelope(0, rootKey, KEYRING_KEY, plaintext, random);
  wipe(plaintext);
  return { kind: 'put', key: KEYRING_KEY, value };
}

/** @throws BarrierError `wrong-key`, `corrupt` */
export function openKeyring(rootKey: Uint8Array, stored: Uint8Array): Keyring {
  const plaintext = openEnvelope(rootKey, KEYRING_KEY, stored);
  try {
    return Keyring.parse(plaintext);
  } finally {
    wipe(plaintext);
  }
}

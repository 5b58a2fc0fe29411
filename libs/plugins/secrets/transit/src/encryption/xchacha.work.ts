import type { KeyObject } from 'node:crypto';
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { usingThenWipe } from '@coffer/kernel';
import { offLoopWork, textEffort } from '@coffer/sdk';

/** @returns ciphertext and tag */
export function encryptXChaCha(
  plain: Uint8Array,
  key: KeyObject,
  nonce: Uint8Array,
  associatedData: Uint8Array,
): Uint8Array {
  return usingThenWipe(key.export(), (raw) => xchacha20poly1305(raw, nonce, associatedData).encrypt(plain));
}

/** @returns undefined if the tag is too short or does not match */
export function decryptXChaCha(
  sealed: Uint8Array,
  key: KeyObject,
  nonce: Uint8Array,
  associatedData: Uint8Array,
): Uint8Array | undefined {
  try {
    return usingThenWipe(key.export(), (raw) => xchacha20poly1305(raw, nonce, associatedData).decrypt(sealed));
  } catch {
    // The library throws a plain Error for both.
    return undefined;
  }
}

export const encryptingXChaCha = offLoopWork(import.meta.url, encryptXChaCha, (...[plain]) => textEffort(plain));
export const decryptingXChaCha = offLoopWork(import.meta.url, decryptXChaCha, (...[sealed]) => textEffort(sealed));

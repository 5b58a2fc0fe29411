/** What `encrypt`, `decrypt` and `rewrap` do with one item of a batch, or with a request that has no batch. */
import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { OffLoop } from '@coffer/sdk';
import { keyVersionOf, textOf } from '../batch.ts';
import type { BatchItem, BatchResult } from '../batch.ts';
import type { Key } from '../keys/key.ts';
import { bindingOf, rejectNonce } from './bindings.ts';
import { decrypt, encrypt } from './cipher.ts';
import type { Encrypted } from './cipher.ts';
import type { NonceSource } from './nonce-source.ts';
import { encryptionPadding, paddingOf } from './padding-scheme.ts';

/** What the items of a request share. */
interface ItemOptions {
  readonly key: Key;
  readonly offLoop: OffLoop;
}

export interface EncryptOptions extends ItemOptions {
  /** The version that encrypts an item which names none; 0 for the latest. */
  readonly keyVersion: number;
  readonly nonces: NonceSource;
  /** Is told the version of each encryption. */
  readonly onEncrypted: (keyVersion: number) => void;
}

/** @param index of the item in its batch, for errors. @throws RequestError */
export function encryptItem(options: EncryptOptions, item: BatchItem, index = 0): MaybePromise<BatchResult> {
  const { key, keyVersion, nonces, offLoop } = options;
  const wanted = keyVersionOf(item, keyVersion);
  rejectNonce(item);
  const plaintext = textOf(item, 'plaintext') ?? '';
  const binding = bindingOf(key, item, index);
  const encrypted = encrypt(key, plaintext, wanted, binding, nonces, offLoop, encryptionPadding(key, item));
  return countedResult(options, encrypted);
}

/** @param index as for `encryptItem`. @throws RequestError */
export function decryptItem({ key, offLoop }: ItemOptions, item: BatchItem, index = 0): MaybePromise<BatchResult> {
  const decrypted = decrypt(key, ciphertextOf(item), bindingOf(key, item, index), offLoop, paddingOf(key, item));
  return whenReady(decrypted, (plaintext) => ({ plaintext }));
}

/** @param index as for `encryptItem`. @throws RequestError */
export function rewrapItem(options: EncryptOptions, item: BatchItem, index = 0): MaybePromise<BatchResult> {
  const { key, keyVersion, nonces, offLoop } = options;
  const wanted = keyVersionOf(item, keyVersion);
  rejectNonce(item);
  const binding = bindingOf(key, item, index);
  const oldPadding = paddingOf(key, item, 'decrypt_padding_scheme');
  const newPadding = encryptionPadding(key, item, 'encrypt_padding_scheme');
  const decrypted = decrypt(key, ciphertextOf(item), binding, offLoop, oldPadding);
  const encrypted = whenReady(decrypted, (text) => encrypt(key, text, wanted, binding, nonces, offLoop, newPadding));
  return countedResult(options, encrypted);
}

function countedResult({ onEncrypted }: EncryptOptions, encrypted: MaybePromise<Encrypted>): MaybePromise<BatchResult> {
  return whenReady(encrypted, ({ ciphertext, keyVersion }) => {
    onEncrypted(keyVersion);
    return { ciphertext, key_version: keyVersion };
  });
}

/** @throws RequestError */
function ciphertextOf(item: BatchItem): string {
  const ciphertext = textOf(item, 'ciphertext');
  if (ciphertext) return ciphertext;
  throw badRequest('missing ciphertext to decrypt');
}

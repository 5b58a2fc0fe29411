import { constants, publicEncrypt } from 'node:crypto';
import { discard, ownTurn } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import { base64Fault } from '@coffer/byte-tools';
import { seal, unseal } from './aead.ts';
import type { Binding } from './aead.ts';
import { typeOf, versionFor, versionOf } from '../keys/key.ts';
import type { Key } from '../keys/key.ts';
import { sealFor, unsealBy } from './key-encapsulation.ts';
import { privateKeyOf, publicKeyOf } from '../keys/key-material.ts';
import { encrypts } from '../keys/key-types.ts';
import type { PaddingScheme } from './padding-scheme.ts';
import { decryptingOaep, decryptingPkcs1 } from './rsa.work.ts';
import { readVersioned, versionedText } from '../versioned-text.ts';
import type { OffLoop } from '@coffer/sdk';
import { decodeInput } from '../decode-input.ts';
import type { NonceSource } from './nonce-source.ts';

/** An RSA key cannot decrypt a ciphertext. The text is Vault's, and does not reveal why. */
export class RsaDecryptionError extends RequestError {
  constructor() {
    super('bad-request', 'failed to RSA decrypt the ciphertext: crypto/rsa: decryption error');
  }
}

export interface Encrypted {
  readonly ciphertext: string;
  readonly keyVersion: number;
}

/** RSA encrypts the size of the modulus less `bytes` at once (RFC 8017, sections 7.1.1 and 7.2.1). */
const PADDINGS = {
  oaep: { bytes: 66, options: { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha256' } },
  pkcs1v15: { bytes: 11, options: { padding: constants.RSA_PKCS1_PADDING } },
} as const;

/**
 * @param plaintext in base64
 * @param wanted version of the key; 0 for the latest
 * @throws RequestError
 */
export async function encrypt(
  key: Key,
  plaintext: string,
  wanted: number,
  binding: Binding,
  nonces: NonceSource,
  offLoop: OffLoop,
  scheme: PaddingScheme,
): Promise<Encrypted> {
  const type = typeOf(key);
  if (!encrypts(type)) throw badRequest(`message encryption not supported for key type ${key.type}`);
  const plain = await decodeInput(plaintext);
  const keyVersion = versionFor(key, wanted, 'encryption');
  const version = versionOf(key, keyVersion);
  const { aead, rsaBits = 0, kem } = type;
  const made = aead
    ? await seal(aead, key, version, plain, binding, nonces, offLoop)
    : kem
      ? await sealFor(publicKeyOf(version), plain, binding.associatedData, nonces, offLoop)
      : encryptRsa(publicKeyOf(version), rsaBits, scheme, plain);
  discard(plain);
  return { ciphertext: versionedText(keyVersion, await toBase64(made)), keyVersion };
}

/** Consumes the bytes. */
async function toBase64(bytes: Buffer): Promise<string> {
  await ownTurn(bytes.length);
  const text = bytes.toString('base64');
  discard(bytes);
  await ownTurn(text.length);
  return text;
}

function encryptRsa(key: ReturnType<typeof publicKeyOf>, bits: number, scheme: PaddingScheme, plain: Buffer): Buffer {
  const bytesMax = bits / 8 - PADDINGS[scheme].bytes;
  if (plain.length > bytesMax)
    throw badRequest(`plaintext: this key encrypts at most ${String(bytesMax)} bytes, got ${String(plain.length)}`);
  return publicEncrypt({ key, ...PADDINGS[scheme].options }, plain);
}

/** @returns the plaintext in base64. @throws RequestError */
export async function decrypt(
  key: Key,
  ciphertext: string,
  binding: Binding,
  offLoop: OffLoop,
  scheme: PaddingScheme,
): Promise<string> {
  const type = typeOf(key);
  if (!encrypts(type)) throw badRequest(`message decryption not supported for key type ${key.type}`);
  const { version: number, text } = readVersioned(key, ciphertext, 'ciphertext');
  await ownTurn(text.length);
  if (base64Fault(text) !== undefined) throw badRequest('invalid ciphertext: could not decode base64');
  await ownTurn(text.length);
  const sealed = Buffer.from(text, 'base64');
  const version = versionOf(key, number);
  if (type.aead) return toBase64(await unseal(type.aead, key, version, sealed, binding, offLoop));
  if (version.secret === '')
    throw badRequest('cannot decrypt ciphertext, key version does not have a private counterpart');
  if (type.kem) return toBase64(await unsealBy(privateKeyOf(version), sealed, binding.associatedData, offLoop));
  const plain = await (scheme === 'oaep'
    ? offLoop(decryptingOaep, version.secret, 'sha256', sealed)
    : offLoop(decryptingPkcs1, version.secret, sealed));
  if (!plain) throw new RsaDecryptionError();
  return Buffer.from(plain).toString('base64');
}

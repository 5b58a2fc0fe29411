import { createHmac, randomBytes } from 'node:crypto';
import { equalInConstantTime } from '@coffer/kernel';
import { decryptStealing, encryptStealing } from './ciphertext-stealing.ts';
import { constantOf, deriveByCipher, deriveByHash } from './derive-key.ts';
import type { Purpose } from './derive-key.ts';
import { KerberosError } from './kerberos-error.ts';

/** A key, and for which kind of encryption: the numbers are those of IANA. */
export interface Key {
  readonly type: number;
  readonly value: Uint8Array;
}

/** For what a message is used (RFC 4120, 7.5.1): no message stands for one of another kind. */
export const USAGE = { ticket: 2, authenticator: 11 } as const;

interface EncryptionType {
  readonly name: string;
  readonly keyBytes: number;
  readonly hash: string;
  readonly tagBytes: number;
  /** Whether the tag is over the ciphertext, and not over what it holds. */
  readonly isTagOfCipher: boolean;
  readonly derive: (base: Uint8Array, usage: number, purpose: Purpose) => Buffer;
}

const CONFOUNDER_BYTES = 16;

/** AES alone: DES and RC4 are broken (RFC 6649, RFC 8429). */
const TYPES: ReadonlyMap<number, EncryptionType> = new Map([
  [17, withSha1('aes128-cts-hmac-sha1-96', 16)],
  [18, withSha1('aes256-cts-hmac-sha1-96', 32)],
  [19, withSha2('aes128-cts-hmac-sha256-128', 'sha256', 16, 16)],
  [20, withSha2('aes256-cts-hmac-sha384-192', 'sha384', 32, 24)],
]);

/** RFC 3962. */
function withSha1(name: string, keyBytes: number): EncryptionType {
  const derive = (base: Uint8Array, usage: number, purpose: Purpose): Buffer =>
    deriveByCipher(base, constantOf(usage, purpose));
  return { name, keyBytes, hash: 'sha1', tagBytes: 12, isTagOfCipher: false, derive };
}

/** RFC 8009. */
function withSha2(name: string, hash: string, keyBytes: number, tagBytes: number): EncryptionType {
  const derive = (base: Uint8Array, usage: number, purpose: Purpose): Buffer =>
    deriveByHash(hash, base, { usage, purpose, bytes: purpose === 'encryption' ? keyBytes : tagBytes });
  return { name, keyBytes, hash, tagBytes, isTagOfCipher: true, derive };
}

/** `aes256-cts-hmac-sha1-96`, or its number where it is not supported. */
export const typeName = (type: number): string => TYPES.get(type)?.name ?? `of type ${String(type)}`;

function typeOf({ type, value }: Key): EncryptionType {
  const found = TYPES.get(type);
  if (!found)
    throw new KerberosError(`encryption ${typeName(type)} is not supported: expected AES (types 17, 18, 19 and 20)`);
  if (value.length !== found.keyBytes) throw new KerberosError(`a key for ${found.name} has the wrong length`);
  return found;
}

function tagOf(type: EncryptionType, integrityKey: Uint8Array, plain: Uint8Array, cipher: Uint8Array): Buffer {
  const hmac = createHmac(type.hash, integrityKey);
  // The zeros are the initial vector.
  if (type.isTagOfCipher) hmac.update(Buffer.alloc(CONFOUNDER_BYTES)).update(cipher);
  else hmac.update(plain);
  return hmac.digest().subarray(0, type.tagBytes);
}

/** @throws KerberosError for another key, another usage, or bytes that were changed */
export function decrypt(key: Key, usage: number, sealed: Uint8Array): Buffer {
  const type = typeOf(key);
  const cipher = sealed.subarray(0, -type.tagBytes);
  if (sealed.length < CONFOUNDER_BYTES + type.tagBytes)
    throw new KerberosError('an encrypted part of the Kerberos message is too short');
  const plain = decryptStealing(type.derive(key.value, usage, 'encryption'), cipher);
  const tag = tagOf(type, type.derive(key.value, usage, 'integrity'), plain, cipher);
  if (!equalInConstantTime(tag, sealed.subarray(-type.tagBytes)))
    throw new KerberosError('failed to decrypt the Kerberos message: integrity check failed');
  return plain.subarray(CONFOUNDER_BYTES);
}

/** @param confounder 16 random bytes */
export function encrypt(
  key: Key,
  usage: number,
  message: Uint8Array,
  confounder: Uint8Array = randomBytes(CONFOUNDER_BYTES),
): Buffer {
  const type = typeOf(key);
  const plain = Buffer.concat([confounder, message]);
  const cipher = encryptStealing(type.derive(key.value, usage, 'encryption'), plain);
  return Buffer.concat([cipher, tagOf(type, type.derive(key.value, usage, 'integrity'), plain, cipher)]);
}

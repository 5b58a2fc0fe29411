import { constants, createHash, privateEncrypt, publicDecrypt, sign, verify } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { isFipsMode, keyEffort, offLoopWork } from '@coffer/sdk';
import type { Effort } from '@coffer/sdk';
import { signHashed, verifyHashed } from './curve-signature.ts';
import { DIGEST_INFO, encodePss, isPss } from './rsa-padding.ts';
import type { SignatureOptions } from './signature-options.ts';

/** Signs with an RSA key or one of an elliptic curve. */
export function signInput(key: KeyObject, input: Uint8Array, options: SignatureOptions): Uint8Array {
  const { hash, isHashed } = options;
  if (key.asymmetricKeyType === 'ec')
    return isHashed ? signHashed(key, input, options.form) : sign(hash, input, keyFor(key, options));
  if (!isHashed) return sign(hash, input, { key, ...paddingOf(options, key, longestSalt()) });
  if (options.padding === 'pkcs1v15')
    return privateEncrypt({ key, padding: constants.RSA_PKCS1_PADDING }, withDigestInfo(hash, input));
  const encoded = encodePss(hash, input, bitsOf(key), saltBytes(options, key));
  return privateEncrypt({ key, padding: constants.RSA_NO_PADDING }, encoded);
}

export function verifyInput(
  key: KeyObject,
  input: Uint8Array,
  signature: Uint8Array,
  options: SignatureOptions,
): boolean {
  const { hash, isHashed, padding } = options;
  if (key.asymmetricKeyType === 'ec')
    return isHashed
      ? verifyHashed(key, input, signature, options.form)
      : verify(hash, input, keyFor(key, options), signature);
  if (!isHashed)
    return verify(hash, input, { key, ...paddingOf(options, key, constants.RSA_PSS_SALTLEN_AUTO) }, signature);
  const opened = openSignature(key, signature, padding);
  if (opened === undefined) return false;
  if (padding === 'pkcs1v15') return opened.equals(withDigestInfo(hash, input));
  return isPss(hash, input, opened, bitsOf(key), options.saltLength === 'auto' ? undefined : saltBytes(options, key));
}

/** @returns undefined for what no key of this size has signed */
function openSignature(key: KeyObject, signature: Uint8Array, padding: 'pss' | 'pkcs1v15'): Buffer | undefined {
  try {
    const mode = padding === 'pss' ? constants.RSA_NO_PADDING : constants.RSA_PKCS1_PADDING;
    return publicDecrypt({ key, padding: mode }, signature);
  } catch {
    // OpenSSL refuses what is longer than the modulus, or has another padding.
    return undefined;
  }
}

/** Node takes twice the time where it gets options. */
const keyFor = (key: KeyObject, { form }: SignatureOptions) =>
  form === 'jws' ? ({ key, dsaEncoding: 'ieee-p1363' } as const) : key;

/** FIPS 186-5 limits the salt to the length of the hash. */
const longestSalt = (): number =>
  isFipsMode() ? constants.RSA_PSS_SALTLEN_DIGEST : constants.RSA_PSS_SALTLEN_MAX_SIGN;

const bitsOf = (key: KeyObject): number => key.asymmetricKeyDetails?.modulusLength ?? 0;

const hashBytes = (hash: string): number => createHash(hash).digest().length;

/** RFC 8017, section 9.1.1: what is left beside the hash and two bytes. */
function saltBytes({ hash, saltLength }: SignatureOptions, key: KeyObject): number {
  if (saltLength === 'hash') return hashBytes(hash);
  return saltLength === 'auto' ? Math.ceil((bitsOf(key) - 1) / 8) - hashBytes(hash) - 2 : saltLength;
}

function paddingOf(options: SignatureOptions, key: KeyObject, auto: number) {
  if (options.padding === 'pkcs1v15') return { padding: constants.RSA_PKCS1_PADDING };
  const saltLength = options.saltLength === 'auto' ? auto : saltBytes(options, key);
  return { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength };
}

/** What PKCS #1 signs: which hash it is, and the hash. With `none` the input alone. */
const withDigestInfo = (hash: string, input: Uint8Array): Buffer =>
  Buffer.concat([Buffer.from(DIGEST_INFO[hash] ?? '', 'hex'), input]);

/** JavaScript signs hashes where the key is of a curve: that takes milliseconds, and 90 of them at first. */
const effortFor = (key: KeyObject, input: Uint8Array, { isHashed }: SignatureOptions): Effort =>
  isHashed && key.asymmetricKeyType === 'ec' ? 'short' : keyEffort(key, input);

export const signing = offLoopWork(import.meta.url, signInput, effortFor);
export const verifying = offLoopWork(import.meta.url, verifyInput, (key, input, _signature, options) =>
  effortFor(key, input, options),
);

import { der } from '@coffer/kernel';
import { derElements, pemOf } from '@coffer/x509';
import type { Key } from '../issuers/keys.ts';

/** A private key as clients get it. */
export interface SecretForm {
  readonly label: string;
  /** DER as base64. */
  readonly der: string;
}

const OLDER: Readonly<Record<string, string>> = { rsa: 'RSA PRIVATE KEY', ec: 'EC PRIVATE KEY' };

/**
 * The older form of its kind, or PKCS #8, which holds the older one (RFC 5958, section 2). OpenSSL would take longer to
 * read the key and write it again than to make it.
 */
export function secretForm({ type, secret }: Key, format: 'pkcs8' | ''): SecretForm {
  const label = format === 'pkcs8' ? undefined : OLDER[type];
  if (label === undefined) return { label: 'PRIVATE KEY', der: secret };
  const [whole] = derElements(Buffer.from(secret, 'base64'));
  const [, algorithm, held] = derElements(whole?.content ?? Buffer.alloc(0));
  if (!algorithm || !held) throw new Error('a stored key is not in PKCS #8 format');
  const older = type === 'ec' ? withCurve(held.content, algorithm.content) : held.content;
  return { label, der: Buffer.from(older).toString('base64') };
}

/** RFC 5915, section 3: alone, the key names its curve. PKCS #8 has that beside it. */
function withCurve(key: Uint8Array, algorithm: Uint8Array): Buffer {
  const [whole] = derElements(key);
  const [version, number, ...others] = derElements(whole?.content ?? Buffer.alloc(0));
  const [, curve] = derElements(algorithm);
  if (!version || !number || !curve) throw new Error('a stored key is not an EC key');
  const half = others.filter(({ tag }) => tag === HALF_TAG).map((each) => each.whole);
  return der.sequence(version.whole, number.whole, der.explicit(0, curve.whole), ...half);
}

/** `[1]`: the public half. */
const HALF_TAG = 0xa1;

export function secretPem(key: Key, format: 'pkcs8' | ''): string {
  const { label, der: content } = secretForm(key, format);
  return pemOf(label, content);
}

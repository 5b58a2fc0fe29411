import { derParts } from './der-parts.ts';

const SEQUENCE = 0x30;

/**
 * What the object identifiers of private keys begin with that are used here, in hexadecimal: RSA, elliptic curves,
 * Ed25519 and its kin, ML-DSA and SLH-DSA, ML-KEM.
 */
const KINDS = ['2a864886f70d0101', '2a8648ce3d0201', '2b65', '6086480165030403', '6086480165030404'];

/**
 * Whether OpenSSL may take long to read a private key. Of DSA and Diffie-Hellman it computes the public half, with
 * numbers of any length: 11 kB of PEM take a second, and twice as much eight times as long. Also where the key is no
 * DER: what it is then nobody sees but OpenSSL.
 *
 * @param der in PKCS #8 or an older form, in which the public half is there or cheap
 */
export function isDearSecret(der: Buffer): boolean {
  if (der[0] !== SEQUENCE) return false;
  try {
    const [whole] = derParts(der);
    const [, algorithm] = [...derParts(whole?.content ?? der)];
    if (algorithm?.tag !== SEQUENCE) return false;
    const [id] = derParts(algorithm.content);
    const kind = id?.content.toString('hex') ?? '';
    return !KINDS.some((begin) => kind.startsWith(begin));
  } catch (error) {
    if (error instanceof RangeError) return true;
    throw error;
  }
}

const SECRETS = /-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----([^]*?)(?=-----|$)/g;
/**
 * OpenSSL leaves out what follows odd characters, and a few characters before a blank line. After a full line of base64
 * it reads no key with a blank line, until `normalizePem` has removed that.
 */
const NOT_PLAIN = /[^A-Za-z0-9+/=\s]|^(?![A-Za-z0-9+/]{32})[^]*\n[^\S\n]*\n/;

/** The same of all private keys that a text has in PEM. */
export const pemHoldsDearSecret = (text: string): boolean =>
  [...text.matchAll(SECRETS)].some(([, content = '']) => {
    const base64 = content.trim();
    return NOT_PLAIN.test(base64) || isDearSecret(Buffer.from(base64, 'base64'));
  });

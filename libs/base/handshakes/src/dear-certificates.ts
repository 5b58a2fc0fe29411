import { derParts } from '@coffer/kernel';
import type { DerPart } from '@coffer/kernel';

/** What one end shows in a handshake: authorities need three or four. */
const CERTIFICATES_MAX = 8;
/** Four with ML-DSA-87 take 30 kB. */
const ALL_BYTES_MAX = 32 * 1024;
/** OpenSSL copies the issuer's name for each place where a list of revoked certificates is. */
const NAME_PARTS_MAX = 32;
const LIST_PLACES_MAX = 8;
const EXTENSION_BYTES_MAX = 2048;
/** Each name is compared with each constraint: of all certificates together. */
const NAMES_MAX = 500;
const CONSTRAINTS_MAX = 100;

const RSA_BITS_MAX = 8192;
const EXPONENT_BITS_MAX = 64;

const SEQUENCE = 0x30;
const OBJECT_ID = 0x06;
const VERSION = 0xa0;
const EXTENSIONS = 0xa3;

/** Keys by their object identifiers, in hexadecimal. */
const RSA: ReadonlySet<string> = new Set(['2a864886f70d010101', '2a864886f70d01010a']);
const ELLIPTIC = '2a8648ce3d0201';
/** P-256, P-384, P-521. */
const CURVES: ReadonlySet<string> = new Set(['2a8648ce3d030107', '2b81040022', '2b81040023']);
/** Ed25519, Ed448, ML-DSA-44, -65 and -87: they have no parameters. */
const OTHERS: ReadonlySet<string> = new Set([
  '2b6570',
  '2b6571',
  '608648016503040311',
  '608648016503040312',
  '608648016503040313',
]);

const ALTERNATIVE_NAMES = '551d11';
const NAME_CONSTRAINTS = '551d1e';
const LIST_PLACES = '551d1f';
/** A mail address in Unicode (RFC 9598): for each comparison the constraint is decoded again, letter by letter. */
const UNICODE_MAILBOX = Buffer.from('2b06010505070809', 'hex');

const hexOf = (part: DerPart | undefined): string => (part?.tag === OBJECT_ID ? part.content.toString('hex') : '');

/** @throws RangeError where there is something else, or where something follows */
function onlySequence(bytes: Buffer): DerPart[] {
  const [whole, ...others] = derParts(bytes);
  if (whole?.tag !== SEQUENCE || others.length > 0) throw new RangeError('expected one sequence');
  return [...derParts(whole.content)];
}

function bitsOf(integer: DerPart | undefined): number {
  const bytes = integer?.content ?? Buffer.alloc(0);
  const first = bytes.findIndex((byte) => byte !== 0);
  return first === -1 ? 0 : (bytes.length - first) * 8 - (Math.clz32(bytes[first] ?? 0) - 24);
}

function whatIsDearInKey(key: Buffer): string | undefined {
  const [algorithm, bits] = derParts(key);
  const [id, parameters] = derParts(algorithm?.content ?? Buffer.alloc(0));
  const kind = hexOf(id);
  if (kind === ELLIPTIC)
    return CURVES.has(hexOf(parameters)) ? undefined : 'a key on a curve other than P-256 to P-521';
  if (!RSA.has(kind)) return OTHERS.has(kind) ? undefined : 'a key of an unknown type';
  // A bit string begins with the number of bits that are left over.
  const [modulus, exponent] = onlySequence((bits?.content ?? Buffer.alloc(0)).subarray(1));
  if (bitsOf(modulus) > RSA_BITS_MAX) return `an RSA key with more than ${String(RSA_BITS_MAX)} bits`;
  if (bitsOf(exponent) > EXPONENT_BITS_MAX)
    return `an RSA key whose exponent has more than ${String(EXPONENT_BITS_MAX)} bits`;
  return undefined;
}

/** Names and constraints that certificates have, which OpenSSL compares with each other. */
class Names {
  #names = 0;
  #constraints = 0;

  /** @returns what takes long to compare */
  add(extension: DerPart): string | undefined {
    const parts = [...derParts(extension.content)];
    const kind = hexOf(parts[0]);
    const value = parts.at(-1)?.content ?? Buffer.alloc(0);
    if (kind === ALTERNATIVE_NAMES) {
      this.#names += onlySequence(value).length;
      if (this.#names > NAMES_MAX) return `more than ${String(NAMES_MAX)} names`;
      return value.includes(UNICODE_MAILBOX) ? 'an internationalized email address' : undefined;
    }
    if (value.length > EXTENSION_BYTES_MAX) return `an extension with more than ${String(EXTENSION_BYTES_MAX)} bytes`;
    if (kind === LIST_PLACES && onlySequence(value).length > LIST_PLACES_MAX)
      return `more than ${String(LIST_PLACES_MAX)} CRL distribution points`;
    if (kind !== NAME_CONSTRAINTS) return undefined;
    for (const { content } of onlySequence(value)) this.#constraints += [...derParts(content)].length;
    return this.#constraints > CONSTRAINTS_MAX ? `more than ${String(CONSTRAINTS_MAX)} name constraints` : undefined;
  }
}

function whatIsDearIn(certificate: Buffer, names: Names): string | undefined {
  const [contents] = onlySequence(certificate);
  const parts = [...derParts(contents?.content ?? Buffer.alloc(0))];
  if (parts[0]?.tag === VERSION) parts.shift();
  const [, , issuer, , subject, key] = parts;
  if (!issuer || !subject || !key) throw new RangeError('no certificate');
  for (const name of [issuer, subject]) {
    let count = 0;
    for (const { content } of derParts(name.content)) count += [...derParts(content)].length;
    if (count > NAME_PARTS_MAX) return `a name with more than ${String(NAME_PARTS_MAX)} parts`;
  }
  const extensions = parts.find(({ tag }) => tag === EXTENSIONS);
  for (const extension of extensions ? onlySequence(extensions.content) : []) {
    const dear = names.add(extension);
    if (dear !== undefined) return dear;
  }
  return whatIsDearInKey(key.content);
}

/**
 * What would take OpenSSL long in certificates of strangers, which it reads and checks in one go: a key of 500 bytes
 * can take it a second, and names in 95 kB 40 seconds. Nothing is computed with them here.
 *
 * @param certificates in DER, as they were shown
 * @returns undefined where there is nothing: then all of them take some milliseconds
 */
export function whatIsDear(certificates: readonly Buffer[]): string | undefined {
  if (certificates.length > CERTIFICATES_MAX) return `more than ${String(CERTIFICATES_MAX)} certificates`;
  if (certificates.reduce((sum, { length }) => sum + length, 0) > ALL_BYTES_MAX)
    return `more than ${String(ALL_BYTES_MAX)} bytes of certificates`;
  const names = new Names();
  try {
    for (const certificate of certificates) {
      const dear = whatIsDearIn(certificate, names);
      if (dear !== undefined) return dear;
    }
  } catch (error) {
    if (error instanceof RangeError) return 'a malformed certificate';
    throw error;
  }
  return undefined;
}

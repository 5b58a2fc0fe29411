/** One element of DER: its tag, and what it holds. */
export interface DerPart {
  readonly tag: number;
  readonly content: Buffer;
}

/** Elements that hold others are sequences, sets, and those whose tag has a meaning of its own. */
const isConstructedText = (tag: number): boolean => (tag & 0xe0) === 0x20 && tag !== 0x30 && tag !== 0x31;

/** Certificates of 4 GB have no place anywhere. */
const LENGTH_BYTES_MAX = 3;

/**
 * The elements that follow each other in `bytes` (X.690, 8.1), without those that they hold.
 *
 * @throws RangeError for tags of several bytes, for indefinite lengths, for elements that are cut short, and for texts
 * and numbers that come in pieces: OpenSSL takes those, and puts together what nobody else sees in them
 */
export function* derParts(bytes: Buffer): Generator<DerPart, void, undefined> {
  for (let at = 0; at < bytes.length;) {
    const tag = bytes.readUInt8(at);
    const first = bytes.readUInt8(at + 1);
    const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
    const isLong = first === 0x80 || lengthBytes > LENGTH_BYTES_MAX;
    if ((tag & 0x1f) === 0x1f || isLong || isConstructedText(tag)) throw new RangeError('invalid DER encoding');
    const begin = at + 2 + lengthBytes;
    const length = lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes);
    if (begin + length > bytes.length) throw new RangeError('truncated DER encoding');
    yield { tag, content: bytes.subarray(begin, begin + length) };
    at = begin + length;
  }
}

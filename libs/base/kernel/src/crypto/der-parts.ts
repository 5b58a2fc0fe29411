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
 * The tag of the element at an offset, and where its content lies. `end` is past the input if that is truncated.
 *
 * @returns undefined for a tag of several bytes, and for a length that is missing, indefinite or too long
 */
export function derHeader(
  bytes: Uint8Array,
  at: number,
  lengthBytesMax: number,
): { readonly tag: number; readonly start: number; readonly end: number } | undefined {
  const tag = bytes[at] ?? 0;
  const first = bytes[at + 1] ?? 0x80;
  const lengthBytes = first < 0x80 ? 0 : first & 0x7f;
  if ((tag & 0x1f) === 0x1f || first === 0x80 || lengthBytes > lengthBytesMax) return undefined;
  let length = first < 0x80 ? first : 0;
  for (let index = 0; index < lengthBytes; index++) length = length * 256 + (bytes[at + 2 + index] ?? 0);
  const start = at + 2 + lengthBytes;
  return { tag, start, end: start + length };
}

/**
 * The elements that follow each other in `bytes` (X.690, 8.1), without those that they hold.
 *
 * @throws RangeError for tags of several bytes, for indefinite lengths, for elements that are cut short, and for texts
 * and numbers that come in pieces: OpenSSL takes those, and puts together what nobody else sees in them
 */
export function* derParts(bytes: Buffer): Generator<DerPart, void, undefined> {
  for (let at = 0; at < bytes.length;) {
    const header = derHeader(bytes, at, LENGTH_BYTES_MAX);
    if (!header || isConstructedText(header.tag)) throw new RangeError('invalid DER encoding');
    const { tag, start, end } = header;
    if (end > bytes.length) throw new RangeError('truncated DER encoding');
    yield { tag, content: bytes.subarray(start, end) };
    at = end;
  }
}

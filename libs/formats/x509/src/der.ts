import { derHeader } from '@coffer/kernel';
import { X509Error } from './x509-error.ts';

const LENGTH_BYTES_MAX = 4;

/** One element of DER: where it begins and ends in its bytes, with its head, and what it holds. */
export interface DerElement {
  readonly tag: number;
  readonly whole: Uint8Array;
  readonly content: Uint8Array;
}

/**
 * The elements that follow each other in `bytes` (X.690, 8.1): for what has to be compared as it was written.
 *
 * @param countMax for bytes of strangers: many small elements are work
 * @throws X509Error for tags of several bytes, indefinite lengths, elements that are cut short, and too many
 */
export function derElements(bytes: Uint8Array, countMax = Number.POSITIVE_INFINITY): readonly DerElement[] {
  const found: DerElement[] = [];
  for (let at = 0; at < bytes.length;) {
    if (found.length >= countMax) throw new X509Error('malformed DER: too many elements');
    const header = derHeader(bytes, at, LENGTH_BYTES_MAX);
    if (!header) throw new X509Error('malformed DER');
    const { tag, start, end } = header;
    if (end > bytes.length) throw new X509Error('malformed DER: an element is truncated');
    found.push({ tag, whole: bytes.subarray(at, end), content: bytes.subarray(start, end) });
    at = end;
  }
  return found;
}

const BIT_STRING = 0x03;

/** The whole bytes that a bit string holds, as a signature does. @throws X509Error for what is none */
export function bytesOfBits({ tag, content }: DerElement): Uint8Array {
  if (tag !== BIT_STRING || content[0] !== 0)
    throw new X509Error('malformed DER: expected a bit string of whole bytes');
  return content.subarray(1);
}

/** To convert a number to decimal and back takes the square of its length. */
const OBJECT_ID_BYTES_MAX = 400;

/** The dotted form of the content of an OBJECT IDENTIFIER (X.690, 8.19), with arcs of any size. @throws X509Error */
export function objectIdText(content: Uint8Array): string {
  if (content.length > OBJECT_ID_BYTES_MAX)
    throw new X509Error(`an OID of more than ${String(OBJECT_ID_BYTES_MAX)} bytes`);
  const arcs: bigint[] = [];
  let arc = 0n;
  let isArcOpen = false;
  for (const byte of content) {
    arc = (arc << 7n) | BigInt(byte & 0x7f);
    isArcOpen = byte >= 0x80;
    if (isArcOpen) continue;
    arcs.push(arc);
    arc = 0n;
  }
  const [first, ...rest] = arcs;
  if (first === undefined || isArcOpen) throw new X509Error('a malformed OID');
  const root = first < 80n ? first / 40n : 2n;
  return [root, first - root * 40n, ...rest].join('.');
}

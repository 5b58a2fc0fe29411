import { HEAD_BYTES_MAX, isPlainTarget } from '../plain-head.ts';

/** A POST or PUT, taken apart where writes of one client differ. */
export interface PlainWrite {
  readonly target: string;
  /** All of the head behind the target, without the digits of the body's length. */
  readonly shape: string;
  readonly body: Buffer;
}

const LETTER_P = 0x50;
const HEAD_END = Buffer.from('\r\n\r\n');
const METHOD = /^(?:POST|PUT) /;
const LENGTH_NAME = '\r\ncontent-length: ';
const LENGTH_LINE = new RegExp(LENGTH_NAME, 'i');

/**
 * Reads a piece that is one write, from its first byte to its last. It looks at no other header. So the result counts
 * only where its shape is that of a head which framer and lean front have taken: they would take this one, too, and
 * find the same end.
 */
export function readPlainWrite(piece: Buffer): PlainWrite | undefined {
  if (piece[0] !== LETTER_P) return undefined;
  const headBytes = piece.indexOf(HEAD_END) + HEAD_END.length;
  if (headBytes < HEAD_END.length || headBytes > HEAD_BYTES_MAX) return undefined;
  const parts = splitHead(piece.toString('latin1', 0, headBytes));
  const body = piece.subarray(headBytes);
  return parts?.length === String(body.length) ? { target: parts.target, shape: parts.shape, body } : undefined;
}

/** @param head up to and with the empty line @returns undefined for another method, an odd target, or no length */
export function splitHead(head: string): (Omit<PlainWrite, 'body'> & { readonly length: string }) | undefined {
  if (!METHOD.test(head)) return undefined;
  const targetAt = head.indexOf(' ') + 1;
  const targetEnd = head.indexOf(' ', targetAt);
  const target = head.slice(targetAt, targetEnd);
  const line = head.search(LENGTH_LINE);
  if (targetEnd === -1 || line < targetEnd || !isPlainTarget(target)) return undefined;
  const lengthAt = line + LENGTH_NAME.length;
  const lengthEnd = head.indexOf('\r\n', lengthAt);
  return {
    target,
    shape: head.slice(targetEnd, lengthAt) + head.slice(lengthEnd),
    length: head.slice(lengthAt, lengthEnd),
  };
}

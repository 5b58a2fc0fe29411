import { decodeUtf8, parseExactJson } from '@coffer/kernel';

/** A receipt as it is stored: a line of JSON, then the answer, encrypted. */
export interface StoredReceipt {
  /** What tells its request from others whose receipts lie at the same place. */
  readonly by: string;
  readonly number: number;
  /** When the request came, in milliseconds since 1970. */
  readonly atMs: number;
  /** Undefined: the request has begun to take effect, and its answer is not known. */
  readonly answer: Uint8Array | undefined;
}

const LINE_END = 0x0a;
const NOTHING = new Uint8Array(0);

export function encodeReceipt({ by, number, atMs, answer = NOTHING }: StoredReceipt): Uint8Array {
  return Buffer.concat([Buffer.from(`${JSON.stringify({ by, number, atMs })}\n`), answer]);
}

/** The answer is a view into `bytes`. */
export function decodeReceipt(bytes: Uint8Array): StoredReceipt {
  const end = bytes.indexOf(LINE_END);
  const head = JSON.parse(decodeUtf8(bytes.subarray(0, end))) as Omit<StoredReceipt, 'answer'>;
  const answer = bytes.subarray(end + 1);
  return { ...head, answer: answer.length > 0 ? answer : undefined };
}

/** Numbers stay as they were sent. */
export const parseAnswer = (bytes: Uint8Array): unknown => parseExactJson(decodeUtf8(bytes));

import { httpClient } from '@coffer/http-client';
import type { Connect } from '@coffer/cloud-client';
import type { HttpAnswer, HttpClientOptions } from '@coffer/http-client';

/** Of one request or response; a transfer holds few of these in memory. Google requires a multiple of 256 KiB. */
export const PART_BYTES = 4 << 20;

/** The timeout is for one part, retries included. */
export const TRANSFER_LIMITS: HttpClientOptions = { timeoutMs: 60_000, retriesMax: 5, answerBytesMax: PART_BYTES };

const PARTIAL_CONTENT = 206;
const THROTTLED = new Set([429, 503]);
const REASON_CHARS_MAX = 300;

/** What a store takes from the node. */
export interface StoreHost {
  readonly connect: Connect;
  readonly env: Readonly<Record<string, string | undefined>>;
}

export const THIS_NODE: StoreHost = { connect: httpClient, env: process.env };

/** Cuts a stream into parts of `PART_BYTES` and a shorter last one, and reads on only when the next is asked for. */
export async function* partsOf(contents: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let part = Buffer.allocUnsafe(PART_BYTES);
  let filled = 0;
  for await (const chunk of contents) {
    for (let at = 0; at < chunk.length;) {
      const piece = chunk.subarray(at, at + PART_BYTES - filled);
      part.set(piece, filled);
      at += piece.length;
      filled += piece.length;
      if (filled < PART_BYTES) continue;
      yield part;
      part = Buffer.allocUnsafe(PART_BYTES);
      filled = 0;
    }
  }
  if (filled > 0) yield part.subarray(0, filled);
}

/** Downloads an object part by part. @param get sends a `Range` header, and throws for an error status */
export async function* readInRanges(get: (range: string) => Promise<HttpAnswer>): AsyncGenerator<Uint8Array> {
  for (let at = 0, size = 1; at < size;) {
    const { status, headers, body } = await get(`bytes=${String(at)}-${String(at + PART_BYTES - 1)}`);
    const whole = ['', '0', String(body.length)];
    const range = status === PARTIAL_CONTENT ? /^bytes (\d+)-\d+\/(\d+)$/.exec(headers['content-range'] ?? '') : whole;
    if (Number(range?.[1]) !== at || body.length === 0)
      throw new Error('failed to read the snapshot back: the server did not return the requested range');
    size = Number(range?.[2]);
    at += body.length;
    yield body;
  }
}

/** @param reason the service's own words, which must hold no credential */
export function transferError(service: string, action: string, status: number, reason: string): Error {
  const told = reason === '' ? '' : `: ${reason.replaceAll(/\s+/g, ' ').slice(0, REASON_CHARS_MAX)}`;
  const advice = THROTTLED.has(status) ? '; the service is throttling requests, and the snapshot will be retried' : '';
  return new Error(`${service}: failed to ${action}: status ${String(status)}${told}${advice}`);
}

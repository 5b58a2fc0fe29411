import { setImmediate } from 'node:timers/promises';
import { whenReady } from './maybe-promise.ts';
import type { MaybePromise } from './maybe-promise.ts';
import { loopShare } from './loop-share.ts';
import { discard } from '../crypto/discard.ts';

/** Characters or bytes that take under a millisecond to hash, encrypt or encode. A multiple of four, for base64. */
export const SLICE_LENGTH = 64 * 1024;
/** From this many characters or bytes on, one pass over them takes milliseconds. */
const OWN_TURN_LENGTH = 1024 * 1024;

/** Splits a text, but no surrogate pair: each slice can be encoded by itself. */
export function* textSlices(text: string): Generator<string, void> {
  for (let start = 0; start < text.length;) {
    let end = start + SLICE_LENGTH;
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end++;
    yield text.slice(start, end);
    start = end;
  }
}

/** Splits bytes without copying them. */
export function* byteSlices(bytes: Uint8Array): Generator<Uint8Array, void> {
  for (let start = 0; start < bytes.length; start += SLICE_LENGTH) yield bytes.subarray(start, start + SLICE_LENGTH);
}

/**
 * Calls `step` for each item, yielding to the event loop as `loopShare` requires.
 *
 * @param stride items between two checks. With no more items than this, it completes synchronously
 */
export function forEachSharing<T>(items: Iterable<T>, step: (item: T) => unknown, stride = 1): MaybePromise<void> {
  const iterator = items[Symbol.iterator]();
  let next = iterator.next();
  const resume = (): MaybePromise<void> => {
    for (let count = 0; !next.done; count++, next = iterator.next()) {
      const turn = count > 0 && count % stride === 0 ? loopShare() : undefined;
      if (turn) return turn.then(resume);
      step(next.value);
    }
    return undefined;
  };
  return resume();
}

/** Maps items concurrently, a slice at a time, yielding to the event loop between slices. For reads of many records. */
export async function mapInSlices<T, R>(
  items: readonly T[],
  map: (item: T) => MaybePromise<R>,
  sliceLength = 256,
): Promise<readonly R[]> {
  const mapped: R[] = [];
  for (let at = 0; at < items.length; at += sliceLength) {
    if (at > 0) await setImmediate();
    mapped.push(...(await Promise.all(items.slice(at, at + sliceLength).map(map))));
  }
  return mapped;
}

let lastTurn: Promise<void> = Promise.resolve();

/**
 * Precedes a step that cannot be sliced, such as `JSON.parse`. Large steps run one at a time, with timers and I/O
 * between them.
 *
 * @param length of the step's input, in characters or bytes. Without it, the step counts as large
 */
export function ownTurn(length = Infinity): MaybePromise<void> {
  if (length < OWN_TURN_LENGTH) return undefined;
  // The first immediate may run in the current iteration, before any timer.
  lastTurn = lastTurn.then(() => setImmediate()).then(() => setImmediate());
  return lastTurn;
}

/** As `Buffer.concat`, yielding to the event loop. It consumes the chunks: each is discarded once it is copied. */
export function concatSharing(chunks: readonly Uint8Array[]): MaybePromise<Buffer> {
  const whole = Buffer.allocUnsafe(chunks.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  const copied = forEachSharing(chunks, (chunk) => {
    whole.set(chunk, offset);
    offset += chunk.length;
    discard(chunk);
  });
  return whenReady(copied, () => whole);
}

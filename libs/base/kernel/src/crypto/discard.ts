import { wipe } from './secret.ts';

/** Smaller pieces may share their memory with others, and are not worth it. */
const LARGE_BYTES = 16 * 1024;

/**
 * Overwrites bytes that nobody needs any more, and gives the memory of a large piece back at once. V8 would count it
 * until the next collection, and marks the whole heap when it is much.
 */
export function discard(piece: Uint8Array): void {
  wipe(piece);
  const { buffer } = piece;
  if (piece.length >= LARGE_BYTES && piece.length === buffer.byteLength && buffer instanceof ArrayBuffer)
    buffer.transfer(0);
}

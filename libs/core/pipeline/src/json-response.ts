import { concatSharing, forEachSharing, jsonChunks, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';

/** A line of JSON, written without blocking the event loop. One chunk stays text; several are joined as UTF-8. */
export function jsonLine(value: unknown): MaybePromise<string | Uint8Array> {
  const encoded: Uint8Array[] = [];
  let last = '';
  const written = forEachSharing(jsonChunks(value, '\n'), (chunk) => {
    if (last !== '') encoded.push(Buffer.from(last));
    last = chunk;
  });
  return whenReady(written, (): MaybePromise<string | Uint8Array> =>
    encoded.length === 0 ? last : concatSharing([...encoded, Buffer.from(last)]),
  );
}

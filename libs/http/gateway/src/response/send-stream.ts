import type { ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Log } from '@coffer/kernel';

/** A client that takes nothing for so long is given up, in milliseconds. */
const SILENCE_MS_MAX = 60_000;

/**
 * Sends a body piece by piece, no faster than the client takes it. A failure breaks the connection off: there is no
 * other way left to tell it.
 */
export function sendStream(response: ServerResponse, body: AsyncIterable<Uint8Array>, log: Log): void {
  // The client knows that it is served, also while there is nothing to send yet.
  // `flushHeaders` would encode the bytes of a non-ASCII header as UTF-8 once more.
  response.write(Buffer.alloc(0));
  // What it holds (a view of the whole state, say) is not held for a client that takes nothing more.
  response.setTimeout(SILENCE_MS_MAX, () => {
    // A stream with nothing to send, such as a quiet log, stays open.
    if (response.writableLength > 0) response.destroy(new Error('the client stopped reading the response'));
  });
  pipeline(Readable.from(body, { objectMode: false }), response).catch((error: unknown) => {
    response.destroy();
    log.warn('a streamed response was interrupted', { error });
  });
}

/** Lets go of what a body holds, when there is no client any more to send it to. */
export function dropStream(body: AsyncIterable<Uint8Array>, log: Log): void {
  const iterator = body[Symbol.asyncIterator]();
  iterator.return?.().catch((error: unknown) => log.warn('failed to close a streamed response', { error }));
}

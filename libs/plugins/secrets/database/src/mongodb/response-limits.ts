import type { Socket } from 'node:net';
import type { Document } from 'mongodb';

/* Limits on responses: the client library trusts the server, which a tenant may have named. */

const MESSAGE_BYTES_MAX = 1024 * 1024;
const HEADER_BYTES = 16;
const OP_COMPRESSED = 2012;
/** MongoDB's default is 15,000. They are computed in the thread pool that storage uses too. */
const SCRAM_ITERATIONS_MAX = 100_000;

/** Destroys the socket at a message that is too large, or compressed: no compression was offered. */
export function limitMessages(socket: Socket): void {
  let header = Buffer.alloc(0);
  let bodyBytes = 0;
  socket.prependListener('data', (chunk: Buffer) => {
    for (let at = 0; at < chunk.length;) {
      const skipped = Math.min(bodyBytes, chunk.length - at);
      bodyBytes -= skipped;
      const part = chunk.subarray(at + skipped, at + skipped + HEADER_BYTES - header.length);
      at += skipped + part.length;
      header = Buffer.concat([header, part]);
      if (header.length < HEADER_BYTES) return;
      const length = header.readInt32LE(0);
      if (length < HEADER_BYTES || length > MESSAGE_BYTES_MAX || header.readInt32LE(12) === OP_COMPRESSED) {
        socket.destroy(new Error('the response is not an uncompressed MongoDB message of at most 1 MiB'));
        return;
      }
      bodyBytes = length - HEADER_BYTES;
      header = Buffer.alloc(0);
    }
  });
}

/** @throws Error for a step of a SCRAM login that asks for too much work */
export function limitIterations(response: Document): Document {
  for (const step of [response, response.speculativeAuthenticate] as ({ payload?: Buffer } | undefined)[])
    for (const [, count = ''] of (step?.payload?.toString('utf8') ?? '').matchAll(/(?:^|,)i=([^,]*)/g))
      if (Number.parseInt(count, 10) > SCRAM_ITERATIONS_MAX)
        throw new Error(`the server asks for more than ${String(SCRAM_ITERATIONS_MAX)} SCRAM iterations`);
  return response;
}

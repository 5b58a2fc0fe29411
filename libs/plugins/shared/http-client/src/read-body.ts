import type { IncomingMessage } from 'node:http';

/** @throws Error for an answer of more than `bytesMax` bytes, which is then cut off */
export async function readBody(answer: IncomingMessage, bytesMax: number): Promise<Uint8Array> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of answer as AsyncIterable<Buffer>) {
    bytes += piece.length;
    if (bytes > bytesMax) throw new Error(`the response has more than ${String(bytesMax)} bytes`);
    pieces.push(piece);
  }
  return Buffer.concat(pieces);
}

import { Readable, pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';

/** An entry holds a whole request and response. */
const LINE_BYTES_MAX = 128 * 1024 * 1024;
const NEWLINE = 0x0a;
const GZIP_MAGIC = 0x1f;

async function* decompressed(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const pieces = input[Symbol.asyncIterator]();
  const first = await pieces.next();
  if (first.done) return;
  async function* all(piece: Uint8Array): AsyncGenerator<Uint8Array> {
    yield piece;
    yield* { [Symbol.asyncIterator]: () => pieces };
  }
  // An error destroys the last stream, which throws it to its reader.
  yield* first.value[0] === GZIP_MAGIC
    ? (pipeline(Readable.from(all(first.value)), createGunzip(), () => undefined) as AsyncIterable<Uint8Array>)
    : all(first.value);
}

/**
 * The lines of a log, which may be compressed with gzip. In place of a line that is too long, or of the rest of a
 * damaged archive, there is an Error.
 */
export async function* linesOf(
  input: AsyncIterable<Uint8Array>,
  bytesMax = LINE_BYTES_MAX,
): AsyncGenerator<string | Error> {
  let pieces: Uint8Array[] = [];
  let length = 0;
  const add = (piece: Uint8Array): void => {
    length += piece.length;
    if (length <= bytesMax) pieces.push(piece);
  };
  const take = (): string | Error => {
    const line = length > bytesMax ? new Error('the line is too long') : Buffer.concat(pieces).toString('utf8');
    [pieces, length] = [[], 0];
    return line;
  };
  try {
    for await (const piece of decompressed(input)) {
      let start = 0;
      for (let end = piece.indexOf(NEWLINE); end !== -1; start = end + 1, end = piece.indexOf(NEWLINE, start)) {
        add(piece.subarray(start, end));
        yield take();
      }
      add(piece.subarray(start));
    }
    if (length > 0) yield take();
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && String(error.code).startsWith('Z_'))) throw error;
    yield new Error('the gzip data is truncated or corrupt: the rest of the log was not read');
  }
}

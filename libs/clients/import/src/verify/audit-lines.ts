import { Readable, pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { declaredEncoding } from '@coffer/kernel';

/** An entry holds a whole request and response. */
export const LINE_BYTES_MAX = 128 * 1024 * 1024;
const NEWLINE = 0x0a;
const GZIP_MAGIC = 0x1f;
/** Enough to recognize a compression or an encoding. */
const HEAD_BYTES = 4;

type Bytes = AsyncIterable<Uint8Array>;

/** @returns the first bytes of the input, and the whole input */
async function peek(input: Bytes): Promise<readonly [head: Buffer, all: Bytes]> {
  const pieces = input[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < HEAD_BYTES) {
    const next = await pieces.next();
    if (next.done) break;
    head = Buffer.concat([head, next.value]);
  }
  async function* all(): AsyncGenerator<Uint8Array> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => pieces };
  }
  return [head, all()];
}

async function* decompressed(input: Bytes): AsyncGenerator<Uint8Array> {
  const [head, all] = await peek(input);
  // An error destroys the last stream, which throws it to its reader.
  yield* head[0] === GZIP_MAGIC ? (pipeline(Readable.from(all), createGunzip(), () => undefined) as Bytes) : all;
}

/** Without a byte order mark. Windows PowerShell redirects output as UTF-16. */
async function* inUtf8(input: Bytes): AsyncGenerator<Uint8Array> {
  const [head, all] = await peek(input);
  const decoder = new TextDecoder(declaredEncoding(head));
  for await (const piece of all) yield Buffer.from(decoder.decode(piece, { stream: true }));
  yield Buffer.from(decoder.decode());
}

/**
 * The lines of a log in UTF-8 or UTF-16, which may be compressed with gzip. In place of a line that is too long, or of
 * the rest of a damaged archive, there is an Error.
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
    for await (const piece of inUtf8(decompressed(input))) {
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

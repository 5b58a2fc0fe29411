import { Readable, pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { bytesAt, isGzip } from './log-file.ts';

const BLOCK_BYTES = 256 * 1024;
/** No entry is as long, not even in JSONx with `log_raw`. */
const LINE_BYTES_MAX = 8 * 1024 * 1024;
const NEWLINE = 0x0a;

/** A line without its line end. */
export interface RawLine {
  readonly bytes: Buffer;
  /** Offset of its first byte, after decompression. */
  readonly at: number;
  readonly isTerminated: boolean;
}

function* blocksOf(file: number, size: number, start = 0): Generator<Buffer> {
  for (let at = start; at < size; at += BLOCK_BYTES) yield bytesAt(file, at, Math.min(BLOCK_BYTES, size - at));
}

/** The bytes of a file before `size`: from `start`, or all and decompressed. Iterating throws errors with a `code`. */
export function contentOf(file: number, size: number, start = 0): Iterable<Buffer> | AsyncIterable<Buffer> {
  if (!isGzip(file)) return blocksOf(file, size, start);
  const source = Readable.from(blocksOf(file, size), { objectMode: false });
  // An error destroys the last stream, which throws it to its reader.
  return pipeline(source, createGunzip({ chunkSize: BLOCK_BYTES }), () => undefined);
}

/** The lines of each block, in order. A line that is too long to be an entry loses its middle. */
export async function* forwardLines(
  blocks: Iterable<Buffer> | AsyncIterable<Buffer>,
): AsyncGenerator<readonly RawLine[]> {
  let pieces: Buffer[] = [];
  let [at, blockAt] = [0, 0];
  for await (const block of blocks) {
    const lines: RawLine[] = [];
    let start = 0;
    for (let end = block.indexOf(NEWLINE); end !== -1; end = block.indexOf(NEWLINE, start)) {
      const last = block.subarray(start, end);
      lines.push({ bytes: pieces.length === 0 ? last : Buffer.concat([...pieces, last]), at, isTerminated: true });
      pieces = [];
      start = end + 1;
      at = blockAt + start;
    }
    if (start < block.length && blockAt - at < LINE_BYTES_MAX) pieces.push(block.subarray(start));
    blockAt += block.length;
    yield lines;
  }
  if (pieces.length > 0) yield [{ bytes: Buffer.concat(pieces), at, isTerminated: false }];
}

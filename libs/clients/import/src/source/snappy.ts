import snappy from 'snappyjs';
import { SourceError } from './source-error.ts';

const CHUNK = { compressed: 0, plain: 1 } as const;
/** From this type on, readers pass over chunks that they do not know. */
const SKIPPABLE = 0x80;
const CHUNK_HEADER = 4;
const CHECKSUM = 4;
/** Of one chunk, by the format. */
const CHUNK_BYTES_MAX = 65_536;

const damaged = (): SourceError => new SourceError('unreadable', 'a Snappy-compressed entry is corrupt');

/**
 * Unpacks a stream of Snappy (https://github.com/google/snappy/blob/main/framing_format.txt). Its checksums are not
 * looked at: the encryption around it has one.
 *
 * @throws SourceError `unreadable`
 */
export function unpackSnappy(stream: Uint8Array): Uint8Array {
  const buffer = Buffer.from(stream.buffer, stream.byteOffset, stream.byteLength);
  const parts: Uint8Array[] = [];
  for (let at = 0; at < buffer.length;) {
    if (at + CHUNK_HEADER > buffer.length) throw damaged();
    const type = buffer[at];
    const start = at + CHUNK_HEADER;
    at = start + buffer.readUIntLE(at + 1, 3);
    if (type === undefined || at > buffer.length) throw damaged();
    if (type === CHUNK.compressed) parts.push(unpackBlock(buffer.subarray(start + CHECKSUM, at)));
    else if (type === CHUNK.plain) parts.push(buffer.subarray(start + CHECKSUM, at));
    else if (type < SKIPPABLE) throw damaged();
  }
  return Buffer.concat(parts);
}

function unpackBlock(block: Buffer): Uint8Array {
  try {
    return snappy.uncompress(block, CHUNK_BYTES_MAX);
  } catch {
    // The library throws a plain Error for every malformed block.
    throw damaged();
  }
}

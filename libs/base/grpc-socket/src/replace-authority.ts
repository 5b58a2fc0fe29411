import { Transform } from 'node:stream';

/** RFC 9113, sections 3.4, 4.1 and 6.2. */
const PREFACE_BYTES = 24;
const FRAME_HEADER_BYTES = 9;
const PAYLOAD_BYTES_MAX = 16_384;
const HEADERS = 0x1;
const PADDED = 0x8;
const PRIORITY = 0x20;

/** The index of `:authority` in HPACK's static table (RFC 7541). */
const AUTHORITY = 1;

/**
 * The HPACK string "x". It is never longer than what it replaces, so the server's dynamic table evicts no entry that
 * the client still has. Indexes count from the newest entry, so they stay valid.
 */
const REPLACEMENT = Buffer.from('\x01x');

/**
 * Replaces `:authority` in what an HTTP/2 client sends. The header means nothing at a Unix socket, and older grpc-go
 * clients, such as the Secrets Store CSI driver before 1.6, send the socket's path. Node rejects the slashes, and has
 * no option to accept them. It still validates everything that this stream passes on.
 */
export function replaceAuthority(): Transform {
  let prefaceBytes = PREFACE_BYTES;
  let pending = Buffer.alloc(0);
  return new Transform({
    transform(chunk: Buffer, _encoding, done): void {
      const preface = chunk.subarray(0, prefaceBytes);
      prefaceBytes -= preface.length;
      if (preface.length > 0) this.push(preface);
      pending = Buffer.concat([pending, chunk.subarray(preface.length)]);
      while (pending.length >= FRAME_HEADER_BYTES) {
        const payloadBytes = pending.readUIntBE(0, 3);
        if (payloadBytes > PAYLOAD_BYTES_MAX) return done(new Error('HTTP/2 frame exceeds the maximum size'));
        const end = FRAME_HEADER_BYTES + payloadBytes;
        if (pending.length < end) break;
        const frame = pending.subarray(0, end);
        pending = pending.subarray(end);
        this.push(frame[3] === HEADERS ? rewriteHeaders(frame) : frame);
      }
      done();
    },
  });
}

/** Pseudo-headers come first, so CONTINUATION frames are not searched. */
function rewriteHeaders(frame: Buffer): Buffer {
  const flags = frame.readUInt8(4);
  const end = frame.length - (flags & PADDED ? (frame[FRAME_HEADER_BYTES] ?? 0) : 0);
  let offset = FRAME_HEADER_BYTES + (flags & PADDED ? 1 : 0) + (flags & PRIORITY ? 5 : 0);
  const readInteger = (prefixMask: number): number => {
    let value = (frame[offset++] ?? 0) & prefixMask;
    for (let factor = 1, continues = value === prefixMask; continues; factor *= 0x80) {
      const byte = frame[offset++] ?? 0;
      value += (byte & 0x7f) * factor;
      continues = byte >= 0x80;
    }
    return value;
  };
  const skipString = (): number => {
    const length = readInteger(0x7f);
    offset += length;
    return length;
  };
  while (offset < end) {
    const first = frame.readUInt8(offset);
    // Indexed fields and table size updates have no strings.
    if (first >= 0x80) readInteger(0x7f);
    else if (first >> 5 === 1) readInteger(0x1f);
    else {
      const nameIndex = readInteger(first >= 0x40 ? 0x3f : 0x0f);
      if (nameIndex === 0) skipString();
      const start = offset;
      const length = skipString();
      if (nameIndex === AUTHORITY && length > 0 && offset <= end) {
        const rewritten = Buffer.concat([frame.subarray(0, start), REPLACEMENT, frame.subarray(offset)]);
        rewritten.writeUIntBE(rewritten.length - FRAME_HEADER_BYTES, 0, 3);
        return rewritten;
      }
    }
  }
  return frame;
}

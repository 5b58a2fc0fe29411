/** What the first file of a snapshot's archive says of it. */
export interface SnapshotHead {
  /** The last entry of the log that is in it. */
  readonly index: number;
  readonly takenMs: number;
}

/** Fields of a header (POSIX's ustar): where each begins and ends. */
const [NAME, SIZE, TIME] = [
  [0, 100],
  [124, 136],
  [136, 148],
] as const;
const HEADER_BYTES = 512;
const META = 'meta.json';
/** It is some hundred bytes long. */
const META_BYTES_MAX = 1 << 20;

const NONE = 'This file is not a snapshot.';

/** The first bytes of what was compressed; no more is read. */
async function* unpacked(file: Blob): AsyncGenerator<Uint8Array> {
  const reader = file.stream().pipeThrough(new DecompressionStream('gzip')).getReader();
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } finally {
    await reader.cancel().catch(() => undefined);
  }
}

/** @throws Error with a sentence for the person, where the file is no snapshot */
export async function readSnapshotHead(file: Blob): Promise<SnapshotHead> {
  let bytes = new Uint8Array();
  let end = HEADER_BYTES;
  try {
    for await (const piece of unpacked(file)) {
      const longer = new Uint8Array(bytes.length + piece.length);
      longer.set(bytes);
      longer.set(piece, bytes.length);
      bytes = longer;
      if (bytes.length < HEADER_BYTES) continue;
      end = HEADER_BYTES + sizeOfMeta(bytes);
      if (bytes.length >= end) break;
    }
  } catch {
    throw new Error(NONE);
  }
  if (bytes.length < end || end === HEADER_BYTES) throw new Error(NONE);
  const { Index: index } = JSON.parse(new TextDecoder().decode(bytes.subarray(HEADER_BYTES, end))) as { Index: number };
  return { index, takenMs: Number.parseInt(textIn(bytes, TIME), 8) * 1000 };
}

/** @throws RangeError where something else comes first */
function sizeOfMeta(bytes: Uint8Array): number {
  const size = Number.parseInt(textIn(bytes, SIZE), 8);
  if (textIn(bytes, NAME) !== META || !(size <= META_BYTES_MAX)) throw new RangeError(NONE);
  return size;
}

const textIn = (bytes: Uint8Array, [from, to]: readonly [number, number]): string =>
  new TextDecoder().decode(bytes.subarray(from, to)).replace(/\0.*$/s, '').trim();

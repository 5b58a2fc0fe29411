import type { FileHandle } from 'node:fs/promises';
import { maskedCrc32c } from './masked-crc32c.ts';

/** LevelDB's tables end with it (`doc/table_format.md` of LevelDB). */
const FOOTER_BYTES = 48;
const MAGIC_LOW = 0x8b80fb57;
const MAGIC_HIGH = 0xdb477524;
/** Behind each block: how it is compressed (1) and its checksum (4). */
const TRAILER_BYTES = 5;
/**
 * A block is never larger than the largest value and a little, so that a damaged length does not ask for all memory.
 */
const BLOCK_BYTES_MAX = 128 << 20;
/** Verification reads so much at a time. */
const SLICE_BYTES = 256 << 10;

interface BlockPlace {
  readonly offset: number;
  readonly size: number;
}

/** How a table is damaged: for the operator, without data. */
export class TableDamage extends Error {
  override readonly name = 'TableDamage';
}

/**
 * Verifies the checksums of a whole table of LevelDB, which checks them nowhere by itself.
 *
 * @param pause follows each slice
 * @throws TableDamage; errors of the file system as they are
 */
export async function verifyTable(file: FileHandle, pause?: () => Promise<void>): Promise<void> {
  const { metaIndex, index, limit } = await frameOf(file);
  let slice: Buffer = Buffer.alloc(0);
  let start = 0;
  const sliceBuffer = Buffer.allocUnsafe(SLICE_BYTES);
  // The meta index lists the Bloom filter: damage there hides keys from lookups, but not from scans.
  for (const list of [index, metaIndex]) {
    for (const { value } of storedEntriesOf(await verifyBlock(file, list, limit))) {
      const { offset, size } = inBounds(new Varints(value).place(), limit);
      const end = offset + size + TRAILER_BYTES;
      if (offset < start || end > start + slice.length) {
        await pause?.();
        start = offset;
        const sliceEnd = Math.max(end, Math.min(start + SLICE_BYTES, limit));
        slice = await read(file, start, sliceEnd - start, sliceBuffer);
      }
      contentsOf(slice.subarray(offset - start, end - start));
    }
  }
}

/** What a table or a write-ahead log says about a key: the newest has the highest sequence number. */
export interface Version {
  readonly key: Buffer;
  readonly sequence: bigint;
  /** Undefined where the key was deleted. */
  readonly value: Uint8Array | undefined;
}

/** Behind each key of a table: 7 bytes of sequence number, above the kind. */
const KEY_TRAILER_BYTES = 8;
const KIND_VALUE = 1n;

/**
 * Finds the newest version of a key in a table.
 *
 * @throws TableDamage; errors of the file system as they are
 */
export async function findInTable(file: FileHandle, key: string): Promise<Version | undefined> {
  const wanted = Buffer.from(key);
  const { index, limit } = await frameOf(file);
  for (const { key: last, value } of entriesOf(await verifyBlock(file, index, limit))) {
    // Each entry of the index has a key that is not before the last one of its block.
    if (Buffer.compare(userKeyOf(last), wanted) < 0) continue;
    for (const entry of entriesOf(await verifyBlock(file, new Varints(value).place(), limit))) {
      const order = Buffer.compare(userKeyOf(entry.key), wanted);
      if (order > 0) return undefined;
      if (order === 0) return versionOf(entry);
    }
  }
  return undefined;
}

/** All that can be parsed of a table, whatever its checksums say. @throws errors of the file system */
export async function readableVersions(file: FileHandle): Promise<Version[]> {
  const versions: Version[] = [];
  const unlessDamaged = (error: unknown): void => {
    if (!(error instanceof TableDamage) && (error as NodeJS.ErrnoException).code !== 'EIO') throw error;
  };
  const entriesAt = async (place: BlockPlace, limit: number): Promise<Iterable<BlockEntry>> =>
    entriesOf(await read(file, inBounds(place, limit).offset, place.size));
  try {
    const { index, limit } = await frameOf(file);
    for (const { value } of await entriesAt(index, limit)) {
      try {
        for (const entry of await entriesAt(new Varints(value).place(), limit)) versions.push(versionOf(entry));
      } catch (error) {
        unlessDamaged(error);
      }
    }
  } catch (error) {
    unlessDamaged(error);
  }
  return versions;
}

function versionOf(entry: BlockEntry): Version {
  const key = userKeyOf(entry.key);
  const trailer = entry.key.readBigUInt64LE(key.length);
  return { key, sequence: trailer >> 8n, value: (trailer & 0xffn) === KIND_VALUE ? entry.value : undefined };
}

function userKeyOf(key: Buffer): Buffer {
  if (key.length < KEY_TRAILER_BYTES) throw new TableDamage('a key in it is truncated');
  return key.subarray(0, key.length - KEY_TRAILER_BYTES);
}

interface Frame {
  readonly metaIndex: BlockPlace;
  readonly index: BlockPlace;
  /** Where blocks end, in bytes. */
  readonly limit: number;
}

async function frameOf(file: FileHandle): Promise<Frame> {
  const { size } = await file.stat();
  if (size < FOOTER_BYTES) throw new TableDamage('it is truncated');
  const footer = await read(file, size - FOOTER_BYTES, FOOTER_BYTES);
  if (footer.readUInt32LE(40) !== MAGIC_LOW || footer.readUInt32LE(44) !== MAGIC_HIGH) {
    throw new TableDamage('its footer is invalid');
  }
  const reader = new Varints(footer.subarray(0, 40));
  return { metaIndex: reader.place(), index: reader.place(), limit: size - FOOTER_BYTES };
}

async function verifyBlock(file: FileHandle, place: BlockPlace, limit: number): Promise<Buffer> {
  const { offset, size } = inBounds(place, limit);
  return contentsOf(await read(file, offset, size + TRAILER_BYTES));
}

function inBounds(place: BlockPlace, limit: number): BlockPlace {
  if (place.size <= BLOCK_BYTES_MAX && place.offset + place.size + TRAILER_BYTES <= limit) return place;
  throw new TableDamage('its index is out of bounds');
}

/** @param block with its trailer */
function contentsOf(block: Buffer): Buffer {
  const size = block.length - TRAILER_BYTES;
  if (block.readUInt32LE(size + 1) === maskedCrc32c(block.subarray(0, size + 1))) return block.subarray(0, size);
  throw new TableDamage("a block's checksum does not match");
}

interface BlockEntry {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** An entry's key is the first `sharedBytes` of the previous key, and then `keyRest`. */
interface StoredEntry {
  readonly sharedBytes: number;
  readonly keyRest: Buffer;
  readonly value: Buffer;
}

function* entriesOf(block: Buffer): Generator<BlockEntry> {
  let key: Buffer = Buffer.alloc(0);
  for (const { sharedBytes, keyRest, value } of storedEntriesOf(block)) {
    key = Buffer.concat([key.subarray(0, sharedBytes), keyRest]);
    yield { key, value };
  }
}

/** What a block lists: entries of shared, unshared and value length, then the key's rest, the value. */
function* storedEntriesOf(block: Buffer): Generator<StoredEntry> {
  if (block.length < 4) throw new TableDamage('a block is truncated');
  const restarts = block.readUInt32LE(block.length - 4);
  const end = block.length - 4 * (restarts + 1);
  if (end < 0) throw new TableDamage('a block is truncated');
  const reader = new Varints(block.subarray(0, end));
  while (!reader.atEnd) {
    const sharedBytes = reader.next();
    const keyBytes = reader.next();
    const valueBytes = reader.next();
    yield { sharedBytes, keyRest: reader.take(keyBytes), value: reader.take(valueBytes) };
  }
}

/** @param reusable is overwritten, if it is long enough */
async function read(file: FileHandle, position: number, length: number, reusable?: Buffer): Promise<Buffer> {
  const buffer = reusable && length <= reusable.length ? reusable.subarray(0, length) : Buffer.allocUnsafe(length);
  const { bytesRead } = await file.read(buffer, 0, length, position);
  if (bytesRead !== length) throw new TableDamage('it is truncated');
  return buffer;
}

/** Reads LevelDB's varints: seven bits a byte, lowest first. */
export class Varints {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get atEnd(): boolean {
    return this.#at >= this.#bytes.length;
  }

  next(): number {
    let value = 0;
    for (let scale = 1; scale <= Number.MAX_SAFE_INTEGER; scale *= 128) {
      const byte = this.#bytes[this.#at++];
      if (byte === undefined) break;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    throw new TableDamage('a length in it is corrupt');
  }

  place(): BlockPlace {
    return { offset: this.next(), size: this.next() };
  }

  take(length: number): Buffer {
    const taken = this.#bytes.subarray(this.#at, this.#at + length);
    if (taken.length !== length) throw new TableDamage('a block is corrupt');
    this.#at += length;
    return taken;
  }
}

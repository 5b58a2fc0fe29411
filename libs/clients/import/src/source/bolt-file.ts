import { open, stat } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { SourceError } from './source-error.ts';

/** Where a value is in the file, in bytes. */
export interface Extent {
  readonly at: number;
  readonly length: number;
}

interface Meta {
  readonly pageBytes: number;
  readonly root: number;
  /** The number of pages in use. */
  readonly pages: number;
  readonly transaction: bigint;
}

const MAGIC = 0xed0cdaed;
const VERSION = 2;
/** `id (8) ‖ flags (2) ‖ count (2) ‖ overflow pages (4)`. */
const PAGE_HEADER_BYTES = 16;
const ELEMENT_BYTES = 16;
/** `root page (8) ‖ sequence (8)`. With root page 0, the bucket's only page follows inline. */
const BUCKET_HEADER_BYTES = 16;
/** `magic ‖ version ‖ page size ‖ flags (4 each) ‖ root bucket (16) ‖ free list ‖ pages ‖ transaction (8 each)`. */
const META_BYTES = 56;
const PAGE = { branch: 1, leaf: 2 } as const;

/** Reads the top-level buckets of a bbolt database, such as `vault.db`. It holds one page per tree level in memory. */
export class BoltFile {
  readonly #file: FileHandle;
  readonly #name: string;
  readonly #meta: Meta;

  private constructor(file: FileHandle, name: string, meta: Meta) {
    this.#file = file;
    this.#name = name;
    this.#meta = meta;
  }

  /** @param name for messages @throws SourceError `unreadable` */
  static async open(file: FileHandle, name: string): Promise<BoltFile> {
    const first = await readMeta(file, name, 0);
    // Commits alternate between two meta pages, so a crash damages one at most.
    const second = await readMeta(file, name, first?.pageBytes ?? 4096);
    const meta = first && second ? (first.transaction > second.transaction ? first : second) : (first ?? second);
    if (!meta) throw new SourceError('unreadable', `${name} is not a Raft database of Vault, or its header is corrupt`);
    if ((await file.stat()).size < meta.pages * meta.pageBytes)
      throw new SourceError('unreadable', `${name} is truncated: copy it again from the stopped node`);
    return new BoltFile(file, name, meta);
  }

  /** The values of a bucket by key; none if it is missing. @throws SourceError `unreadable` */
  async bucket(name: string): Promise<ReadonlyMap<string, Extent>> {
    const values = new Map<string, Extent>();
    const buckets = new Map<string, Extent>();
    await this.#walkFrom(this.#meta.root, buckets, new Set());
    const extent = buckets.get(name);
    if (!extent) return values;
    const header = await this.read(extent);
    if (header.length < BUCKET_HEADER_BYTES) throw this.#corrupt();
    const root = Number(header.readBigUInt64LE());
    if (root > 0) await this.#walkFrom(root, values, new Set());
    else await this.#walk(header.subarray(BUCKET_HEADER_BYTES), extent.at + BUCKET_HEADER_BYTES, values, new Set());
    return values;
  }

  /** @throws SourceError `unreadable` */
  async read({ at, length }: Extent): Promise<Buffer> {
    if (at + length > this.#meta.pages * this.#meta.pageBytes) throw this.#corrupt();
    return (await this.#file.read(Buffer.alloc(length), 0, length, at)).buffer;
  }

  async #walkFrom(id: number, found: Map<string, Extent>, visited: Set<number>): Promise<void> {
    if (visited.has(id)) throw this.#corrupt();
    visited.add(id);
    const { pageBytes } = this.#meta;
    const at = id * pageBytes;
    const first = await this.read({ at, length: pageBytes });
    if (Number(first.readBigUInt64LE()) !== id) throw this.#corrupt();
    const overflow = first.readUInt32LE(12);
    const page = overflow === 0 ? first : await this.read({ at, length: (overflow + 1) * pageBytes });
    await this.#walk(page, at, found, visited);
  }

  async #walk(page: Buffer, at: number, found: Map<string, Extent>, visited: Set<number>): Promise<void> {
    if (page.length < PAGE_HEADER_BYTES) throw this.#corrupt();
    const kind = page.readUInt16LE(8);
    const end = PAGE_HEADER_BYTES + page.readUInt16LE(10) * ELEMENT_BYTES;
    if ((kind !== PAGE.branch && kind !== PAGE.leaf) || end > page.length) throw this.#corrupt();
    for (let element = PAGE_HEADER_BYTES; element < end; element += ELEMENT_BYTES) {
      if (kind === PAGE.branch) {
        // `key offset (4) ‖ key length (4) ‖ child page (8)`
        await this.#walkFrom(Number(page.readBigUInt64LE(element + 8)), found, visited);
        continue;
      }
      // `flags ‖ key offset ‖ key length ‖ value length`, 4 bytes each. The value follows the key.
      const keyAt = element + page.readUInt32LE(element + 4);
      const valueAt = keyAt + page.readUInt32LE(element + 8);
      const length = page.readUInt32LE(element + 12);
      if (valueAt + length > page.length) throw this.#corrupt();
      found.set(page.toString('utf8', keyAt, valueAt), { at: at + valueAt, length });
    }
  }

  #corrupt(): SourceError {
    return new SourceError('unreadable', `${this.#name} is corrupt: use another node's directory, or a snapshot`);
  }
}

/** @returns undefined unless an intact meta page is there @throws SourceError for another format version */
async function readMeta(file: FileHandle, name: string, at: number): Promise<Meta | undefined> {
  const { buffer: meta } = await file.read(Buffer.alloc(META_BYTES + 8), 0, META_BYTES + 8, at + PAGE_HEADER_BYTES);
  if (meta.readUInt32LE(0) !== MAGIC) return undefined;
  const version = meta.readUInt32LE(4);
  if (version > VERSION)
    throw new SourceError('unreadable', `${name} has the newer storage version ${String(version)}: upgrade Coffer`);
  if (fnv1a(meta.subarray(0, META_BYTES)) !== meta.readBigUInt64LE(META_BYTES)) return undefined;
  return {
    pageBytes: meta.readUInt32LE(8),
    root: Number(meta.readBigUInt64LE(16)),
    pages: Number(meta.readBigUInt64LE(40)),
    transaction: meta.readBigUInt64LE(48),
  };
}

/** The checksum of a meta page: FNV-1a, 64 bits. */
const fnv1a = (bytes: Uint8Array): bigint =>
  bytes.reduce((hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n), 0xcbf29ce484222325n);

/** Whether a file begins as a bbolt database does. A pipe is not read, since that would consume its data. */
export async function isBoltFile(path: string): Promise<boolean> {
  if (!(await stat(path)).isFile()) return false;
  const file = await open(path);
  try {
    return (await file.read(Buffer.alloc(4), 0, 4, PAGE_HEADER_BYTES)).buffer.readUInt32LE() === MAGIC;
  } finally {
    await file.close();
  }
}

import { createReadStream } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { loopShare } from '@coffer/kernel';
import { compareKeys } from '@coffer/storage';
import type { KeyRange } from '@coffer/storage';
import { FRAME_HEAD_BYTES, MAGIC, RECORDS, readRecords } from './snapshot.codec.ts';
import type { SnapshotRecord } from './snapshot.codec.ts';

/** Where a frame of records lies in the file. */
interface Page {
  readonly lastKey: string;
  readonly start: number;
  readonly length: number;
}

/** Reads single records from the file of a snapshot that `decodeSnapshot` has verified. It holds one page at a time. */
export class SnapshotLookup {
  readonly #file: string;
  #pages: Promise<readonly Page[]> | undefined;
  #last: { readonly page: Page; readonly records: readonly SnapshotRecord[] } | undefined;

  constructor(file: string) {
    this.#file = file;
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    const page = (await this.#index()).find(({ lastKey }) => compareKeys(lastKey, key) >= 0);
    const records = page ? await this.#recordsOf(page) : [];
    return records.find(([each]) => each === key)?.[1];
  }

  /** Returns all keys of a range, in order. */
  async keys({ from, to }: Pick<KeyRange, 'from' | 'to'>): Promise<string[]> {
    const found: string[] = [];
    for (const page of await this.#index()) {
      if (compareKeys(page.lastKey, from) < 0) continue;
      for (const [key] of await this.#recordsOf(page))
        if (compareKeys(key, from) >= 0 && compareKeys(key, to) < 0) found.push(key);
      if (compareKeys(page.lastKey, to) >= 0) break;
    }
    return found;
  }

  /** Most restores look nothing up, so the first lookup reads the file. */
  #index(): Promise<readonly Page[]> {
    return (this.#pages ??= Array.fromAsync(this.#findPages()));
  }

  async *#findPages(): AsyncGenerator<Page> {
    for (let start = MAGIC.length; ;) {
      const head = await this.#read(start, FRAME_HEAD_BYTES);
      if (head.length < FRAME_HEAD_BYTES) return;
      const length = head.readUInt32LE(0);
      start += FRAME_HEAD_BYTES;
      const hasRecords = head.at(-1) === RECORDS && length > 0;
      const last = hasRecords ? readRecords(await this.#read(start, length)).at(-1) : undefined;
      if (last) yield { lastKey: last[0], start, length };
      start += length;
      await loopShare();
    }
  }

  async #recordsOf(page: Page): Promise<readonly SnapshotRecord[]> {
    if (this.#last?.page === page) return this.#last.records;
    const records = readRecords(await this.#read(page.start, page.length));
    this.#last = { page, records };
    return records;
  }

  #read(start: number, length: number): Promise<Buffer> {
    return buffer(createReadStream(this.#file, { start, end: start + length - 1, highWaterMark: length }));
  }
}

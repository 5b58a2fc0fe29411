import { createReadStream } from 'node:fs';
import { open, readdir, rename, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { NO_MEMBERS, encodeSnapshot } from '@coffer/cluster';
import type { StateRecord } from '@coffer/cluster';
import { makeFolders, syncPath } from '@coffer/kernel';
import type { Clock, Random } from '@coffer/kernel';
import { PART_OF_FREE_SPACE } from '../snapshots/cluster-snapshots.ts';

const TEMPORARY = '.part';
const NO_HEADER = { clusterId: '', index: 0, term: 0, leaderTerm: 0, members: NO_MEMBERS };

/** A downloaded snapshot, encrypted as in the store. */
export interface Download {
  contents(signal: AbortSignal): AsyncIterable<Uint8Array>;
  remove(): Promise<void>;
}

/** The files of replication on one node. */
export class ReplicationFolder {
  readonly #path: string;
  readonly #means: { readonly clock: Clock; readonly random: Random };
  #cleared: Promise<void> | undefined;

  constructor(path: string, means: { readonly clock: Clock; readonly random: Random }) {
    this.#path = path;
    this.#means = means;
  }

  /** @throws errors of the file system, and of `pages` */
  async download(pages: AsyncIterable<readonly StateRecord[]>): Promise<Download> {
    const file = await this.#write(encodeSnapshot(NO_HEADER, pages));
    return {
      async *contents(signal) {
        for await (const piece of createReadStream(file, { highWaterMark: 1 << 20 }) as AsyncIterable<Buffer>) {
          signal.throwIfAborted();
          yield piece;
        }
      },
      remove: () => rm(file, { force: true }),
    };
  }

  /** Keeps a snapshot archive until an operator deletes it. @returns its path @throws as `download` */
  async keep(archive: AsyncIterable<Uint8Array>): Promise<string> {
    const time = new Date(this.#means.clock.nowMs()).toISOString().replace(/[-:.]/g, '');
    const path = join(this.#path, `before-${time}.snap`);
    await rename(await this.#write(archive), path);
    await syncPath(this.#path);
    return path;
  }

  /** To a temporary file, which is gone if that fails. */
  async #write(pieces: AsyncIterable<Uint8Array>): Promise<string> {
    await makeFolders(this.#path, 0o700);
    await (this.#cleared ??= this.#clear().catch((error: unknown) => {
      this.#cleared = undefined;
      throw error;
    }));
    const { bavail, bsize } = await statfs(this.#path);
    let roomBytes = bavail * bsize * PART_OF_FREE_SPACE;
    const path = join(this.#path, this.#means.random.uuid() + TEMPORARY);
    const file = await open(path, 'wx', 0o600);
    try {
      for await (const piece of pieces) {
        roomBytes -= piece.length;
        if (roomBytes < 0) throw new Error('the disk is too full for a snapshot: it needs three times its size');
        await file.writeFile(piece);
      }
      await file.sync();
      return path;
    } catch (error) {
      await rm(path, { force: true });
      throw error;
    } finally {
      await file.close();
    }
  }

  /** Removes what a crash left. */
  async #clear(): Promise<void> {
    for (const name of await readdir(this.#path)) if (name.endsWith(TEMPORARY)) await rm(join(this.#path, name));
  }
}

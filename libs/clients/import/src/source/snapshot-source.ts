import { createReadStream } from 'node:fs';
import { mkdtemp, open, rm } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ArchiveError, readArchive } from '@coffer/snapshot';
import type { SourceSeal } from './auto-unseal.ts';
import { readMessage, stateEntry } from './message.ts';
import { KEYRING, OldBarrier } from './old-barrier.ts';
import type { AskShare } from './old-barrier.ts';
import { SourceError } from './source-error.ts';
import type { Source } from './source.ts';
import { StateIndex } from './state-index.ts';

/** An archive that comes in, and where its state may wait. */
export interface IncomingSnapshot {
  readonly pieces: AsyncIterable<Uint8Array>;
  /** What messages call it. */
  readonly name: string;
  /** For its state; left out: the folder for temporary files. */
  readonly folder?: string;
  /** The largest state that is taken; left out: any. */
  readonly stateBytesMax?: number;
}

/**
 * A Raft snapshot of a Vault or OpenBao. Its entries wait in a temporary file, as encrypted as they were, and are
 * decrypted one at a time.
 */
export class SnapshotSource implements Source {
  readonly keys: readonly string[];
  readonly index: number;
  readonly #index: StateIndex;
  readonly #state: FileHandle;
  #barrier: OldBarrier | undefined;

  private constructor({ index, raftIndex }: Unpacked, state: FileHandle) {
    this.index = raftIndex;
    this.keys = index.keys();
    this.#index = index;
    this.#state = state;
  }

  /**
   * @param share asks for an unseal key
   * @throws SourceError, and what the file system throws for a file that cannot be read
   */
  static async open(file: string, share: AskShare, seals?: readonly SourceSeal[]): Promise<SnapshotSource> {
    const source = await SnapshotSource.receive({ pieces: createReadStream(file), name: file });
    try {
      await source.unlock(share, seals);
      return source;
    } catch (error) {
      await source.close();
      throw error;
    }
  }

  /** Takes in a whole archive, which has to be unlocked before entries are read. @throws as `open` */
  static async receive(archive: IncomingSnapshot): Promise<SnapshotSource> {
    const state = await openNameless(archive.folder ?? tmpdir());
    try {
      return new SnapshotSource(await unpackInto(state, archive), state);
    } catch (error) {
      await state.close();
      throw error;
    }
  }

  /** @throws SourceError; after `wrong-keys` others may be tried */
  async unlock(share: AskShare, seals?: readonly SourceSeal[]): Promise<void> {
    this.#barrier = await OldBarrier.open((key) => this.#stored(key), share, seals);
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    if (key === KEYRING) return this.#barrier?.keyringSettings;
    const value = await this.#stored(key);
    return value && this.#barrier?.decrypt(key, value);
  }

  async #stored(key: string): Promise<Uint8Array | undefined> {
    const place = this.#index.placeOf(key);
    if (!place) return undefined;
    const entry = Buffer.alloc(place.length);
    await this.#state.read(entry, 0, place.length, place.at);
    return readMessage(stateEntry, entry).value;
  }

  close(): Promise<void> {
    return this.#state.close();
  }
}

/** A temporary file without a name: nothing stays of it, however the program ends. */
async function openNameless(within: string): Promise<FileHandle> {
  const folder = await mkdtemp(join(within, 'coffer-import-'));
  try {
    return await open(join(folder, 'state'), 'wx+', 0o600);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

interface Unpacked {
  readonly index: StateIndex;
  readonly raftIndex: number;
}

/** @throws SourceError `unreadable` for a file that is not a complete snapshot */
async function unpackInto(
  state: FileHandle,
  { pieces: archive, name, stateBytesMax = Number.MAX_SAFE_INTEGER }: IncomingSnapshot,
): Promise<Unpacked> {
  const index = new StateIndex();
  let raftIndex = 0;
  try {
    await readArchive(archive, {
      stateBytesMax,
      state: async (pieces, { Format: format, Index }) => {
        raftIndex = Index;
        if (format !== '')
          throw new SourceError('unreadable', `${name} is a snapshot of Coffer: restore it instead of importing it`);
        for await (const piece of pieces) {
          await state.appendFile(piece);
          index.add(piece);
        }
        index.end();
      },
    });
  } catch (error) {
    if (!(error instanceof ArchiveError)) throw error;
    if (error.code === 'newer-version')
      throw new SourceError('unreadable', `${name} has a newer storage version: upgrade Coffer`, { cause: error });
    const fault = error.code === 'too-large' ? 'is too large' : 'is not a complete snapshot';
    throw new SourceError('unreadable', `${name} ${fault}: ${error.message}`, { cause: error });
  }
  return { index, raftIndex };
}

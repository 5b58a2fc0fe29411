import type { ApiClient } from '@coffer/api-client';
import { hasDotSegment } from '../source/dot-segments.ts';
import type { AskShare } from '../source/old-barrier.ts';
import { RawSource } from '../source/raw-source.ts';
import { SnapshotSource } from '../source/snapshot-source.ts';
import { SourceError } from '../source/source-error.ts';
import type { Source } from '../source/source.ts';
import { Entries } from '../translate/entries.ts';
import { readMounts } from '../translate/mount-tables.ts';
import { Moved } from '../translate/moved.ts';
import { Here } from './here.ts';
import { partsOf } from './part.ts';
import type { Part } from './part.ts';
import type { PartReport } from './report.ts';
import { spacesFrom } from './space.ts';
import type { Space } from './space.ts';
import { survey } from './survey.ts';
import { takeOver } from './take-over.ts';
import type { PartResult } from './take-over.ts';

/**
 * Where data comes from: a Raft snapshot with unseal keys, one that is open already, or a running server with
 * `sys/raw`.
 */
export type ImportSource =
  | { readonly file: string; readonly share: AskShare }
  | { readonly snapshot: SnapshotSource }
  | { readonly server: ApiClient };

function opened(from: ImportSource): Promise<Source> {
  if ('snapshot' in from) return Promise.resolve(from.snapshot);
  return 'file' in from ? SnapshotSource.open(from.file, from.share) : RawSource.open(from.server);
}

/** A source that is open, and the server that takes it over. */
export class Import {
  readonly #source: Source;
  readonly #sourceId: string;
  readonly #client: ApiClient;
  readonly #here: Here;
  readonly #spaces: readonly Space[];
  readonly #parts: readonly Part[];

  constructor(source: Source, sourceId: string, root: Space, spaces: readonly Space[], parts: readonly Part[]) {
    this.#source = source;
    this.#sourceId = sourceId;
    this.#client = root.client;
    this.#here = root.here;
    this.#spaces = spaces;
    this.#parts = parts;
  }

  /** Reads everything, and changes nothing. @throws SourceError for the first entry that cannot be read */
  survey(): AsyncIterable<PartReport> {
    return survey(this.#spaces, this.#parts, this.#here);
  }

  /**
   * Takes over all parts that did not come along as a whole before.
   *
   * @param tell gets how many things of a part were looked at so far
   * @throws as `takeOver`
   */
  async *run(tell: (part: string, count: number) => void): AsyncGenerator<PartResult & { readonly name: string }> {
    for (const part of this.#parts) {
      const { name } = part;
      if (part.refusal !== undefined || this.#here.cameAt(name) !== undefined) continue;
      const result = await takeOver(part, (count) => tell(name, count));
      if (result.failures.length === 0)
        await this.#client.send({ method: 'POST', path: `sys/import/${this.#sourceId}`, body: { part: name } });
      yield { name, ...result };
    }
  }

  close(): Promise<void> {
    return this.#source.close();
  }
}

/**
 * Opens a source for a server.
 *
 * @param client of the server that takes it over, with a root token
 * @throws SourceError; ApiError and ConnectionError of the server that takes it over; and what the file system throws
 *   for a file that cannot be read
 */
export async function openImport(from: ImportSource, client: ApiClient): Promise<Import> {
  const source = await opened(from);
  try {
    const all = new Entries(source);
    const mounts = await readMounts(all);
    // Of the mounts that each server has, the ids are its own.
    const id = mounts.find(({ type }) => type === 'system')?.uuid;
    if (id === undefined)
      throw new SourceError('unreadable', 'there is no table of mounts: this is no storage of a Vault');
    if (hasDotSegment(id)) throw new SourceError('unreadable', `the id of the system mount is no id: ${id}`);
    const root: Space = { path: '', entries: all, client, here: await Here.ask(client, id) };
    const spaces: Space[] = [];
    const parts: Part[] = [];
    const moved = new Moved();
    for await (const space of spacesFrom(all, root)) {
      spaces.push(space);
      parts.push(...(await partsOf(space, moved)));
    }
    return new Import(source, id, root, spaces, parts);
  } catch (error) {
    await source.close();
    throw error;
  }
}

import { inParallel } from '@coffer/kernel';
import { uuidOf } from '../uuid-of.ts';
import { Unreadable } from './reader.ts';
import type { Reader } from './reader.ts';

/** Finds the source's entities in Coffer, where those of child namespaces have another ID suffix. */
export class ImportedEntities {
  readonly #reader: Reader;
  /** By UUID. */
  readonly #ids = new Map<string, string>();
  readonly #paths: string[] = [];
  #listed: Promise<void> | undefined;
  #merged: Promise<void> | undefined;

  constructor(reader: Reader) {
    this.#reader = reader;
  }

  /** The same ID if it is not found: Coffer denies a request whose entity it lacks. @throws ConnectionError */
  async idOf(sourceId: string): Promise<string> {
    if (sourceId === '') return '';
    const uuid = uuidOf(sourceId);
    try {
      await (this.#listed ??= this.#list());
      if (!this.#ids.has(uuid)) await (this.#merged ??= this.#readMerges());
    } catch (error) {
      if (!(error instanceof Unreadable)) throw error;
    }
    return this.#ids.get(uuid) ?? sourceId;
  }

  async #list(): Promise<void> {
    for await (const namespace of this.#reader.namespaces())
      for (const id of await this.#reader.list(`${namespace}identity/entity/id`)) {
        this.#ids.set(uuidOf(id), id);
        this.#paths.push(`${namespace}identity/entity/id/${id}`);
      }
  }

  /** A token keeps the ID of an entity that was merged into another. */
  #readMerges(): Promise<void> {
    return inParallel(this.#paths, async (path) => {
      const ids = (await this.#reader.read(path))?.merged_entity_ids;
      if (Array.isArray(ids)) for (const id of ids.map(String)) this.#ids.set(uuidOf(id), id);
    });
  }
}

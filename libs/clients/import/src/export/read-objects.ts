/* Walks namespaces, mounts and their sources side by side. The reader limits how many requests that sends. */
import { inParallel, withoutEndSlashes } from '@coffer/kernel';
import { isData } from '../verify/objects.ts';
import type { Data } from '../verify/objects.ts';
import { UNKNOWN } from './export-reader.ts';
import type { ExportReader } from './export-reader.ts';
import { KINDS } from './kinds.ts';
import {
  CLUSTER_SOURCES,
  MOUNT_SOURCES,
  MOUNT_TABLES,
  NAMESPACES,
  NAMESPACE_SOURCES,
  PLUGIN_CATALOG,
  mountTypeOf,
} from './sources.ts';
import type { Source } from './sources.ts';

/** Where sources are read. */
interface Place {
  /** Empty, or with a slash at its end. */
  readonly namespace: string;
  /** Within the namespace, with a slash at its end: `auth/ci/`. */
  readonly mount: string;
  /** The beginning of the names of its kinds: `auth/jwt/`. */
  readonly type: string;
}

/** An object as the server returned it. */
export interface FoundObject extends Pick<Place, 'namespace' | 'mount'> {
  /** A key of `KINDS`, such as `auth/jwt/role/`. */
  readonly kind: string;
  /** As it is listed, which may be an ID. Empty for an object that is alone of its kind. */
  readonly name: string;
  /** Names it in the export: its API path, with its namespace, and with its name in place of an ID. */
  readonly path: string;
  readonly data: Data;
}

export interface FoundObjects {
  readonly objects: readonly FoundObject[];
  /** Paths, and folders with a slash at their end, where there may be further objects. */
  readonly unknown: readonly string[];
}

/** The path below which the export names the objects of a source. */
const folderOf = ({ namespace, mount, type }: Place, { path }: Source): string =>
  namespace + mount + (KINDS[type + path]?.named?.folder ?? path);

class Walk {
  readonly objects: FoundObject[] = [];
  readonly unknown: string[] = [];
  readonly #reader: ExportReader;

  constructor(reader: ExportReader) {
    this.#reader = reader;
  }

  async readNamespace(namespace: string): Promise<void> {
    const system = { namespace, mount: 'sys/', type: 'sys/' };
    await this.#readMounts(system, 'secret');
    await this.#readMounts(system, 'auth');
    await this.#readSources(system, [...NAMESPACE_SOURCES, ...(namespace === '' ? CLUSTER_SOURCES : [])]);
    const { names, isComplete } = await this.#reader.list(folderOf(system, NAMESPACES));
    if (!isComplete) this.unknown.push(namespace);
    await inParallel(names.map(withoutEndSlashes), async (child) => {
      await this.#readObject(system, NAMESPACES, child);
      await this.readNamespace(`${namespace}${child}/`);
    });
  }

  async #readMounts(system: Place, tableName: keyof typeof MOUNT_TABLES): Promise<void> {
    const { namespace } = system;
    const prefix = tableName === 'auth' ? 'auth/' : '';
    const entries = await this.#readTable(system, MOUNT_TABLES[tableName]);
    if (!entries) this.unknown.push(namespace + prefix);
    await inParallel(entries ?? [], async ({ name, data }) => {
      const type = mountTypeOf(tableName, data);
      const mount = `${prefix}${name}/`;
      const sources = MOUNT_SOURCES.get(type);
      if (sources) await this.#readSources({ namespace, mount, type: `${type}/` }, sources);
      else {
        this.#reader.fail(namespace + mount, `the export does not know the paths of the plugin "${String(data.type)}"`);
        this.unknown.push(namespace + mount);
      }
    });
  }

  #readSources(place: Place, sources: readonly Source[]): Promise<void> {
    return inParallel(sources, async (source) => {
      if (source.list === undefined) await this.#readObject(place, source, '');
      else if (source.objectsIn) await this.#readTable(place, source);
      else await this.#readList(place, source);
    });
  }

  /** @returns undefined if it could not be read */
  async #readTable(place: Place, source: Source): Promise<readonly FoundObject[] | undefined> {
    const data = await this.#readIndex(place, source);
    if (!data) return undefined;
    return Object.entries(source.objectsIn?.(data) ?? {}).flatMap(([name, entry]) =>
      isData(entry) ? [this.#add(place, source, withoutEndSlashes(name), entry)] : [],
    );
  }

  /** Reads the one response that has all names or objects of a source. @returns undefined if it could not be read */
  async #readIndex(place: Place, source: Source): Promise<Data | undefined> {
    const data = await this.#reader.read(`${place.namespace}${place.mount}${source.list ?? ''}`, { isRequired: true });
    if (data !== UNKNOWN) return data;
    this.unknown.push(folderOf(place, source));
    return undefined;
  }

  async #namesOf(place: Place, source: Source): Promise<readonly string[]> {
    if (source.namesIn) return source.namesIn((await this.#readIndex(place, source)) ?? {});
    const folder = `${place.namespace}${place.mount}${source.list ?? ''}/`;
    const { names, isComplete } = await this.#reader.list(folder, source.tree);
    if (!isComplete) this.unknown.push(folderOf(place, source));
    return names;
  }

  async #readList(place: Place, source: Source): Promise<void> {
    const names = (await this.#namesOf(place, source)).filter((name) => !source.except?.test(name));
    const readOne = async (name: string): Promise<void> => {
      await this.#readObject(place, source, name);
      const below = { ...place, mount: `${place.mount}${source.path}${name}/`, type: place.type + source.path };
      if (source.below) await this.#readSources(below, source.below);
    };
    await inParallel(names, readOne);
  }

  async #readObject(place: Place, source: Source, name: string): Promise<void> {
    const rules = KINDS[place.type + source.path] ?? {};
    const [, plugin, version] = (source === PLUGIN_CATALOG && /^(.+)@(v[^@]+)$/.exec(name)) || [];
    const path = place.namespace + place.mount + source.path + (plugin ?? name);
    const data = await this.#reader.read(path, { ...rules, ...(version && { query: { version } }) });
    // The name of an object that is listed by ID is in the response.
    if (data === UNKNOWN) this.unknown.push(folderOf(place, source) + (rules.named ? '' : name));
    else if (data) this.#add(place, source, name, data);
  }

  #add(place: Place, source: Source, name: string, data: Data): FoundObject {
    const kind = place.type + source.path;
    const ownName = data[KINDS[kind]?.named?.field ?? ''];
    const path = folderOf(place, source) + (typeof ownName === 'string' && ownName !== '' ? ownName : name);
    const object = { namespace: place.namespace, mount: place.mount, kind, name, path, data };
    this.objects.push(object);
    return object;
  }
}

/** Entities that were imported from Vault can share a name. Each of them then has its ID in its path. */
function withDistinctPaths(objects: readonly FoundObject[]): readonly FoundObject[] {
  return [...Map.groupBy(objects, ({ path }) => path).values()].flatMap((same) =>
    same.length === 1 ? same : same.map((object) => ({ ...object, path: `${object.path} (${object.name})` })),
  );
}

/**
 * Reads the objects of a namespace and of all below it, and sorts them by path.
 *
 * @param reader must have no namespace of its own
 * @throws what the reader throws
 */
export async function readObjects(reader: ExportReader, namespace: string): Promise<FoundObjects> {
  const walk = new Walk(reader);
  await walk.readNamespace(namespace);
  const objects = withDistinctPaths(walk.objects).toSorted((a, b) => (a.path < b.path ? -1 : 1));
  return { objects, unknown: walk.unknown };
}

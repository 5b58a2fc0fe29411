import { coreContext } from '@coffer/core-authorizer';
import { isBuiltInVersion } from '@coffer/core-engine-host';
import { MountView, ReadOnlyMountView } from '@coffer/core-records';
import type { PluginSource } from '@coffer/core-api';
import type { ParsingReader } from '@coffer/core-records';
import { compareVersions, isCatalogAlias, wasExternalType } from '@coffer/kernel';
import { ROOT_NAMESPACE, badRequest, collection } from '@coffer/sdk';
import type { NamespaceRef, ReadableView, RequestContext, StorageView } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { canonicalVersion } from './plugin-version.ts';

// eslint-disable-next-line tidy/engine-name -- a type of plugin in the catalog's API, not the engine
export const DATABASE_KIND = 'database';
export const PLUGIN_KINDS = ['auth', DATABASE_KIND, 'secret'] as const;
export type PluginKind = (typeof PLUGIN_KINDS)[number];

export const isPluginKind = (text: string): text is PluginKind => PLUGIN_KINDS.some((kind) => kind === text);

/** How a program is run. */
export interface Program {
  /** Relative to the plugin directory. */
  readonly command: string;
  readonly args: readonly string[];
  /** `NAME=value`. May hold secrets. */
  readonly env: readonly string[];
  /** Lower-case hex. */
  readonly sha256: string;
}

/** One registered version of a plugin. */
export interface Registration extends Program {
  /** Canonical, or empty. */
  readonly version: string;
  /** Paths of the namespaces beside the root that may use it, with those below them; `*` for all. */
  readonly allowedNamespaces: readonly string[];
}

/** A registration, and what it is registered as. */
export interface ChosenPlugin extends Registration {
  readonly kind: PluginKind;
  readonly name: string;
}

/** One record has all versions of a name and its pin, so that a pinned version cannot be deleted meanwhile. */
export interface CatalogEntry {
  /** Oldest first; the one without a version before all. */
  readonly versions: readonly Registration[];
  readonly pinned?: string | undefined;
  /** Versions that were deregistered while in use. Their mounts still start them, but nothing can select them. */
  readonly deregistered?: readonly Registration[] | undefined;
}

/** The call by which the active node has another node check a plugin. */
export const CHECK_CALL = 'plugin-check';

const PREFIX = 'core/plugins/';
export { PREFIX as CATALOG_PREFIX };
const records = collection<CatalogEntry>('catalog/');

/** The catalog within a transaction. It is the same in every namespace. */
export const catalogIn = (transaction: Transaction): StorageView => new MountView(transaction, PREFIX);

export const catalogView = (context: RequestContext): StorageView => catalogIn(coreContext(context).transaction);

export const readEntry = async (view: ReadableView, kind: PluginKind, name: string): Promise<CatalogEntry> =>
  (await records.get(view, `${kind}/${name}`)) ?? { versions: [] };

export function writeEntry(view: StorageView, kind: PluginKind, name: string, entry: CatalogEntry): void {
  const versions = entry.versions.toSorted((a, b) => compareVersions(a.version, b.version));
  const isEmpty = versions.length === 0 && !entry.deregistered?.length;
  if (isEmpty) records.delete(view, `${kind}/${name}`);
  else records.put(view, `${kind}/${name}`, { ...entry, versions });
}

/** In the place of an earlier registration of its version. */
export async function putRegistration(
  view: StorageView,
  kind: PluginKind,
  name: string,
  registration: Registration,
): Promise<void> {
  const entry = await readEntry(view, kind, name);
  const others = withoutVersion(entry, registration.version);
  writeEntry(view, kind, name, { ...others, versions: [...others.versions, registration] });
}

/** By name, sorted. */
export async function readEntries(view: ReadableView, kind: PluginKind): Promise<ReadonlyMap<string, CatalogEntry>> {
  const entries = new Map<string, CatalogEntry>();
  const readBelow = async (prefix: string): Promise<void> => {
    for (const name of await records.list(view, `${kind}/${prefix}`))
      if (name.endsWith('/')) await readBelow(prefix + name);
      else entries.set(prefix + name, await readEntry(view, kind, prefix + name));
  };
  await readBelow('');
  return entries;
}

export const findVersion = ({ versions }: CatalogEntry, version: string): Registration | undefined =>
  versions.find((each) => each.version === version);

/** Returns the versions that existing mounts may start: the registered ones, and those deregistered while in use. */
export const runnableVersions = ({ versions, deregistered = [] }: CatalogEntry): readonly Registration[] => [
  ...versions,
  ...deregistered,
];

/** Finds one of `runnableVersions`. */
export const findRunnable = (entry: CatalogEntry, version: string): Registration | undefined =>
  runnableVersions(entry).find((each) => each.version === version);

/** Returns the entry without any trace of this version. */
export function withoutVersion(entry: CatalogEntry, version: string): CatalogEntry {
  const isOther = (each: Registration): boolean => each.version !== version;
  return { ...entry, versions: entry.versions.filter(isOther), deregistered: entry.deregistered?.filter(isOther) };
}

/** The server's outbound rules do not apply to a plugin, so a namespace must be allowed to use it. */
export const isAllowedIn = ({ allowedNamespaces }: Registration, { id, path }: NamespaceRef): boolean =>
  id === ROOT_NAMESPACE.id || allowedNamespaces.some((allowed) => allowed === '*' || path.startsWith(allowed));

/** Chooses among the built-in and the registered plugins, by the newest applied state. */
export class Catalog {
  readonly #view: ReadableView;
  readonly #builtIn: PluginSource;

  constructor(store: ParsingReader, builtIn: PluginSource) {
    this.#view = new ReadOnlyMountView(store, PREFIX);
    this.#builtIn = builtIn;
  }

  /** Sorted. Database plugins come with their engine. */
  builtInNames(kind: PluginKind): readonly string[] {
    const names =
      kind === DATABASE_KIND
        ? this.#builtIn.list('secret').flatMap(({ databases = [] }) => databases)
        : this.#builtIn
            .list(kind)
            .flatMap(({ names, singleton }) =>
              singleton ? [] : names.filter((name, index) => index === 0 || isCatalogAlias(kind, name)),
            );
    return names.sort();
  }

  /**
   * In this order: the pinned version, the wanted one, the plugin without a version, the built-in one, the newest.
   * For a type of `wasExternalType`, the newest comes before the built-in one.
   *
   * @see ExternalPlugins.select
   */
  async select(kind: PluginKind, name: string, sent: string, namespace: NamespaceRef): Promise<string | undefined> {
    const entry = await readEntry(this.#view, kind, name);
    const { pinned, versions } = entry;
    const wanted = canonicalVersion(sent);
    if (kind !== DATABASE_KIND && this.#builtIn.info(kind, name)?.alwaysBuiltIn) {
      if (wanted === '' || isBuiltInVersion(wanted)) return undefined;
      throw badRequest(`cannot select non-builtin version of ${kind} plugin ${name}: register it under another name`);
    }
    if (pinned && wanted !== '' && wanted !== pinned)
      throw badRequest(
        `cannot specify plugin_version for ${kind} plugin "${name}", as it is pinned to version ${pinned}`,
      );
    if (isBuiltInVersion(wanted)) return undefined;
    if (wanted !== '') return chosen(kind, name, findVersion(entry, wanted), wanted, namespace).version;
    const hasBuiltIn = this.builtInNames(kind).includes(name);
    const usual =
      findVersion(entry, pinned ?? '') ?? (hasBuiltIn && !wasExternalType(kind, name) ? undefined : versions.at(-1));
    if (!usual || (hasBuiltIn && !isAllowedIn(usual, namespace))) return undefined;
    return chosen(kind, name, usual, usual.version, namespace).version;
  }

  /** What to run for a mount or connection with this version. @throws RequestError `bad-request` */
  async resolve(kind: PluginKind, name: string, version: string, namespace: NamespaceRef): Promise<ChosenPlugin> {
    const entry = await readEntry(this.#view, kind, name);
    const toRun = entry.pinned ?? version;
    return chosen(kind, name, findRunnable(entry, toRun), toRun, namespace);
  }
}

function chosen(
  kind: PluginKind,
  name: string,
  found: Registration | undefined,
  version: string,
  namespace: NamespaceRef,
): ChosenPlugin {
  if (!found) throw badRequest(`plugin not found in the catalog: ${name}${version && `, version=${version}`}`);
  if (!isAllowedIn(found, namespace))
    throw badRequest(
      `plugin "${name}" is not allowed in the namespace ${namespace.path}: register it with allowed_namespaces`,
    );
  return { ...found, kind, name };
}

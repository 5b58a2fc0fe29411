import type { Barrier } from '@coffer/barrier';
import {
  IMPORT_HEADS,
  IMPORT_PENDING,
  encodeJson,
  importHeadOf,
  parseFrozen,
  putImportPage,
} from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import type { MountEntry } from '@coffer/core-api';
import type { ImportHead } from '@coffer/core-records';
import { badRequest } from '@coffer/sdk';
import type { Clock, Log } from '@coffer/kernel';
import type { Transaction, Transactor } from '@coffer/storage';
import { LEFT_BEHIND, describeItem, leftBehindOf } from './import-left-behind.ts';
import type { LeftBehindRecord, LeftItem } from './import-left-behind.ts';
import { pluginProblems } from './import-plugins.ts';
import type { PluginCheckDeps, PluginProblem } from './import-plugins.ts';

/** An index of the held mounts by UUID, so that finding them loads no namespace. `MountEntry.heldFor` decides. */
const HELD = 'core/import-held/';
/** By source ID: when it was cut over, in milliseconds since 1970. */
const CUT_OVERS = 'core/import-cut-over/';

/** A held mount, as the index has it. */
export interface HeldMount {
  readonly uuid: string;
  readonly namespaceId: string;
  /** With its namespace. */
  readonly path: string;
  readonly type: string;
  readonly accessor: string;
  readonly source: string;
}

export interface ImportHoldDeps extends PluginCheckDeps {
  readonly barrier: Barrier;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly log: Log;
  readonly hasAuditDevice: (path: string) => boolean;
  readonly entryOf: (mount: HeldMount) => Promise<MountEntry | undefined>;
  /** Clears `heldFor` of a mount, and resumes its work. */
  readonly release: (mount: HeldMount) => Promise<void>;
}

/** Updates the index in the transaction that changes a mount. @param entry undefined if the mount is removed */
export function indexHold(tx: Transaction, former: MountEntry | undefined, entry: MountEntry | undefined): void {
  if (entry?.heldFor !== undefined) {
    const { uuid, namespace, type, accessor, heldFor: source } = entry;
    const path = namespace.path + prefixOf(entry);
    const held: HeldMount = { uuid, namespaceId: namespace.id, path, type, accessor, source };
    tx.put(HELD + uuid, encodeJson(held));
  } else if (former?.heldFor !== undefined) tx.delete(HELD + former.uuid);
}

async function rejectedParts(reader: Pick<Transaction, 'keys'>, source: string): Promise<readonly string[]> {
  const prefix = `${IMPORT_PENDING}${source}/`;
  return (await reader.keys({ from: prefix, to: `${prefix}\u{10ffff}` })).map((key) => key.slice(prefix.length));
}

/** @throws RequestError `bad-request` if a cut-over would lose something of the source */
function refuseIncomplete(source: string, head: ImportHead | undefined, rejected: readonly string[]): void {
  if (head?.finished === false)
    throw badRequest(
      `the last import from ${source} is running or was interrupted, or has failed, or the source changed during it, ` +
        'so changes and revocations may be missing, and none can be imported after the cut-over. ' +
        'Run the import to its end first, or use force',
    );
  if (rejected.length > 0)
    throw badRequest(
      `the last import from ${source} has rejected objects in: ${rejected.join(', ')}. A cut-over would revoke the ` +
        'leases of the tokens that were held back. Fix the causes and run the import again, or use force',
    );
}

/** @returns the path of the audit device that the item stands for, if it is one */
const auditDeviceOf = ({ what }: LeftItem): string | undefined => /^audit device (.+)$/s.exec(what)?.[1];

/**
 * @param items those that are neither resolved nor accepted; undefined if no import has recorded them
 * @throws RequestError `bad-request` if Coffer would not serve all that the source does
 */
function refuseLeftBehind(source: string, items: readonly LeftItem[] | undefined): void {
  if (items === undefined)
    throw badRequest(`it is unknown what stays behind in ${source}. Run the import again to record it, or use force`);
  if (items.length === 0) return;
  const components = [...new Set(items.map(({ component }) => component))].join(', ');
  throw badRequest(
    `objects would stay behind in ${source}, in: ${components}. Follow the remedies that "coffer operator import ` +
      `status" shows, accept each component with "coffer write sys/import-left-behind/${source} accept=COMPONENT", ` +
      'or use force',
  );
}

/** @throws RequestError `bad-request` if a plugin of the staged mounts does not start */
function refuseFailedPlugins(problems: readonly PluginProblem[]): void {
  const failures = problems.filter(({ isFailure }) => isFailure).map(({ message }) => message);
  if (failures.length > 0)
    throw badRequest(`${failures.join(' ')} Repair the plugins before the cut-over, or use force`);
}

/** The mounts that imports hold, and the cut-over that releases them. */
export class ImportHold {
  readonly #deps: ImportHoldDeps;

  constructor(deps: ImportHoldDeps) {
    this.#deps = deps;
  }

  /** Of all namespaces, sorted by path. @param source undefined for all */
  async mounts(source?: string): Promise<readonly HeldMount[]> {
    const held = await this.#below<HeldMount>(HELD);
    return [...held.values()]
      .filter((mount) => source === undefined || mount.source === source)
      .sort((a, b) => (a.path < b.path ? -1 : 1));
  }

  /** By source ID, in milliseconds since 1970. */
  cutOvers(): Promise<ReadonlyMap<string, number>> {
    return this.#below<number>(CUT_OVERS);
  }

  /** Of the sources that await a cut-over: those whose last import is running, has failed or was interrupted. */
  async unfinished(): Promise<readonly string[]> {
    const [heads, cutOvers] = [await this.#below<ImportHead>(IMPORT_HEADS), await this.cutOvers()];
    const held = new Set((await this.mounts()).map(({ source }) => source));
    const awaits = (source: string, { writer }: ImportHead): boolean =>
      !cutOvers.has(source) || (held.has(source) && writer !== '');
    return [...heads].filter(([source, head]) => !head.finished && awaits(source, head)).map(([source]) => source);
  }

  /** @param isRoot only then do the remedies show the options of audit devices */
  async leftBehind(isRoot: boolean): Promise<readonly (LeftItem & { readonly source: string })[]> {
    const hidden = 'run the command that "coffer operator import status" shows to a root token';
    return [...(await this.#below<LeftBehindRecord>(LEFT_BEHIND))].flatMap(([source, record]) =>
      this.unresolved(record).map((item) => ({
        source,
        ...item,
        ...(auditDeviceOf(item) !== undefined && !isRoot && { remedy: hidden }),
      })),
    );
  }

  /** Leaves out what the operator has accepted, and the audit devices that were enabled since. */
  unresolved({ items }: LeftBehindRecord): readonly LeftItem[] {
    return items.flatMap(({ isAccepted, ...item }) => {
      const device = auditDeviceOf(item);
      return isAccepted || (device !== undefined && this.#deps.hasAuditDevice(device)) ? [] : [item];
    });
  }

  /** The sources of which no import has recorded what stays behind. */
  async unrecorded(): Promise<readonly string[]> {
    const recorded = await this.#deps.barrier.list(LEFT_BEHIND);
    return (await this.#deps.barrier.list(IMPORT_HEADS)).filter((source) => !recorded.includes(source));
  }

  /** @param plugins each as `type/name@version@namespace` */
  async checkPlugins(plugins: readonly string[]): Promise<readonly PluginProblem[]> {
    return (await Promise.all([...new Set(plugins)].map((plugin) => pluginProblems(this.#deps, plugin)))).flat();
  }

  /** What Coffer does not serve once these mounts are cut over. @param source undefined for all */
  async warnings(source: string | undefined, held: readonly HeldMount[]): Promise<readonly string[]> {
    return this.#warnings(source, await this.#checkPluginsOf(held));
  }

  async #checkPluginsOf(held: readonly HeldMount[]): Promise<readonly PluginProblem[]> {
    const plugins: string[] = [];
    for (const mount of held) {
      const entry = await this.#deps.entryOf(mount);
      if (entry?.external) plugins.push(`${entry.table}/${entry.type}@${entry.pluginVersion}@${entry.namespace.path}`);
    }
    for (const id of new Set(held.map((mount) => mount.source))) {
      const recorded = (await leftBehindOf(this.#deps.barrier, id))?.plugins ?? [];
      plugins.push(...recorded.filter((plugin) => plugin.startsWith('database/')));
    }
    return this.checkPlugins(plugins);
  }

  async #warnings(source: string | undefined, problems: readonly PluginProblem[]): Promise<readonly string[]> {
    const unknown = (await this.unrecorded()).filter((id) => id === (source ?? id));
    const items = (await this.leftBehind(true)).filter((item) => item.source === (source ?? item.source));
    return [
      ...unknown.map(
        (id) =>
          `It is unknown what stayed behind in ${id}. ` +
          'Another import records it: try "coffer operator import -dry-run" first.',
      ),
      ...items.map((item) => `Stays behind in ${item.component}: ${describeItem(item)}`),
      ...problems.map(({ message }) => message),
    ];
  }

  /** By source ID: the parts with objects that were rejected or held back, unless the operator has accepted them. */
  async rejected(): Promise<ReadonlyMap<string, readonly string[]>> {
    const sources = (await this.#deps.barrier.list(IMPORT_PENDING)).map((folder) => folder.slice(0, -1));
    const found = new Map<string, readonly string[]>();
    for (const source of sources) found.set(source, await rejectedParts(this.#deps.barrier, source));
    return found;
  }

  async #below<T>(prefix: string): Promise<ReadonlyMap<string, T>> {
    const { barrier } = this.#deps;
    const found = new Map<string, T>();
    for (const name of await barrier.list(prefix)) {
      const value = await barrier.getParsed(prefix + name, parseFrozen);
      if (value !== undefined) found.set(name, value as T);
    }
    return found;
  }

  async count(): Promise<number> {
    return (await this.#deps.barrier.list(HELD)).length;
  }

  /**
   * Releases the mounts. If it is interrupted, the rest stay held and it can be repeated.
   *
   * @param source undefined for all sources that have held mounts
   * @param force also if the last import is unfinished or has rejected objects, objects stay behind, or a plugin fails
   * @returns the released mounts, and what `warnings` returns for them
   * @throws RequestError `bad-request`
   */
  async cutOver(
    source: string | undefined,
    force = false,
  ): Promise<{ readonly mounts: readonly HeldMount[]; readonly warnings: readonly string[] }> {
    const { transactor, clock, log, release } = this.#deps;
    const held = await this.mounts(source);
    const sources = source === undefined ? [...new Set(held.map((mount) => mount.source))] : [source];
    const problems = await this.#checkPluginsOf(held);
    // First, so that no catch-up starts once a mount is live.
    await transactor.run(async (tx) => {
      for (const id of sources) {
        const isFirst = !(await tx.get(CUT_OVERS + id));
        const head = await importHeadOf(tx, id);
        // Mounts that have followed since the last cut-over need another.
        if (!isFirst && (held.length === 0 || head?.writer === '')) continue;
        if (!force) {
          refuseIncomplete(id, head, await rejectedParts(tx, id));
          refuseFailedPlugins(problems);
          const record = await leftBehindOf(tx, id);
          // Without a log, the mounts were staged by hand, and no import could have recorded anything.
          if (record || head) refuseLeftBehind(id, record && this.unresolved(record));
        }
        // Stops any run that is under way, or has planned its changes already.
        putImportPage(tx, id, '[]', { pages: (head?.pages ?? 0) + 1, writer: '', finished: head?.finished ?? true });
        if (isFirst) tx.put(CUT_OVERS + id, encodeJson(clock.nowMs()));
      }
    });
    for (const mount of held) await release(mount);
    if (sources.length > 0) log.info('cut over from the source of an import', { sources, mounts: held.length });
    return { mounts: held, warnings: await this.#warnings(source, problems) };
  }
}

import type { ApiClient } from '@coffer/api-client';
import { mountIdOf } from '../translate/make-mount.ts';
import type { OldMount } from '../translate/mount.ts';
import { ImportError } from './import-error.ts';
import { keyOf } from './journal.ts';
import type { Journal } from './journal.ts';

type Data = Readonly<Record<string, unknown>>;
interface MountHere {
  readonly type: string;
  readonly accessor: string;
  readonly running_plugin_version: string;
  readonly options: Readonly<Record<string, string>> | null;
}
type Mounts = Readonly<Record<OldMount['table'], Readonly<Record<string, MountHere>>>>;

/** What is the same for all namespaces. */
interface Cluster {
  readonly source: string;
  readonly journal: Journal;
  readonly hasRaft: boolean;
  readonly reportsEnterprise: boolean;
  readonly catalog: Data;
  /** Parts that were imported without rejections, or accepted by the operator, with the time. */
  readonly parts: Data;
  /** For parts that were imported with rejections: the digests of the rejected steps. */
  readonly pending: Data;
  /** Sources whose last run was interrupted. */
  readonly interrupted: readonly string[];
  /** Sources that have held mounts. */
  readonly held: readonly string[];
  /** The accessors of those mounts. */
  readonly stagedAccessors: ReadonlySet<string>;
  readonly cutOvers: Readonly<Record<string, string>>;
}

/** Whether an external plugin serves a mount of this server. */
export const runsPlugin = (mount: MountHere): boolean => !mount.running_plugin_version.includes('+builtin');

const read = async (client: ApiClient, path: string): Promise<Data> =>
  (await client.send({ method: 'GET', path }))?.data ?? {};

const mountsOf = async (client: ApiClient): Promise<Mounts> =>
  ({ mounts: await read(client, 'sys/mounts'), auth: await read(client, 'sys/auth') }) as Mounts;

/** What the server has already, as far as an import has to know before it begins. */
export class Here {
  readonly #cluster: Cluster;
  readonly #namespace: string;
  readonly #mounts: Mounts;

  private constructor(cluster: Cluster, client: ApiClient, mounts: Mounts) {
    this.#cluster = cluster;
    this.#namespace = client.settings.namespace ?? '';
    this.#mounts = mounts;
    for (const [path, mount] of Object.entries(mounts.mounts)) {
      const key = keyOf({ namespace: this.#namespace, id: mountIdOf({ table: 'mounts', path }) });
      const empty = [...cluster.journal.emptyParts.values()].find((record) => keyOf(record) === key);
      if (empty && runsPlugin(mount)) cluster.journal.keepEmptyMount(empty);
    }
  }

  /**
   * @param source the id of the cluster that the data is from
   * @param journal of that source; it is brought up to date
   * @throws ApiError, ConnectionError
   */
  static async ask(client: ApiClient, source: string, journal: Journal): Promise<Here> {
    const record = await read(client, `sys/import/${source}`);
    const { parts = {}, pending = {}, pages, interrupted = [] } = record;
    if (pages === undefined) throw new ImportError('not-coffer', 'the target of an import must be a Coffer server');
    const { mounts = [], cut_overs: cutOvers = {} } = await read(client, 'sys/import-hold');
    const status = (await client.send({ method: 'GET', path: 'sys/seal-status' })) as Data | undefined;
    const staged = mounts as readonly { readonly source: string; readonly accessor: string }[];
    await journal.load(Number(pages));
    const cluster = {
      source,
      journal,
      // Coffer's file storage is Raft, too.
      hasRaft: status?.storage_type === 'raft' || status?.storage_type === 'file',
      reportsEnterprise: record.reports_enterprise === true,
      catalog: await read(client, 'sys/plugins/catalog'),
      held: staged.map((mount) => mount.source),
      stagedAccessors: new Set(staged.map((mount) => mount.accessor)),
      ...({ parts, pending, interrupted, cutOvers } as Pick<Cluster, 'parts' | 'pending' | 'interrupted' | 'cutOvers'>),
    };
    return new Here(cluster, client, await mountsOf(client));
  }

  /** The same for a namespace. @throws ApiError, ConnectionError */
  async within(client: ApiClient, exists: boolean): Promise<Here> {
    return new Here(this.#cluster, client, exists ? await mountsOf(client) : { mounts: {}, auth: {} });
  }

  get hasRaft(): boolean {
    return this.#cluster.hasRaft;
  }

  /** Whether the cluster has stored that it reports `+ent`. */
  get reportsEnterprise(): boolean {
    return this.#cluster.reportsEnterprise;
  }

  get journal(): Journal {
    return this.#cluster.journal;
  }

  get isHeld(): boolean {
    return this.#cluster.held.includes(this.#cluster.source);
  }

  isStaged({ accessor }: MountHere): boolean {
    return this.#cluster.stagedAccessors.has(accessor);
  }

  /** In RFC 3339. */
  get cutOverAt(): string | undefined {
    return this.#cluster.cutOvers[this.#cluster.source];
  }

  /** Other clusters whose migration into this one is unfinished. */
  get otherSources(): readonly string[] {
    const { source, held, interrupted, cutOvers } = this.#cluster;
    return [...held, ...interrupted.filter((id) => !(id in cutOvers))].filter((id) => id !== source);
  }

  /** A mount of Coffer's own at the same path: one that the journal does not have as imported. */
  mountAt(mount: OldMount): MountHere | undefined {
    const key = keyOf({ namespace: this.#namespace, id: mountIdOf(mount) });
    // The tuning of a built-in mount is recorded under the same ID, without a generation.
    const isImported = this.journal.owns(key) && this.journal.records.get(key)?.generation !== undefined;
    return isImported ? undefined : this.#mounts[mount.table][mount.path];
  }

  /** The mount in Coffer that has, or gets, the data of one of the source. */
  counterpartOf(mount: OldMount): MountHere | undefined {
    const found = this.#mounts[mount.table][mount.path];
    return found?.accessor === mount.accessor ? found : this.mountAt(mount);
  }

  /** Whether a part can only come after the cut-over. Releases without a log recorded theirs only by name. */
  isLate(name: string): boolean {
    if (this.cutOverAt === undefined || !this.journal.leftBehind(name)) return false;
    return this.journal.parts.has(name) || (this.cameAt({ name }) ?? this.pendingOf(name)) === undefined;
  }

  isReleased(mount: OldMount): boolean {
    return this.journal.released.has(keyOf({ namespace: this.#namespace, id: mountIdOf(mount) }));
  }

  /** Whether the server has engines of a type. */
  knows(table: OldMount['table'], type: string): boolean {
    const names = this.#cluster.catalog[table === 'auth' ? 'auth' : 'secret'];
    return (Array.isArray(names) && names.includes(type)) || this.hasPlugin(table, type);
  }

  /** Whether an external plugin of that name is registered. */
  hasPlugin(table: OldMount['table'], name: string): boolean {
    return this.#externalPlugins(table === 'auth' ? 'auth' : 'secret').includes(name);
  }

  /** Names of the external ones that are registered. */
  get databasePlugins(): readonly string[] {
    return this.#externalPlugins('database');
  }

  #externalPlugins(kind: string): readonly string[] {
    const detailed = (this.#cluster.catalog.detailed ?? []) as readonly Data[];
    return detailed.filter(({ builtin, type }) => builtin === false && type === kind).map(({ name }) => String(name));
  }

  /** The steps of a part that were rejected (`digestOf`); undefined if none was. */
  pendingOf(part: string): ReadonlySet<string> | undefined {
    const digests = this.#cluster.pending[part];
    return Array.isArray(digests) ? new Set(digests as readonly string[]) : undefined;
  }

  /** The parts that have rejected steps. */
  get pendingParts(): readonly string[] {
    return Object.keys(this.#cluster.pending);
  }

  /** Whether the operator has accepted a part since its last rejections. */
  isAccepted(part: string): boolean {
    return part in this.#cluster.parts && !(part in this.#cluster.pending);
  }

  /** When a part came along, in RFC 3339. */
  cameAt({ name, formerName = name }: { readonly name: string; readonly formerName?: string }): string | undefined {
    const time = this.#cluster.parts[name] ?? this.#cluster.parts[formerName];
    return typeof time === 'string' && !this.journal.emptyParts.has(name) ? time : undefined;
  }
}

import { countKeys } from '@coffer/core-records';
import { loopShare } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { gauge, ttlBucket } from '@coffer/metrics';
import type { Reading } from '@coffer/metrics';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { NodeServices } from '../services.ts';
import { tenantReadings } from './tenant-readings.ts';

/** The survey takes at most this share of the time, one part in so many. */
const REST_SHARE = 100;
const HOUR_MS = 3_600_000;
/** Vault's: a week of hours. */
const HOURS_MAX = 168;

/** What one survey counts. */
export interface SurveyKind {
  readonly restMsMin: number;
  count(services: NodeServices, nowMs: number): Promise<readonly Reading[]>;
}

/** Mounts, tokens, leases and entities. */
export const USAGE: SurveyKind = {
  restMsMin: 5000,
  async count(services, nowMs) {
    const { byExpiration, namespaceIds } = await dueLeases(services, nowMs);
    const namespaces = await namespacesInUse(
      services,
      new Set([...namespaceIds, ...services.identity.scimExpiry.namespaceIds]),
    );
    return [
      ...(await countLeases(services, namespaces)),
      ...byExpiration,
      ...(await countMounts(services, namespaces)),
      ...(await countTokens(services, namespaces)),
      ...(await others(services, namespaces)),
      ...(await tenantReadings(services, namespaces, SERIES_MAX)),
    ];
  },
};

/** Leases alone, from the keys of one index: unlike the other surveys, this one runs all the time. */
export const LEASES: SurveyKind = {
  restMsMin: 55_000,
  async count({ leases }) {
    let count = 0;
    for (const due = leases.dueTimes(); !(await due.next()).done; count++) await loopShare();
    return [gauge('expire.num_leases', count)];
  },
};

/** What mounts hold. It has a pace of its own: a million secrets must not make the count of leases older. */
export const HOLDINGS: SurveyKind = { restMsMin: 60_000, count: countHoldings };

/**
 * Counts things on the active node. It looks at each of them, so it does that beside
 * requests, only where somebody asks for the figures, and the more rarely the longer it takes. Who asks gets the last
 * count. A namespace that rests and has no lease, so no token either, is not looked at.
 */
export class UsageSurvey {
  readonly #kind: SurveyKind;
  readonly #services: () => NodeServices | undefined;
  readonly #clock: Clock;
  readonly #log: Log;
  #of: NodeServices | undefined;
  #counted: readonly Reading[] = [];
  #nextMs = 0;
  #isRunning = false;

  /** @param services undefined while this node does not lead */
  constructor(kind: SurveyKind, services: () => NodeServices | undefined, clock: Clock, log: Log) {
    this.#kind = kind;
    this.#services = services;
    this.#clock = clock;
    this.#log = log;
  }

  /** Those of the last count; empty on other nodes than the active one. */
  readings(): readonly Reading[] {
    const services = this.#services();
    if (services !== this.#of) {
      this.#of = services;
      this.#counted = [];
      this.#nextMs = 0;
    }
    if (!services) return [];
    if (!this.#isRunning && this.#clock.monotonicMs() >= this.#nextMs) void this.#look(services);
    return this.#counted;
  }

  /** Never rejects. */
  async #look(services: NodeServices): Promise<void> {
    this.#isRunning = true;
    const begunMs = this.#clock.monotonicMs();
    try {
      const counted = await this.#kind.count(services, this.#clock.nowMs());
      if (this.#of === services) this.#counted = counted;
    } catch (error) {
      this.#log.debug('failed to collect usage metrics', { error });
    }
    const endMs = this.#clock.monotonicMs();
    this.#nextMs = endMs + Math.max(this.#kind.restMsMin, (endMs - begunMs) * REST_SHARE);
    this.#isRunning = false;
  }
}

/** Leases by the hour in which they are due, and the namespaces that have some: one index tells both. */
async function dueLeases(
  { leases }: NodeServices,
  nowMs: number,
): Promise<{ readonly byExpiration: readonly Reading[]; readonly namespaceIds: ReadonlySet<string> }> {
  const hours = new Map<number, number>();
  const namespaceIds = new Set<string>();
  for await (const { dueMs, namespaceId, id } of leases.dueTimes()) {
    await loopShare();
    namespaceIds.add(namespaceId);
    // A renewed token expires later than the index says.
    const ofToken = id.startsWith('auth/') ? await leases.get({ id: namespaceId, path: '' }, id) : undefined;
    const endMs = Math.max(dueMs, ofToken?.expiresMs ?? 0);
    const hour = Math.round(Math.max(0, endMs - nowMs) / HOUR_MS);
    if (hour < HOURS_MAX) hours.set(hour, (hours.get(hour) ?? 0) + 1);
  }
  const byExpiration = [...hours].map(([hour, count]) =>
    gauge('expire.leases.by_expiration', count, { expiring: new Date(nowMs + hour * HOUR_MS).toISOString() }),
  );
  return { byExpiration, namespaceIds };
}

/** In the order of their paths: where there are too many series, the same ones are left out each time. */
async function namespacesInUse(
  { mounts, namespaces }: NodeServices,
  further: ReadonlySet<string>,
): Promise<readonly NamespaceRef[]> {
  const found: NamespaceRef[] = [];
  for (const id of new Set([ROOT_NAMESPACE.id, ...mounts.awake(), ...further])) {
    await loopShare();
    const namespace = await namespaces.byId(id);
    if (namespace) found.push(namespace);
  }
  return found.sort((a, b) => (a.path < b.path ? -1 : 1));
}

async function countLeases(services: NodeServices, namespaces: readonly NamespaceRef[]): Promise<readonly Reading[]> {
  const { leases, mounts } = services;
  let [all, irrevocable] = [0, 0];
  for (const namespace of namespaces) {
    all += await leases.count(namespace, 'all');
    irrevocable += await leases.count(namespace, 'irrevocable');
  }
  return [
    gauge('expire.num_leases', all),
    gauge('expire.num_irrevocable_leases', irrevocable),
    gauge('mounts.import_held', (await mounts.hold.mounts()).length),
    gauge('mounts.tasks_failing', mounts.failingTasks),
  ];
}

async function countMounts(services: NodeServices, namespaces: readonly NamespaceRef[]): Promise<readonly Reading[]> {
  const kinds = (['secret', 'auth'] as const).flatMap((table) =>
    [false, true].map((local) => ({ table, local, entries: 0, bytes: 0 })),
  );
  for (const namespace of namespaces)
    for await (const { entry, bytes } of services.mounts.stored(namespace)) {
      await loopShare();
      const kind = kinds.find(({ table, local }) => table === entry.table && local === entry.local);
      if (!kind) continue;
      kind.entries++;
      kind.bytes += bytes;
    }
  return kinds.flatMap(({ table, local, entries, bytes }) => {
    const labels = { type: table === 'secret' ? 'logical' : 'auth', local: String(local) };
    return [gauge('core.mount_table.num_entries', entries, labels), gauge('core.mount_table.size', bytes, labels)];
  });
}

async function countTokens(services: NodeServices, namespaces: readonly NamespaceRef[]): Promise<readonly Reading[]> {
  const { identity, tokens, router } = services;
  const [all, byAuth, byPolicy, byTtl] = [new Tally(), new Tally(), new Tally(), new Tally()];
  const directories: Reading[] = [];
  for (const namespace of namespaces) {
    const of = nameOf(namespace);
    const clients = await identity.scimClients(namespace);
    const ends = new Map([...clients.values()].map((client) => [client, 0]));
    for await (const { path, policies, ttlSeconds, entityId, expiresMs } of tokens.all(namespace)) {
      await loopShare();
      const client = clients.get(entityId);
      if (client !== undefined) ends.set(client, Math.max(ends.get(client) ?? 0, expiresMs));
      all.add(of, '');
      byAuth.add(of, router.mount(namespace, path)?.entry.type ?? path.split('/')[1] ?? 'token');
      byTtl.add(of, ttlBucket(ttlSeconds));
      for (const policy of policies) byPolicy.add(of, policy);
    }
    for (const [client, endMs] of ends)
      directories.push(
        gauge('identity.scim.token_expiration_time_epoch', Math.floor(endMs / 1000), { namespace: of, client }),
      );
  }
  return [
    ...directories,
    ...all.map((namespace, _, count) => gauge('token.count', count, { namespace })),
    ...byAuth.map((namespace, method, count) =>
      gauge('token.count.by_auth', count, { namespace, auth_method: method }),
    ),
    ...byPolicy.map((namespace, policy, count) => gauge('token.count.by_policy', count, { namespace, policy })),
    ...byTtl.map((namespace, ttl, count) => gauge('token.count.by_ttl', count, { namespace, creation_ttl: ttl })),
  ];
}

async function others(services: NodeServices, namespaces: readonly NamespaceRef[]): Promise<readonly Reading[]> {
  const { identity, lockout } = services;
  const entities = new Tally();
  let [allEntities, locked] = [0, 0];
  for (const namespace of namespaces) {
    const count = await identity.count(namespace);
    entities.add(nameOf(namespace), '', count);
    allEntities += count;
    for (const names of (await lockout.locked(namespace)).values()) locked += names.length;
  }
  return [
    gauge('identity.num_entities', allEntities),
    ...entities.map((namespace, _, count) => gauge('identity.entity.count', count, { namespace })),
    gauge('core.locked_users', locked),
  ];
}

/** Secrets and aliases by mount, of the namespaces whose mounts run. */
async function countHoldings(services: NodeServices): Promise<readonly Reading[]> {
  const { barrier, identity, mounts, router } = services;
  const [secrets, aliases]: [Reading[], Reading[]] = [[], []];
  for (const namespace of await namespacesInUse(services, new Set()))
    for await (const { entry } of mounts.stored(namespace)) {
      await loopShare();
      const mount = router.byAccessor(entry.accessor);
      if (!mount) continue;
      const labels = { namespace: nameOf(namespace), mount_point: mount.prefix };
      const tree = mount.type.secrets;
      if (tree && secrets.length < SERIES_MAX)
        secrets.push(gauge('secret.kv.count', await countKeys(barrier, mount.storagePrefix + tree.prefix), labels));
      if (entry.table !== 'auth' || aliases.length >= SERIES_MAX) continue;
      const count = await identity.countAliases(namespace, entry.accessor);
      if (count > 0) aliases.push(gauge('identity.entity.alias.count', count, { ...labels, auth_method: entry.type }));
    }
  return [...secrets, ...aliases];
}

/** As Vault writes it in labels. */
const nameOf = ({ path }: NamespaceRef): string => path || 'root';

/** Labels of one metric; the limit keeps a figure for each policy of thousands out of every answer. */
const SERIES_MAX = 500;
/** A token may name a policy of any length. */
const LABEL_LENGTH_MAX = 1024;

/** Counts by namespace and one more label. */
class Tally {
  readonly #counts = new Map<string, Map<string, number>>();
  #series = 0;

  add(namespace: string, label: string, count = 1): void {
    if (label.length > LABEL_LENGTH_MAX) return;
    let counts = this.#counts.get(namespace);
    if (!counts) this.#counts.set(namespace, (counts = new Map()));
    const before = counts.get(label);
    if (before === undefined && ++this.#series > SERIES_MAX) return;
    counts.set(label, (before ?? 0) + count);
  }

  map<T>(each: (namespace: string, label: string, count: number) => T): readonly T[] {
    return [...this.#counts].flatMap(([namespace, counts]) =>
      [...counts].map(([label, count]) => each(namespace, label, count)),
    );
  }
}

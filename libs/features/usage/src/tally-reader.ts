import type { LiveMount } from '@coffer/core-api';
import { isStaged } from '@coffer/core-records';
import { isWithin } from '@coffer/core-router';
import { isoTime, mapInSlices } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { UsageGroup, UsagePeriod, UsageScan, UsageSelector } from './usage-reports.ts';
import { bucketsOf } from './bucket-store.ts';
import { Coverage } from './coverage.ts';
import type { UsageDeps } from './deps.ts';
import { nodeText, silentSites, withCheckpoint } from './ledger.ts';
import type { Checkpoint } from './ledger.ts';
import { ANY_SUBJECT } from './losses.ts';
import type { Loss } from './losses.ts';
import { readManifest } from './manifest.ts';
import { mergeRuns } from './merge-runs.ts';
import type { Addition } from './pending-uses.ts';
import { RowExpander } from './row.ts';
import { storedRuns } from './tally-records.ts';
import { countWithin, partsOf } from './tally-row.ts';
import type { Facts, Tally, TallyRef } from './tally-row.ts';
import { readLedger } from './tally-store.ts';

/** The requests of one row within the period. A row of a bucket may have the same facts as another. */
export type Counted<T extends Tally> = Pick<UsageGroup, 'count' | 'lastMs'> & {
  readonly subject: string;
  readonly facts: Facts[T];
};

/** What a tally has about the subjects of a report. */
interface Found<T extends Tally> {
  readonly rows: Counted<T>[];
  readonly dropped: Loss[];
}

/** How often a report reads a tally that compactions keep replacing. */
const ATTEMPTS_MAX = 5;

type Selector<Type> = Extract<UsageSelector, { type: Type }>;

/** Reads the tallies for one report, and notes in `coverage` what they lack. All methods throw StorageError. */
export class TallyReader {
  readonly coverage: Coverage;
  readonly #deps: UsageDeps;
  readonly #unstored: readonly Addition[];

  /** @param unstored this node's own counts, which a report includes without a write */
  constructor(deps: UsageDeps, unstored: readonly Addition[], period: UsagePeriod) {
    this.#deps = deps;
    this.#unstored = unstored;
    this.coverage = new Coverage(period, deps.clock.nowMs());
  }

  /** Notes the gaps of the whole cluster. @param round the one that all other nodes should have responded to */
  async checkLedger(own: Checkpoint, round: number): Promise<void> {
    const stored = await readLedger(this.#deps.barrier);
    const ledger = stored && withCheckpoint(stored, own);
    this.coverage.follow(ledger);
    const sessions = ledger?.sessions.filter(({ id }) => id !== own.session.id) ?? [];
    for (const session of sessions.filter((each) => each.round < round)) {
      const why = `${nodeText(session)} did not respond: its requests since ${isoTime(session.storedMs)} are missing`;
      this.coverage.lacks(session.storedMs, Infinity, why);
    }
    for (const { name } of silentSites(sessions, this.#deps.sites.others()))
      this.coverage.lacks(0, Infinity, `site "${name}" may serve clients, and has not sent its tallies`);
  }

  async rows<T extends Tally>(
    namespaceId: string,
    tally: T,
    isWanted: (subject: string) => boolean,
  ): Promise<readonly Counted<T>[]> {
    const { askedStartMs, askedEndMs } = this.coverage;
    const found = await this.#segmentRows({ namespaceId, tally }, isWanted);
    for await (const { rows, dropped } of bucketsOf(this.#deps, namespaceId, tally)) {
      for (const row of rows) {
        const counts = isWanted(row.subject) && countWithin(row, askedStartMs, askedEndMs);
        if (counts) found.rows.push({ subject: row.subject, facts: row.facts, ...counts });
      }
      found.dropped.push(...dropped);
    }
    const droppedMs = found.dropped
      .filter(([subject]) => subject === ANY_SUBJECT || isWanted(subject))
      .reduce((latestMs, [, lastMs]) => Math.max(latestMs, lastMs), -Infinity);
    if (droppedMs >= askedStartMs) {
      const why = `the tally of ${tally} had no room for some requests until ${isoTime(droppedMs)}`;
      this.coverage.misses(droppedMs + 1, why);
    }
    return found.rows;
  }

  /** The active node may replace the segments while they are read. */
  async #segmentRows<T extends Tally>(ref: TallyRef<T>, isWanted: (subject: string) => boolean): Promise<Found<T>> {
    for (let attempt = 1; ; attempt++)
      try {
        return await this.#readSegments(ref, isWanted);
      } catch (error) {
        if (attempt === ATTEMPTS_MAX || !(error instanceof StorageError) || error.code !== 'conflict') throw error;
      }
  }

  async #readSegments<T extends Tally>(ref: TallyRef<T>, isWanted: (subject: string) => boolean): Promise<Found<T>> {
    const { askedStartMs, askedEndMs } = this.coverage;
    const manifest = await readManifest(this.#deps.barrier, ref);
    const unstored = this.#unstored.filter((each) => each.tally === ref.tally && each.namespaceId === ref.namespaceId);
    const runs = [...storedRuns(this.#deps, ref, manifest), ...unstored.map(({ segments }) => segments)];
    const expander = new RowExpander(ref.tally);
    const rows: Counted<T>[] = [];
    for await (const slice of mergeRuns(ref.tally, runs, 0))
      for (const row of slice) {
        const subject = expander.subjectOf(row);
        const counts = isWanted(subject) && countWithin(row, askedStartMs, askedEndMs);
        if (counts) rows.push({ subject, facts: expander.factsOf(row), ...counts });
      }
    return { rows, dropped: [manifest, ...unstored].flatMap(({ dropped }) => dropped) };
  }

  /** Notes the time before mounts of one namespace came to where they are. */
  async checkMounts(namespaceId: string, mounts: readonly LiveMount[]): Promise<void> {
    const byAccessor = new Map(mounts.map((mount) => [mount.entry.accessor, mount]));
    const { askedStartMs } = this.coverage;
    // A move after the end of the period hides its requests, too.
    const untilNow = new TallyReader(this.#deps, this.#unstored, {
      start_time: askedStartMs,
      end_time: undefined,
    });
    for (const { subject, facts, lastMs } of await untilNow.rows(namespaceId, 'roles', (one) => byAccessor.has(one))) {
      const prefix = byAccessor.get(subject)?.prefix ?? '';
      if (facts.event === 'moved') this.coverage.lacks(0, lastMs, `${prefix} was moved at ${isoTime(lastMs)}`);
    }
    for (const { entry, prefix } of mounts)
      if (isStaged(entry)) this.coverage.lacks(0, Infinity, `${prefix} is imported, and its source still serves it`);
  }

  /** @param scope only requests in this namespace and below it are shown */
  async scan(selector: UsageSelector, scope: NamespaceRef): Promise<UsageScan> {
    const all = selector.type === 'policy' ? await this.#ofPolicy(selector) : await this.#ofSecrets(selector);
    const inScope = new Set<string>();
    for (const id of new Set(all.map(({ namespace }) => namespace.id)))
      if (await this.#isInScope(id, scope)) inScope.add(id);
    const visible = all.filter(({ namespace }) => inScope.has(namespace.id));
    const groups = await mapInSlices(visible, (group) => this.#afterMerges(group));
    return {
      groups: groups.toSorted((one, other) => other.lastMs - one.lastMs),
      coverage: this.coverage.describe(),
      observed: this.coverage.observed(),
    };
  }

  async #ofPolicy({ name, namespaceId, modifiedMs }: Selector<'policy'>): Promise<readonly UsageGroup[]> {
    this.coverage.beginsAt(modifiedMs, `the policy was last changed at ${isoTime(modifiedMs)}`);
    const rows = await this.rows(namespaceId, 'grants', (subject) => partsOf(subject).includes(name));
    const groups = new Map<string, UsageGroup>();
    for (const { facts, count, lastMs } of rows) {
      const { granting, ...request } = facts;
      const mount = this.#deps.router.byAccessor(request.mountAccessor ?? '');
      if (mount && mount.entry.namespace.path + mount.prefix !== request.mountPoint)
        this.coverage.misses(lastMs + 1, `requests went to ${request.mountPoint ?? ''}, which was moved since`);
      const key = JSON.stringify(facts);
      const known = groups.get(key) ?? { count: 0, lastMs: 0 };
      const sums = { count: known.count + count, lastMs: Math.max(known.lastMs, lastMs) };
      groups.set(key, { ...request, wasGranted: granting.includes(name), ...sums });
    }
    return [...groups.values()];
  }

  async #ofSecrets({ mountAccessors, paths, byClient }: Selector<'secrets'>): Promise<readonly UsageGroup[]> {
    const all = mountAccessors.flatMap((accessor) => this.#deps.router.byAccessor(accessor) ?? []);
    const wantedPaths = paths && new Set(paths);
    const groups: UsageGroup[] = [];
    for (const [namespaceId, mounts] of Map.groupBy(all, ({ entry }) => entry.namespace.id)) {
      const entries = new Map(mounts.map(({ entry }) => [entry.accessor, entry]));
      const add = (accessor: string, group: Omit<UsageGroup, 'namespace'>): void => {
        const namespace = entries.get(accessor)?.namespace;
        if (namespace && wantedPaths?.has(group.path) !== false)
          groups.push({ ...group, namespace, mountAccessor: accessor });
      };
      const isWantedSecret = (subject: string): boolean => {
        const [accessor = ''] = partsOf(subject);
        return entries.has(accessor) && wantedPaths?.has(subject.slice(accessor.length + 1)) !== false;
      };
      await this.checkMounts(namespaceId, mounts);
      for (const { subject, facts, ...counts } of await this.rows(namespaceId, 'secrets', (one) => entries.has(one)))
        if (!byClient || facts.operation !== 'read') add(subject, { ...facts, ...counts });
      if (!byClient) continue;
      for (const { subject, facts, ...counts } of await this.rows(namespaceId, 'readers', isWantedSecret))
        add(partsOf(subject)[0] ?? '', { ...facts, operation: 'read', ...counts });
    }
    return groups;
  }

  /** A deleted namespace may have had the path of a present one: its requests are for the root namespace alone. */
  async #isInScope(id: string, scope: NamespaceRef): Promise<boolean> {
    if (scope.id === ROOT_NAMESPACE.id) return true;
    const present = await this.#deps.namespaces.byId(id);
    return present !== undefined && isWithin(present, scope);
  }

  async #afterMerges(group: UsageGroup): Promise<UsageGroup> {
    const { client } = group;
    const entity = client && (await this.#deps.identity.entity(client.entityId));
    return entity ? { ...group, client: { ...client, entityId: entity.id } } : group;
  }
}

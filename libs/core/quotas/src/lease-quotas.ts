import { loopShare } from '@coffer/kernel';
import type { Clock, Log, MaybePromise, Random } from '@coffer/kernel';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import type {
  ExpiredCounts,
  LeaseEntry,
  LeaseManager,
  LeasePlace,
  Meter,
  Mounts,
  NamespaceTree,
  NewLease,
  Router,
} from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { AppliedBatch, ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { LeaseCounts } from './lease-counts.ts';
import type { LeaseLimit } from './lease-limit.ts';
import { isForSame } from './quota-place.ts';
import type { AskedPlace, QuotaTable } from './quota-table.ts';
import type { StoredQuotas } from './stored-quotas.ts';

/**
 * Changes with each lease count quota. Whatever counts a lease reads it: it counts again where the quotas are changed
 * meanwhile.
 */
const REVISION = 'sys/quotas/lease-revision';
/** The revision for which the leases that there are have yet to be counted. */
const UNCOUNTED = 'sys/quotas/lease-uncounted';
/** After this long a node tries again to count them, in milliseconds. */
const RETRY_MS = 5000;
/** A count that had no room is looked at again so often at least. */
const BELIEVED_MS = 1000;

const parseRevision = (bytes: Uint8Array): string => parseFrozen(bytes) as string;

export interface LeaseQuotasDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly router: Router;
  readonly leases: () => Pick<LeaseManager, 'each' | 'countExpired'>;
  /** @throws why the quotas have not been read completely since the node was unsealed */
  readonly requireLoaded: () => MaybePromise<void>;
  readonly mounts: () => Pick<Mounts, 'awaken'>;
  readonly namespaces: () => Pick<NamespaceTree, 'lineage'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly meter?: Meter;
  readonly stored: StoredQuotas<LeaseLimit>;
  /** The quotas as they are, or as soon as they are read. */
  readonly table: () => MaybePromise<QuotaTable<{ readonly limit: LeaseLimit }>>;
  /** Rejects if `table` is outdated because the quotas could not be read. */
  readonly requireCurrent: () => Promise<void>;
}

/** Limits how many leases there are at a time. */
export class LeaseQuotas {
  readonly #deps: LeaseQuotasDeps;
  readonly #counts: LeaseCounts;
  /**
   * Counts that had no room, and until when that is believed, by the steady clock: engines need not make what would get
   * no lease.
   */
  readonly #full = new Map<string, number>();
  #expired: ExpiredCounts | undefined;
  #counting: Promise<void> | undefined;
  #isActive = false;
  #cancelRetry: (() => void) | undefined;

  constructor(deps: LeaseQuotasDeps) {
    this.#deps = deps;
    this.#counts = new LeaseCounts(deps.backend, deps.random);
  }

  applied(batch: AppliedBatch): void {
    const { keys, everything } = batch;
    this.#expired?.applied(batch);
    if (this.#expired && keys.includes(UNCOUNTED)) this.#expired.reset();
    if (this.#full.size === 0) return;
    if (everything || keys.includes(REVISION)) this.#full.clear();
    for (const key of keys) this.#full.delete(LeaseCounts.countIdOf(key) ?? '');
  }

  /** A former active node may have left leases uncounted. */
  activate(): void {
    this.#isActive = true;
    void this.counted();
  }

  deactivate(): void {
    this.#isActive = false;
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
  }

  // ---- leases

  /** Counts a lease that begins. @throws RequestError `lease-quota-exceeded` */
  async add(tx: Transaction, lease: NewLease): Promise<void> {
    const limit = await this.#limitOf(tx, lease);
    if (!limit || (await this.#counts.add(tx, lease, limit, lease.isRoot))) return;
    if ((await this.sum(tx, limit)) >= limit.maxLeases) this.#refuseFound(lease, limit);
    await this.#counts.add(tx, lease, limit, true);
  }

  /** For what has no lease, but may not begin where there is no room for one. @throws RequestError as `add` */
  async refuseFull(tx: Transaction, place: LeasePlace): Promise<void> {
    const limit = await this.#limitOf(tx, place);
    if (limit && (await this.#isFull(tx, limit))) this.#refuseFound(place, limit);
  }

  async #isFull(tx: Pick<Transaction, 'getParsed'>, limit: LeaseLimit): Promise<boolean> {
    return (await this.#counts.roomIn(tx, limit)) === undefined && (await this.sum(tx, limit)) >= limit.maxLeases;
  }

  /** As far as this node knows without looking. @throws RequestError as `add` */
  refuseKnownFull(place: LeasePlace): void {
    if (this.#full.size === 0) return;
    const table = this.#deps.table();
    // Where they are read just now, the lease itself will be refused.
    if (table instanceof Promise) return;
    const limit = table.find(this.#asked(place))?.limit;
    if (!limit || this.#deps.clock.monotonicMs() >= (this.#full.get(limit.countId) ?? 0)) return;
    // The quota of the namespace's creator may apply instead, which only the transaction looks up.
    const isNearer = ({ namespacePath: path, mountAccessor }: LeaseLimit): boolean =>
      mountAccessor === '' && path.length > limit.namespacePath.length && place.namespace.path.startsWith(path);
    if (!table.all().some((other) => isNearer(other.limit))) this.#refuse(place, limit);
  }

  async remove(tx: Transaction, lease: Pick<NewLease, 'namespace' | 'id'>): Promise<void> {
    const revision = await tx.getParsed(REVISION, parseRevision);
    return revision === undefined ? undefined : this.#counts.remove(tx, lease);
  }

  async isCounted(tx: Transaction, lease: Pick<NewLease, 'namespace' | 'id'>): Promise<boolean> {
    const revision = await tx.getParsed(REVISION, parseRevision);
    return revision !== undefined && (await this.#counts.countOf(tx, lease)) !== undefined;
  }

  async #limitOf(tx: Transaction, place: LeasePlace): Promise<LeaseLimit | undefined> {
    const revision = await tx.getParsed(REVISION, parseRevision);
    if (revision === undefined) return undefined;
    await this.#deps.requireLoaded();
    const table = await this.#deps.table();
    const found = await table.findWithCreators(this.#asked(place), () =>
      this.#deps.namespaces().lineage(tx, place.namespace.id),
    );
    return found?.limit;
  }

  #asked({ namespace, mountAccessor, path, role }: LeasePlace): AskedPlace {
    const prefix = this.#deps.router.byAccessor(mountAccessor)?.prefix ?? '';
    return { namespacePath: namespace.path, mountAccessor, relativePath: path.slice(prefix.length), role };
  }

  #refuseFound(place: LeasePlace, limit: LeaseLimit): never {
    this.#full.set(limit.countId, this.#deps.clock.monotonicMs() + BELIEVED_MS);
    return this.#refuse(place, limit);
  }

  #refuse({ namespace, path }: LeasePlace, { name }: LeaseLimit): never {
    this.#deps.meter?.count('quota.lease_count.violation', { name });
    const text = `request path "${namespace.path}${path}": lease count quota exceeded: "${name}" (condition: lease-quota-full)`;
    throw new RequestError('lease-quota-exceeded', text);
  }

  // ---- sys/quotas

  async *fullQuotas(): AsyncGenerator<LeaseLimit> {
    await this.#deps.requireLoaded();
    for (const { limit } of (await this.#deps.table()).all()) {
      await loopShare();
      if (await this.#isFull(this.#deps.backend, limit)) yield limit;
    }
  }

  /** Leases that a quota counts now. The stored count includes expired ones, whose revocation may be paused. */
  async sum(tx: Pick<Transaction, 'getParsed'>, limit: LeaseLimit): Promise<number> {
    this.#expired ??= this.#deps.leases().countExpired(async (lease) => {
      const countId = await this.#counts.countOf(this.#deps.backend, lease);
      return countId === undefined ? [] : [countId];
    });
    await this.#expired.refresh();
    return (await this.#counts.sum(tx, limit)) - this.#expired.of(limit.countId);
  }

  /** @throws RequestError as `StoredQuotas.write` */
  async write(tx: Transaction, wanted: Omit<LeaseLimit, 'countId'>): Promise<void> {
    const before = await this.#deps.stored.get(tx, wanted.name);
    const isMoved = !before || !isAtSamePlace(before, wanted);
    if (before && isMoved) this.#counts.drop(tx, before);
    const limit = { ...wanted, countId: isMoved ? this.#deps.random.base62(16) : before.countId };
    await this.#deps.stored.write(tx, limit);
    await this.#counts.spread(tx, limit);
    this.changed(tx, isMoved);
  }

  async delete(tx: Transaction, name: string): Promise<void> {
    if (await this.#deps.stored.delete(tx, name)) this.changed(tx, true);
  }

  /** Says that the quotas are other ones from this transaction on. */
  changed(tx: Transaction, moves: boolean): void {
    const revision = encodeJson(this.#deps.random.base62(16));
    tx.put(REVISION, revision);
    if (moves) tx.put(UNCOUNTED, revision);
  }

  drop(tx: Transaction, limit: LeaseLimit): void {
    this.#counts.drop(tx, limit);
  }

  // ---- counting what is there

  /** Resolves when each lease is counted by the quota that is for it now. After a failure, the active node retries. */
  counted(): Promise<void> {
    if (this.#counting) return this.#counting;
    this.#cancelRetry?.();
    this.#counting = this.#count().finally(() => {
      this.#counting = undefined;
    });
    this.#counting.catch((error: unknown) => {
      if (!this.#isActive) return;
      this.#deps.log.warn('failed to count leases for quotas; retrying', { error });
      this.#cancelRetry = this.#deps.clock.after(RETRY_MS, () => void this.counted());
    });
    return this.#counting;
  }

  async #count(): Promise<void> {
    const { backend, transactor, leases } = this.#deps;
    for (;;) {
      const revision = await backend.getParsed(UNCOUNTED, parseRevision);
      if (revision === undefined) return;
      await this.#deps.requireCurrent();
      await leases().each((tx, lease) => this.#countAgain(tx, lease));
      await transactor.run(async (tx) => {
        if ((await tx.getParsed(UNCOUNTED, parseRevision)) === revision) tx.delete(UNCOUNTED);
      });
    }
  }

  async #countAgain(tx: Transaction, lease: NewLease & Pick<LeaseEntry, 'isWrapping'>): Promise<void> {
    if (lease.isWrapping) return;
    const former = await this.#counts.countOf(tx, lease);
    const table = await this.#deps.table();
    // Its path is told apart from that of its mount by the mount, which may rest.
    if (table.hasMount(lease.mountAccessor)) await this.#deps.mounts().awaken(lease.namespace);
    const limit = await this.#limitOf(tx, lease);
    if (former === limit?.countId) return;
    // The role of a login is known to the quota that counted it, and to nobody else.
    const ofRole = former === undefined ? undefined : table.all().find((quota) => quota.limit.countId === former);
    if (ofRole && ofRole.limit.role !== '') return;
    await this.#counts.remove(tx, lease);
    if (limit) await this.#counts.add(tx, lease, limit, true);
  }
}

function isAtSamePlace(one: Omit<LeaseLimit, 'countId'>, other: Omit<LeaseLimit, 'countId'>): boolean {
  return (
    isForSame(one, other) &&
    one.inheritable === other.inheritable &&
    (one.mountAccessor !== '' || one.inheritable || one.coversTenantChildren === other.coversTenantChildren)
  );
}

import { encodeJson } from '@coffer/core-records';
import { isWithin } from '@coffer/core-router';
import type {
  ExternalPlugins,
  GraceLogin,
  LeaseManager,
  MountEntry,
  Mounts,
  NamespaceTree,
  PartContext,
  QuotaNamespace,
  TenantQuota,
  TenantQuotas,
  TenantResource,
} from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { limitOf, readDefaults, reject } from './limits.ts';
import { QuotaGuard } from './quota-guard.ts';
import { UsageLedger } from './usage-ledger.ts';
import { mountOwner, namespaceOwner, noUsage } from './usage.ts';

/** How long a read of the usage, and a remount, wait for a count. */
const READ_WAIT_MS = 2000;
const MOVE_WAIT_MS = 30_000;
/** What the usage tallies of all namespaces under a quota may store, as a share of its `storage_bytes`. */
const TALLY_SHARE = 0.05;

export interface TenantQuotaDeps extends Pick<PartContext, 'barrier' | 'builtIn' | 'clock' | 'log' | 'meter'> {
  readonly leases: () => LeaseManager;
  readonly mounts: () => Mounts;
  readonly namespaces: () => NamespaceTree;
  readonly externalPlugins: () => ExternalPlugins;
}

/** Of a namespace and its descendants; null while it is being counted. */
export type TenantUsage = Readonly<Record<TenantResource, number | null>>;

const UNKNOWN = { namespaces: null, mounts: null, tokens: null, storage_bytes: null } as const;

/** Limits what a namespace and its descendants store and run. */
export class TenantQuotaService implements TenantQuotas {
  readonly deps: TenantQuotaDeps;
  readonly guard: QuotaGuard;
  readonly #ledger: UsageLedger;
  readonly #unsubscribe: () => void;

  constructor(deps: TenantQuotaDeps) {
    this.deps = deps;
    this.#ledger = new UsageLedger(deps);
    this.guard = new QuotaGuard(deps, this.#ledger);
    this.#unsubscribe = deps.barrier.subscribe((batch) => {
      this.#ledger.applied(batch);
      this.guard.expiredTokens?.applied(batch);
    });
  }

  deactivate(): void {
    this.#ledger.clear();
  }

  stop(): void {
    this.#ledger.clear();
    this.#unsubscribe();
  }

  /** See `NamespaceTree.lineage`. */
  lineage({ id }: NamespaceRef): Promise<readonly QuotaNamespace[]> {
    return this.deps.namespaces().lineage(this.deps.barrier, id);
  }

  /** Starts to count the namespace's tenant, and waits a while for the result. On the active node. */
  async count(namespace: NamespaceRef, waitMs = READ_WAIT_MS): Promise<void> {
    const [tenant] = await this.lineage(namespace);
    if (tenant) await this.#ledger.open(namespaceOwner(tenant)).whenKnown(this.deps.clock, waitMs);
    await this.guard.countExpiredTokens();
  }

  /** As far as `count` has come. */
  usage(namespace: NamespaceRef): TenantUsage {
    const account = this.#ledger.get(namespace.id);
    const { current } = this.deps.externalPlugins().processCount(namespace);
    if (!account?.isKnown) return { ...UNKNOWN, plugin_processes: current };
    const { namespaces, mounts, storage_bytes } = account.usage;
    const tokens = this.guard.used(namespace, 'tokens');
    return { namespaces, mounts, tokens, storage_bytes, plugin_processes: current };
  }

  async tallyRoomBytes(namespace: NamespaceRef, ownBytes: number): Promise<number> {
    const rooms = (await this.lineage(namespace)).map((each) => {
      // While a tenant is being counted, this is too low, and no row is dropped for it.
      const allBytes = this.#ledger.get(each.id)?.usage.tally_bytes ?? 0;
      return limitOf(each, 'storage_bytes') * TALLY_SHARE - Math.max(0, allBytes - ownBytes);
    });
    return Math.max(0, Math.min(...rooms));
  }

  async initialQuota(tx: Transaction, parent: NamespaceRef): Promise<TenantQuota | undefined> {
    return (await this.lineage(parent)).some(({ quota }) => quota) ? undefined : readDefaults(tx);
  }

  forgetNamespace({ id }: NamespaceRef): void {
    this.#ledger.release(id);
  }

  admitLogin(...login: Parameters<TenantQuotas['admitLogin']>): Promise<GraceLogin | undefined> {
    return this.guard.admitLogin(...login);
  }

  /** Before a remount revokes leases. Its commit is checked again. @throws RequestError `tenant-quota-exceeded` */
  async checkMove(entry: MountEntry, to: NamespaceRef): Promise<void> {
    if (entry.namespace.id === to.id) return;
    if (entry.external) (await this.processCheck(to))();
    const entered = (await this.lineage(to)).filter((each) => each.quota && !isWithin(entry.namespace, each));
    if (entered.length === 0) return;
    const mount = this.#ledger.open(mountOwner(entry));
    await Promise.all([mount.whenKnown(this.deps.clock, MOVE_WAIT_MS), this.count(to, MOVE_WAIT_MS)]);
    if (!mount.isKnown || entered.some(({ id }) => !this.#ledger.get(id)?.isKnown))
      throw new RequestError(
        'gateway-timeout',
        `usage is still being counted for the tenant quota of "${to.path}": try again`,
      );
    const growth = { ...noUsage(), mounts: 1, storage_bytes: mount.usage.storage_bytes + encodeJson(entry).length };
    const violation = entered.map((each) => this.guard.violation(each, growth, 'limit')).find(Boolean);
    if (!violation) return;
    this.#ledger.release(entry.uuid);
    reject(this.deps.meter, violation, growth[violation.resource]);
  }

  async processCheck(of: NamespaceRef): Promise<() => void> {
    const lineage = await this.lineage(of);
    return () => {
      for (const namespace of lineage) {
        const limit = limitOf(namespace, 'plugin_processes');
        const { current, retired } = this.deps.externalPlugins().processCount(namespace);
        // A reload starts the new process before the old one ends, so each may have one predecessor.
        const used = current + Math.max(0, retired - limit);
        if (used >= limit) reject(this.deps.meter, { namespace, resource: 'plugin_processes', used, isKnown: true }, 1);
      }
    };
  }
}

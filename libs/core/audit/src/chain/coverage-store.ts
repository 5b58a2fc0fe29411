import { BarrierError } from '@coffer/barrier';
import { AUDIT_COVERAGE_RECORD } from '@coffer/core-api';
import { workForCore } from '@coffer/core-engine-host';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { AuditCoverage, AuditDeviceRecord, PartContext, UnrecordedPeriod } from '@coffer/core-api';
import { sleep } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { readCluster } from '../audit-records.ts';
import {
  bounded,
  emptyCoverage,
  servingPeriods,
  withCluster,
  withDevice,
  withNode,
  withRestore,
} from './coverage-changes.ts';
import type { ClusterView, NodeChains } from './coverage-changes.ts';

export interface CoverageStoreDeps extends Pick<PartContext, 'transactor' | 'clock' | 'sites'> {
  readonly otherNodes: Pick<PartContext['otherNodes'], 'nodeId' | 'list'>;
  /** True for database storage, where a new active node does not know its standbys at once. */
  readonly othersWrite: boolean;
}

const DISCOVERY_MS = 5000;
/** A secondary pulls at least once a second, and needs some seconds to find a new leader. */
const PULL_MS_MAX = 5000;
const PULL_CHECK_MS = 50;

/** A damaged record counts as missing: coverage then begins anew. @throws StorageError */
export async function readCoverage(reader: Pick<Transaction, 'getParsed'>): Promise<AuditCoverage | undefined> {
  try {
    return (await reader.getParsed(AUDIT_COVERAGE_RECORD, parseFrozen)) as AuditCoverage | undefined;
  } catch (error) {
    if (error instanceof BarrierError && error.code === 'corrupt') return undefined;
    throw error;
  }
}

/** Keeps the coverage record on the active node. It writes only when nodes, sites or devices change. */
export class CoverageStore {
  readonly #deps: CoverageStoreDeps;
  readonly #followedMs = new Map<string, number>();
  #activeSinceMs = Infinity;

  constructor(deps: CoverageStoreDeps) {
    this.#deps = deps;
  }

  activate(): void {
    this.#activeSinceMs = this.#deps.clock.monotonicMs();
  }

  /** In the transaction that enables a device. */
  async enable(tx: Transaction, device: AuditDeviceRecord): Promise<void> {
    const sinceMs = this.#deps.clock.nowMs();
    await this.#change(tx, (coverage) => withDevice(coverage, device, { sinceMs, reason: 'enabled' }));
  }

  /** @throws StorageError; RequestError `standby` */
  async register(node: NodeChains): Promise<void> {
    const coverage = await this.update((before) => withNode(before, node), node.nodeId);
    if (!coverage) throw new RequestError('standby');
  }

  /** @throws StorageError */
  async recordRestore(): Promise<void> {
    await this.update((coverage) => withRestore(coverage, this.#deps.clock.nowMs()));
  }

  /**
   * Brings the record up to date.
   *
   * @param callerId a node that counts as a member, listed or not
   * @returns undefined on a standby, and until an audit device is enabled
   * @throws StorageError
   */
  update(change = (same: AuditCoverage): AuditCoverage => same, callerId?: string): Promise<AuditCoverage | undefined> {
    return workForCore(() => this.#deps.transactor.run((tx) => this.#change(tx, change, callerId)));
  }

  /** The record, with a period for each secondary that does not prove now, by a pull, that it still is one. */
  async confirmed(): Promise<AuditCoverage | undefined> {
    const { clock, sites } = this.#deps;
    const begunMs = clock.monotonicMs();
    const coverage = await this.update();
    if (!coverage) return undefined;
    const hasPulled = (enrollment: string): boolean =>
      sites.others().some((site) => site.enrollment === enrollment && (site.pulledMs ?? -1) >= begunMs);
    const absent = (): AuditCoverage['otherSites'] =>
      coverage.otherSites.filter(({ enrollment, isReplaced }) => !isReplaced && !hasPulled(enrollment));
    while (absent().length > 0 && clock.monotonicMs() - begunMs < PULL_MS_MAX) await sleep(clock, PULL_CHECK_MS);
    const periods = absent().map((site): UnrecordedPeriod => {
      const fromMs = this.#followedMs.get(site.enrollment) ?? site.sinceMs;
      return { reason: 'site-disconnected', site, fromMs, toMs: clock.nowMs() };
    });
    const serving = servingPeriods(coverage.otherSites, clock.nowMs());
    return { ...coverage, unrecorded: [...coverage.unrecorded, ...periods, ...serving] };
  }

  async #change(
    tx: Transaction,
    change: (coverage: AuditCoverage) => AuditCoverage,
    callerId?: string,
  ): Promise<AuditCoverage | undefined> {
    if (tx.epoch === undefined) return undefined;
    const before = await readCoverage(tx);
    const devices = (await readCluster(tx))?.auditDevices?.devices ?? [];
    if (!before && devices.length === 0) return undefined;
    const view = this.#view(devices, callerId);
    const after = bounded(withCluster(change(before ?? emptyCoverage(view.site, view.nowMs)), view));
    if (JSON.stringify(after) !== JSON.stringify(before))
      tx.put(AUDIT_COVERAGE_RECORD, encodeJson({ ...after, updatedMs: view.nowMs }));
    return after;
  }

  #view(devices: readonly AuditDeviceRecord[], callerId: string | undefined): ClusterView {
    const { clock, sites, otherNodes, othersWrite } = this.#deps;
    const [nowMs, monotonicMs, otherSites] = [clock.nowMs(), clock.monotonicMs(), sites.others()];
    for (const { enrollment, pulledMs } of otherSites)
      if (pulledMs !== undefined) this.#followedMs.set(enrollment, Math.floor(nowMs - (monotonicMs - pulledMs)));
    const knowsMembers = !othersWrite || monotonicMs - this.#activeSinceMs >= DISCOVERY_MS;
    const members = [otherNodes, ...otherNodes.list()].map(({ nodeId }) => nodeId).concat(callerId ?? []);
    const nodeIds = knowsMembers ? members : undefined;
    return { nowMs, site: sites.own(), otherSites, followedMs: this.#followedMs, nodeIds, devices };
  }
}

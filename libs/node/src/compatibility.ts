import { RESTORED_KEY } from '@coffer/barrier';
import type { AesGcmBarrier } from '@coffer/barrier';
import { FIRST_DATA_FORMAT, encodeJson, parseFrozen } from '@coffer/core-records';
import { AssertionFailure, SerialQueue } from '@coffer/kernel';
import type { CancelTimer } from '@coffer/kernel';
import type { Backend, HaCoordinator } from '@coffer/storage';
import type { NodeParts } from './node-parts.ts';
import type { PeerFormats } from './peer-formats.ts';
import { wasSavedByLegacyRelease } from './snapshots/restoring.ts';
import { DATA_FORMAT, REPLICATION_FORMAT } from './version.ts';
import { writeRecord } from './write-record.ts';

/** Whether a node behaves as 0.3 did, and why. */
export interface CompatibilityState {
  readonly enabled: boolean;
  /** For operators: `operator upgrade check` prints it. */
  readonly reason: string;
}

export interface CompatibilityDeps extends Pick<NodeParts, 'compatibility' | 'clock' | 'log'> {
  readonly ha: Pick<HaCoordinator, 'state'>;
  readonly backend: Pick<Backend, 'get' | 'subscribe'>;
  readonly barrier: AesGcmBarrier;
  /** Differs between DR sites, and from that of a restored snapshot's cluster. */
  readonly clusterId: () => string;
  readonly dataFormat: () => Promise<number>;
  readonly peers: Pick<PeerFormats, 'refresh' | 'oldestSeen'>;
}

/** What served the data before 0.4.0. `legacy`: the first release that is called 0.3.0, or an earlier one. */
type PreviousRelease = 'legacy' | 'current' | 'unknown';

interface CompatibilityRecord {
  readonly previousRelease: PreviousRelease;
  /** The leader's setting. Another cluster that receives this data follows it, unless it has a setting of its own. */
  readonly setting?: { readonly value: string; readonly clusterId?: string } | undefined;
}

/** A new cluster without the setting has none. It is replicated, and restored with the data that it describes. */
const RECORD = 'core/cluster/compatibility';
/** Both releases that are called 0.3.0 write it, and nothing else in their data tells them apart. */
const AMBIGUOUS_FORMAT = 3;
const REFRESH_MS = 1000;

const DETECTED: Readonly<Record<PreviousRelease, CompatibilityState>> = {
  legacy: { enabled: true, reason: 'this data was last served by 0.3.0 (851e0565) or an earlier release' },
  current: { enabled: false, reason: 'compatibility is not set' },
  unknown: {
    enabled: false,
    reason: 'compatibility is not set, and it is unknown whether 0.3.0 (851e0565) or 0.3.0 (59bc3c2b) served this data',
  },
};

const WARNINGS: Readonly<Partial<Record<PreviousRelease, string>>> = {
  legacy:
    `compatibility = "0.3" is in effect: ${DETECTED.legacy.reason}. ` +
    'To turn it off, run "coffer operator upgrade check", then set compatibility = "none" on all nodes',
  unknown:
    `${DETECTED.unknown.reason}. After 851e0565, set compatibility = "0.3" on all nodes, or stored policies may ` +
    'grant more or less than before: see "coffer operator upgrade check". After 59bc3c2b, set compatibility = "none"',
};

/**
 * The only source of a node's compatibility state: the setting, or else the release that served the data before.
 * The evidence for that disappears with the upgrade, so the first upgraded leader stores the result.
 */
export class Compatibility {
  readonly #deps: CompatibilityDeps;
  readonly #configured: CompatibilityState | undefined;
  readonly #updates = new SerialQueue();
  #previous: PreviousRelease | undefined;
  #inherited: CompatibilityState | undefined;
  #lastWarning: string | undefined;
  #unsubscribe: (() => void) | undefined;
  #stopRefreshing: CancelTimer | undefined;

  constructor(deps: CompatibilityDeps) {
    const { compatibility } = deps;
    this.#deps = deps;
    this.#configured = compatibility && {
      enabled: compatibility === '0.3',
      reason: `compatibility is set to "${compatibility}"`,
    };
  }

  get state(): CompatibilityState {
    return this.#configured ?? this.#inherited ?? DETECTED[this.#previous ?? 'unknown'];
  }

  /** See `FormatKeeperDeps.assumedFormat`. */
  get assumedFormat(): number {
    const isCurrent =
      this.#previous === 'current' || (this.#previous === 'unknown' && this.#configured?.enabled === false);
    return isCurrent ? REPLICATION_FORMAT : FIRST_DATA_FORMAT;
  }

  /** False on a standby that has no evidence yet. It might authorize differently from its leader. */
  get isDecided(): boolean {
    return this.#configured !== undefined || this.#previous !== undefined;
  }

  /** Before services start on a state. Follows the members until the upgrade is complete. @throws StorageError */
  async start(): Promise<void> {
    const { dataFormat, peers, backend } = this.#deps;
    this.stop();
    this.#previous = this.#lastWarning = undefined;
    this.#unsubscribe = backend.subscribe(({ keys }) => {
      if (keys.includes(RECORD)) this.#follow();
    });
    const isUpgrading = (await dataFormat()) < DATA_FORMAT;
    if (isUpgrading) await peers.refresh();
    await this.#updates.take(() => this.#detect());
    if (isUpgrading) this.#follow();
  }

  stop(): void {
    this.#unsubscribe?.();
    this.#unsubscribe = undefined;
    this.#stopRefreshing?.();
    this.#stopRefreshing = undefined;
  }

  /** Examines the evidence; the active node also stores a new result. @throws RequestError `standby`; StorageError */
  update(): Promise<void> {
    return this.#updates.take(async () => {
      const unstored = await this.#detect();
      if (unstored === undefined || this.#deps.ha.state().role !== 'active') return;
      await writeRecord(this.#deps, RECORD, encodeJson(unstored));
    });
  }

  /** Refreshes at least once, and until the upgrade is complete. */
  #follow(): void {
    this.#stopRefreshing?.();
    this.#stopRefreshing = this.#deps.clock.every(REFRESH_MS, () => void this.#refresh());
  }

  async #refresh(): Promise<void> {
    const { dataFormat, peers, log } = this.#deps;
    const timer = this.#stopRefreshing;
    try {
      const isUpgraded = (await dataFormat()) >= DATA_FORMAT;
      if (!isUpgraded) await peers.refresh();
      if (timer !== this.#stopRefreshing) return;
      await this.update();
      if (isUpgraded) timer?.();
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      log.debug('failed to update the compatibility state; retrying', { error });
    }
  }

  /** @returns the result, if it needs to be stored */
  async #detect(): Promise<CompatibilityRecord | undefined> {
    const { barrier, backend, dataFormat, ha, compatibility, clusterId } = this.#deps;
    // The record is read last: the leader writes it before it removes the mark or raises the format.
    const fromSnapshot = wasSavedByLegacyRelease(await backend.get(RESTORED_KEY));
    const format = await dataFormat();
    const stored = (await barrier.getParsed(RECORD, parseFrozen)) as CompatibilityRecord | undefined;
    const isActive = ha.state().role === 'active';
    let previous = stored?.previousRelease ?? releaseOf(fromSnapshot) ?? releaseByFormat(format, isActive);
    if ((previous ?? 'unknown') === 'unknown' && format <= AMBIGUOUS_FORMAT)
      previous = this.#releaseOfPeers() ?? (isActive ? 'unknown' : previous);
    const inherited = stored?.setting?.clusterId === clusterId() ? undefined : stored?.setting;
    this.#previous = previous;
    this.#inherited = inherited && {
      enabled: inherited.value === '0.3',
      reason: `compatibility is set to "${inherited.value}" in the cluster that this data comes from`,
    };
    const record = stored ?? (format > AMBIGUOUS_FORMAT ? { previousRelease: 'current' as const } : undefined);
    this.#warn(isActive ? undefined : record);
    // An inherited value loses its cluster ID, so that the cluster which first set it follows it too.
    const setting = compatibility
      ? { value: compatibility, clusterId: clusterId() }
      : inherited && { value: inherited.value };
    const result = previous && { previousRelease: previous, setting };
    return JSON.stringify(result) === JSON.stringify(record) ? undefined : result;
  }

  /** @param ofLeader undefined on the leader itself */
  #warn(ofLeader: CompatibilityRecord | undefined): void {
    const isOnForLeader = ofLeader?.setting ? ofLeader.setting.value === '0.3' : ofLeader?.previousRelease === 'legacy';
    let warning = this.#configured || this.#inherited ? undefined : this.#previous && WARNINGS[this.#previous];
    if (!this.#configured && this.#inherited?.enabled === (this.#previous !== 'legacy'))
      warning = `${this.#inherited.reason}, and this node follows that: set it on all nodes to confirm or change it`;
    if (ofLeader && isOnForLeader !== this.state.enabled)
      warning =
        `compatibility with 0.3 is ${isOnForLeader ? 'enabled' : 'disabled'} on the active node, but not on this one, so ` +
        'they may authorize requests differently: use the same setting on all nodes';
    if (warning && warning !== this.#lastWarning) this.#deps.log.warn(warning);
    this.#lastWarning = warning;
  }

  #releaseOfPeers(): PreviousRelease | undefined {
    const { oldestSeen } = this.#deps.peers;
    return oldestSeen > REPLICATION_FORMAT ? undefined : releaseOf(oldestSeen < REPLICATION_FORMAT);
  }
}

function releaseOf(isLegacy: boolean | undefined): PreviousRelease | undefined {
  if (isLegacy === undefined) return undefined;
  return isLegacy ? 'legacy' : 'current';
}

function releaseByFormat(format: number, isActive: boolean): PreviousRelease | undefined {
  if (format > AMBIGUOUS_FORMAT) return 'current';
  // A standby may see an old format only because it has not caught up.
  return format < AMBIGUOUS_FORMAT && isActive ? 'legacy' : undefined;
}

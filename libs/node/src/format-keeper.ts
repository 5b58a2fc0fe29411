import type { AesGcmBarrier } from '@coffer/barrier';
import { DATA_FORMAT_RECORD, FIRST_DATA_FORMAT, encodeDataFormat, readDataFormat } from '@coffer/core-records';
import { SerialQueue, sleep } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { HaCoordinator } from '@coffer/storage';
import type { ClusterPart } from './cluster/cluster-part.ts';
import type { PeerFormats } from './peer-formats.ts';
import { DATA_FORMAT, REPLICATION_FORMAT } from './version.ts';
import { writeRecord } from './write-record.ts';

export interface FormatKeeperDeps {
  readonly ha: Pick<HaCoordinator, 'state'>;
  readonly cluster?: Pick<ClusterPart, 'standbys'>;
  readonly barrier: AesGcmBarrier;
  readonly clock: Clock;
  readonly log: Log;
  readonly peers: Pick<PeerFormats, 'members' | 'refresh'>;
  /** True for database storage, which has no list of members. */
  readonly othersWrite?: boolean;
  /** The format of a member that cannot be asked: that of the release which the cluster is known to have run. */
  readonly assumedFormat: () => number;
  /** Stores what can be concluded only from the former format. */
  readonly beforeRaise: () => Promise<void>;
  /** Replication secondaries that may not read a format. */
  readonly olderSites?: (format: number) => readonly string[];
  /** A replication secondary has its primary's format, and cannot raise it. */
  readonly isSecondary?: () => boolean;
}

const LOOK_EVERY_MS = 1000;
/**
 * Looks in a row that have to find no older node. A database has no list of members: its standbys need time to tell a
 * new active node of themselves. Seconds would not do: a node that stood still has heard nobody meanwhile.
 */
const CLEAR_LOOKS_MIN = 30;
/** A word of a member counts for so long: another program may have joined under its name since. */
const WORD_MS_MAX = 10_000;
/** With database storage, how long a new leader needs to learn of its standbys. */
const DISCOVERY_MS = 2500;
/** How long an admitted node may take to appear among the members. */
const JOIN_MS_MAX = 30_000;

/**
 * Keeps data of this program's format from nodes that cannot read it. The active node raises the cluster's format when
 * all nodes read it, and lets no older one in afterwards.
 */
export class FormatKeeper {
  readonly #deps: FormatKeeperDeps;
  #stopLooking: CancelTimer | undefined;
  #clearLooks = 0;
  #raising = false;
  /** A write that has failed may still take effect, until the lead moves. */
  #attempted = FIRST_DATA_FORMAT;
  #lastRead = FIRST_DATA_FORMAT;
  #activeSinceMs = -Infinity;
  /** When a node of each format was last admitted, by the monotonic clock. */
  readonly #admittedMs = new Map<number, number>();
  readonly #raises = new SerialQueue();
  /** The nodes that the log named last. */
  #awaited = '';

  constructor(deps: FormatKeeperDeps) {
    this.#deps = deps;
  }

  /** The cluster's format. @throws BarrierError `sealed` */
  async current(): Promise<number> {
    return (this.#lastRead = await readDataFormat(this.#deps.barrier));
  }

  /** The last result of `current`. Exact on the active node; elsewhere the format may have risen since. */
  get lastRead(): number {
    return this.#lastRead;
  }

  get isUpgrading(): boolean {
    return this.#lastRead < DATA_FORMAT;
  }

  /** The newest format that all members of this site are known to support. */
  get supported(): number {
    return Math.max(this.#lastRead, Math.min(DATA_FORMAT, ...this.#members().values()));
  }

  isSupported(format: number): boolean {
    return format <= this.supported;
  }

  /** For a new cluster. @throws RequestError `standby`; StorageError */
  initialize(): Promise<void> {
    return writeRecord(this.#deps, DATA_FORMAT_RECORD, encodeDataFormat(DATA_FORMAT));
  }

  /** The node is active. */
  async start(): Promise<void> {
    this.stop();
    this.#activeSinceMs = this.#deps.clock.monotonicMs();
    if ((await this.current()) >= DATA_FORMAT) return;
    this.#stopLooking = this.#deps.clock.every(LOOK_EVERY_MS, () => void this.#look());
  }

  stop(): void {
    this.#stopLooking?.();
    this.#stopLooking = undefined;
    this.#clearLooks = 0;
    this.#attempted = FIRST_DATA_FORMAT;
    this.#awaited = '';
  }

  /** Before a node becomes a member. @param format the newest that it reads @throws RequestError `bad-request` */
  async admit(format = FIRST_DATA_FORMAT): Promise<void> {
    // First, since it is in no list yet.
    if (format < DATA_FORMAT) this.#clearLooks = 0;
    const needed = Math.max(await this.current(), this.#attempted);
    if (format >= needed) {
      this.#admittedMs.set(format, this.#deps.clock.monotonicMs());
      return;
    }
    throw badRequest(
      `the cluster uses data format ${String(needed)}, but the joining node supports only formats up to ${String(format)}: upgrade it`,
    );
  }

  /**
   * Before something of a format is stored or restored. The active node raises the cluster to that format, so that no
   * older node joins afterwards.
   *
   * @param feature names it in the error
   * @throws RequestError `bad-request` unless all members and replication secondaries support it; StorageError
   */
  async require(feature: string, format: number): Promise<void> {
    if (format <= (await this.current())) return;
    const { ha, peers, clock, othersWrite, assumedFormat } = this.#deps;
    const discoveryMs = othersWrite ? this.#activeSinceMs + DISCOVERY_MS - clock.monotonicMs() : 0;
    if (discoveryMs > 0 && format > assumedFormat()) await sleep(clock, discoveryMs);
    if (this.#lacking(format).length > 0) await peers.refresh();
    const lacking = this.#lacking(format);
    if (lacking.length > 0)
      throw badRequest(
        `some nodes are down or may not support ${feature}, which requires data format ${String(format)}: ` +
          `start, upgrade or remove ${lacking.join(', ')}`,
      );
    if (ha.state().role === 'active' && !this.#deps.isSecondary?.()) await this.#raiseTo(format);
  }

  /** The members and sites that are not known to support a format. */
  #lacking(format: number): readonly string[] {
    const nodes = [...this.#members()].filter(([, own]) => own < format).map(([name]) => name);
    return [...nodes, ...(this.#deps.olderSites?.(format) ?? [])];
  }

  #members(): ReadonlyMap<string, number> {
    const { peers, cluster, clock, assumedFormat, othersWrite } = this.#deps;
    const standbys = new Map(cluster?.standbys().map((standby) => [standby.peer.nodeId, standby]));
    const members = new Map<string, number>();
    for (const [nodeId, reported] of peers.members()) {
      const { peer, echo } = standbys.get(nodeId) ?? {};
      const heartbeat = echo && (echo.format ?? FIRST_DATA_FORMAT);
      // With database storage, the heartbeats of both releases called 0.3.0 say 3, and node IDs are not shown.
      const isAmbiguous = othersWrite && heartbeat === REPLICATION_FORMAT - 1;
      const name = othersWrite && peer ? `${nodeId} (${peer.apiAddress})` : nodeId;
      // A heartbeat may be from before the member's upgrade, but only it tells the releases before format 3 apart.
      const isExact = reported !== undefined && reported >= REPLICATION_FORMAT;
      members.set(name, (isExact || isAmbiguous ? reported : (heartbeat ?? reported)) ?? assumedFormat());
    }
    for (const [format, atMs] of this.#admittedMs)
      if (clock.monotonicMs() - atMs < JOIN_MS_MAX && ![...members.values()].includes(format))
        members.set(`the node of format ${String(format)} that is joining`, format);
    return members;
  }

  #raiseTo(format: number): Promise<void> {
    this.#attempted = Math.max(this.#attempted, format);
    return this.#raises.take(async () => {
      if ((await this.current()) < format) {
        await this.#deps.beforeRaise();
        await writeRecord(this.#deps, DATA_FORMAT_RECORD, encodeDataFormat(format));
        this.#deps.log.info('all nodes support the new data format; it is now in use', { format });
      }
      if ((await this.current()) >= DATA_FORMAT) this.#stopLooking?.();
    });
  }

  /** A member that has told nothing lately may be of any age. */
  #olderThan(format: number): readonly string[] {
    const { cluster, clock } = this.#deps;
    const sinceMs = clock.nowMs() - WORD_MS_MAX;
    return (cluster?.standbys() ?? [])
      .filter(({ echo }) => !echo || echo.atMs < sinceMs || (echo.format ?? FIRST_DATA_FORMAT) < format)
      .map(({ peer }) => peer.nodeId);
  }

  async #look(): Promise<void> {
    const { ha, log } = this.#deps;
    // Only the active node hears the others.
    if (ha.state().role !== 'active') {
      this.#clearLooks = 0;
      return;
    }
    const nodes = [...this.#olderThan(DATA_FORMAT), ...(this.#deps.olderSites?.(DATA_FORMAT) ?? [])].join(', ');
    if (nodes !== '' && nodes !== this.#awaited)
      log.info('the data format upgrade is waiting for these nodes to be upgraded', { nodes });
    this.#awaited = nodes;
    this.#clearLooks = nodes === '' ? this.#clearLooks + 1 : 0;
    if (this.#clearLooks < CLEAR_LOOKS_MIN || this.#raising) return;
    this.#raising = true;
    try {
      await this.#raiseTo(DATA_FORMAT);
    } catch (error) {
      log.warn('failed to upgrade the data format', { error });
    } finally {
      this.#raising = false;
    }
  }
}

import type { AesGcmBarrier } from '@coffer/barrier';
import { DATA_FORMAT_RECORD, FIRST_DATA_FORMAT, encodeDataFormat, readDataFormat } from '@coffer/core-api';
import type { CancelTimer, Clock, Log, MaybePromise } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { HaCoordinator } from '@coffer/storage';
import type { ClusterPart } from './cluster/cluster-part.ts';
import { DATA_FORMAT } from './version.ts';
import { writeRecord } from './write-record.ts';

export interface FormatKeeperDeps {
  readonly ha: Pick<HaCoordinator, 'state'>;
  readonly cluster?: Pick<ClusterPart, 'standbys'>;
  readonly barrier: AesGcmBarrier;
  readonly clock: Clock;
  readonly log: Log;
  /** Replication secondaries that may not read a format. */
  readonly olderSites?: (format: number) => readonly string[];
}

const LOOK_EVERY_MS = 1000;
/**
 * Looks in a row that have to find no older node. A database has no list of members: its standbys need time to tell a
 * new active node of themselves. Seconds would not do: a node that stood still has heard nobody meanwhile.
 */
const CLEAR_LOOKS_MIN = 30;
/** A word of a member counts for so long: another program may have joined under its name since. */
const WORD_MS_MAX = 10_000;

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
  #mayHaveRisen = false;
  /** The nodes that the log named last. */
  #awaited = '';

  constructor(deps: FormatKeeperDeps) {
    this.#deps = deps;
  }

  /** The cluster's format. @throws BarrierError `sealed` */
  current(): MaybePromise<number> {
    return readDataFormat(this.#deps.barrier);
  }

  /** For a new cluster, or when all nodes read it. @throws RequestError `standby`; StorageError */
  raise(): Promise<void> {
    return writeRecord(this.#deps, DATA_FORMAT_RECORD, encodeDataFormat(DATA_FORMAT));
  }

  /** The node is active. */
  async start(): Promise<void> {
    this.stop();
    if ((await this.current()) >= DATA_FORMAT) return;
    this.#stopLooking = this.#deps.clock.every(LOOK_EVERY_MS, () => void this.#look());
  }

  stop(): void {
    this.#stopLooking?.();
    this.#stopLooking = undefined;
    this.#clearLooks = 0;
    this.#mayHaveRisen = false;
    this.#awaited = '';
  }

  /** Before a node becomes a member. @param format the newest that it reads @throws RequestError `bad-request` */
  async admit(format = FIRST_DATA_FORMAT): Promise<void> {
    // First, since it is in no list yet.
    if (format < DATA_FORMAT) this.#clearLooks = 0;
    const needed = this.#mayHaveRisen ? DATA_FORMAT : await this.current();
    if (format >= needed) return;
    throw badRequest(
      `the cluster uses data format ${String(needed)}, but the joining node supports only formats up to ${String(format)}: upgrade it`,
    );
  }

  /** Before a state takes the place of the cluster's. @param format that state's @throws RequestError `bad-request` */
  async allowRestore(format: number): Promise<void> {
    const older = format <= (await this.current()) ? [] : this.#olderThan(format);
    if (older.length === 0) return;
    throw badRequest(
      `the snapshot uses data format ${String(format)}, which some nodes may not support: upgrade or remove ${older.join(', ')}`,
    );
  }

  /** Before a feature raises the format. @throws RequestError `bad-request` unless all members read it */
  async allowFeature(feature: string, format: number): Promise<void> {
    const older = format <= (await this.current()) ? [] : this.#olderThan(format);
    if (older.length > 0)
      throw badRequest(
        `some nodes are down or may not support ${feature}: start, upgrade or remove ${older.join(', ')}`,
      );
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
    this.#raising = this.#mayHaveRisen = true;
    try {
      await this.raise();
      this.stop();
      log.info('all nodes support the new data format; it is now in use', { format: DATA_FORMAT });
    } catch (error) {
      log.warn('failed to upgrade the data format', { error });
    } finally {
      this.#raising = false;
    }
  }
}

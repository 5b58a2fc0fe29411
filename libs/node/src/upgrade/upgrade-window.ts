import type { AesGcmBarrier } from '@coffer/barrier';
import { parseFrozen } from '@coffer/core-records';
import { AssertionFailure, assert } from '@coffer/kernel';
import type { CancelTimer } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { Epoch } from '@coffer/storage';
import type { FormatKeeper } from '../format-keeper.ts';
import type { NodeParts } from '../node-parts.ts';
import type { PeerFormats } from '../peer-formats.ts';
import type { NodeServices } from '../services.ts';
import { DATA_FORMAT, MIN_FORMAT, PREVIOUS_VERSION } from '../version.ts';
import { writeRecord } from '../write-record.ts';
import { COMPATIBILITY_RECORD, encodeConsent, hasOldRules, refuseOldRules } from './compatibility-guard.ts';
import type { CompatibilityRecord } from './compatibility-guard.ts';
import { MIGRATIONS } from './migrations.ts';
import { runMigrations } from './run-migrations.ts';

type Parts = 'ha' | 'cluster' | 'clock' | 'log' | 'compatibility' | 'holdsFormat' | 'othersWrite';

export interface UpgradeWindowDeps extends Pick<NodeParts, Parts | 'markedFormat' | 'markStorage'> {
  readonly barrier: AesGcmBarrier;
  readonly formats: Pick<FormatKeeper, 'current' | 'lastRead' | 'holders' | 'raiseToMinimum'>;
  readonly peers: Pick<PeerFormats, 'members' | 'holders' | 'refresh'>;
  /** Makes the leader try to become active again. */
  readonly retry: () => Promise<void>;
}

const POLL_MS = 1000;
/** A database has no list of members, so its leader waits this long for the standbys to report. */
const DISCOVERY_MS = 5000;

const OLD_DATA = `the data is older than format ${String(MIN_FORMAT)}, and is not served until it is migrated`;
const WAITING =
  `${OLD_DATA}. That needs all nodes of the cluster unsealed on this release: stop all nodes, upgrade them, and ` +
  'unseal them. If a member is lost, remove it with peers.json. ' +
  `For a rolling upgrade, first upgrade all nodes to ${PREVIOUS_VERSION}, and finalize that`;
const WAITING_FOR_PRIMARY = `${OLD_DATA}: upgrade the primary, or promote this cluster`;
const MIGRATING = `${OLD_DATA}. The active node does that now; see its log`;

/**
 * Keeps data below `MIN_FORMAT` from being served, and migrates it once no older node can use it. Meanwhile the node
 * follows its leader and votes, so that a cluster of an older release keeps its majority.
 */
export class UpgradeWindow {
  readonly #deps: UpgradeWindowDeps;
  /** Whether the storage has been marked for `MIN_FORMAT`, as it is where an old snapshot was restored. */
  #wasUpgraded = false;
  #term: { readonly epoch: Epoch; readonly sinceMs: number } | undefined;
  #migrating = new AbortController();
  #cancelPoll: CancelTimer | undefined;
  #isPolling = false;
  #lastLogged = '';

  constructor(deps: UpgradeWindowDeps) {
    this.#deps = deps;
  }

  /** Whether the data is too old to be served. */
  get isDataOld(): boolean {
    return this.#deps.formats.lastRead < MIN_FORMAT;
  }

  /** Explains to a client why old data is not served. It names no node, because the client is not authenticated. */
  unservedReason(isSecondary: boolean): string {
    if (this.#olderMembers().length > 0 || this.#silentMembers().length > 0) return WAITING;
    return isSecondary ? WAITING_FOR_PRIMARY : MIGRATING;
  }

  /** Set while an older member should lead, because it can serve the data and this node cannot. */
  get unfitReason(): string | undefined {
    return this.isDataOld && this.#olderMembers().length > 0 ? OLD_DATA : undefined;
  }

  /**
   * Checks the data of an unsealed barrier, and writes nothing.
   *
   * @throws RequestError `bad-request` that names the setting or release which the data needs
   */
  async requireOpenable(): Promise<void> {
    const { formats, compatibility, holdsFormat, ha } = this.#deps;
    const format = await formats.current();
    refuseOldRules('the data', compatibility, format, await this.#compatibilityRecord());
    refuseHeld('the data', format, holdsFormat ? [ha.self.nodeId] : []);
  }

  /** The same check before a restore. @throws RequestError `bad-request` */
  async requireRestorable(format: number, record: CompatibilityRecord | undefined): Promise<void> {
    const { compatibility, peers, formats } = this.#deps;
    refuseOldRules('the snapshot', compatibility, format, record);
    // The members are not polled once an upgrade is complete.
    if (format < MIN_FORMAT) await peers.refresh();
    refuseHeld('the snapshot', format, formats.holders);
  }

  /** Call it before the services start on a state. @throws as `requireOpenable` */
  async start(): Promise<void> {
    const { markedFormat, clock } = this.#deps;
    await this.requireOpenable();
    if (!this.isDataOld) return;
    this.#wasUpgraded = ((await markedFormat?.()) ?? 0) >= MIN_FORMAT;
    this.#cancelPoll = clock.every(POLL_MS, () => void this.#poll());
  }

  stop(): void {
    this.resign();
    this.#cancelPoll?.();
    this.#term = undefined;
    this.#lastLogged = '';
  }

  /** Interrupts the migrations, because this node no longer leads. */
  resign(): void {
    this.#migrating.abort(new Error('this node is no longer active'));
  }

  /** Whether the leader may write. If not, it is asked again each second. */
  async mayLead(epoch: Epoch): Promise<boolean> {
    const { formats, peers, clock, othersWrite, ha } = this.#deps;
    if ((await formats.current()) >= MIN_FORMAT) return true;
    if (this.#term?.epoch !== epoch) this.#term = { epoch, sinceMs: clock.monotonicMs() };
    if (othersWrite && ha.enabled && clock.monotonicMs() - this.#term.sinceMs < DISCOVERY_MS) return false;
    await peers.refresh();
    return this.#olderMembers().length === 0 && this.#silentMembers().length === 0;
  }

  /**
   * Runs the pending migrations on a leader that `mayLead`. Old data is migrated first, and raised to `MIN_FORMAT`.
   * Other data can be served as it is, so its migrations run in the background.
   *
   * @returns whether the data may be served. If not, the failure is logged, and the leader tries again
   */
  async migrate(services: NodeServices): Promise<boolean> {
    const { formats, markStorage, clock, log } = this.#deps;
    this.resign();
    this.#migrating = new AbortController();
    const { signal } = this.#migrating;
    const context = { services, clock, log, signal };
    await this.#storeConsent();
    if (!this.isDataOld) {
      runMigrations(MIGRATIONS, context).catch((error: unknown) => this.#logFailure(error, signal));
      return true;
    }
    try {
      // An older release could add old records to half-migrated data, behind the stored count.
      await markStorage?.(MIN_FORMAT);
      await runMigrations(MIGRATIONS, context);
      await formats.raiseToMinimum();
    } catch (error) {
      this.#logFailure(error, signal);
      return false;
    }
    assert(formats.lastRead >= MIN_FORMAT, 'migrated data has the minimum format');
    log.info('migrated the data', { format: MIN_FORMAT });
    return true;
  }

  async #compatibilityRecord(): Promise<CompatibilityRecord | undefined> {
    return (await this.#deps.barrier.getParsed(COMPATIBILITY_RECORD, parseFrozen)) as CompatibilityRecord | undefined;
  }

  /** It is no migration, because the previous release can store its setting again after a rollback. */
  async #storeConsent(): Promise<void> {
    const { formats, cluster, compatibility } = this.#deps;
    const record = await this.#compatibilityRecord();
    if (compatibility !== 'none' || !record || !hasOldRules(formats.lastRead, record)) return;
    await writeRecord(this.#deps, COMPATIBILITY_RECORD, encodeConsent(record, cluster?.clusterId?.() ?? ''));
  }

  /** The running members under which old data must not be migrated. */
  #olderMembers(): readonly string[] {
    const { peers } = this.#deps;
    const needed = this.#wasUpgraded ? MIN_FORMAT : DATA_FORMAT;
    const older = [...peers.members()].filter(([, format]) => format !== undefined && format < needed);
    return [...new Set([...older.map(([nodeId]) => nodeId), ...peers.holders()])];
  }

  /** A member that is down could return with an older release, unless the cluster had been upgraded before. */
  #silentMembers(): readonly string[] {
    if (this.#wasUpgraded) return [];
    return [...this.#deps.peers.members()].filter(([, format]) => format === undefined).map(([nodeId]) => nodeId);
  }

  async #poll(): Promise<void> {
    const { ha, retry } = this.#deps;
    if (this.#isPolling) return;
    this.#isPolling = true;
    try {
      // An older leader may have raised the format just before this node was elected, so this comes first.
      if (ha.state().role === 'active') await retry();
      if (this.isDataOld) this.#logWaiting();
      else this.#cancelPoll?.();
    } catch (error) {
      this.#logFailure(error);
    } finally {
      this.#isPolling = false;
    }
  }

  #logWaiting(): void {
    const older = this.#olderMembers();
    const silent = this.#silentMembers();
    if (older.length === 0 && silent.length === 0) return;
    const nodes = { older: older.join(', '), downOrSealed: silent.join(', ') };
    if (this.#isNew(JSON.stringify(nodes))) this.#deps.log[older.length > 0 ? 'error' : 'warn'](WAITING, nodes);
  }

  #logFailure(error: unknown, signal?: AbortSignal): void {
    if (error instanceof AssertionFailure) throw error;
    if (!signal?.aborted && this.#isNew(String(error))) this.#deps.log.error('failed to migrate the data', { error });
  }

  /** Keeps the log free of a repetition each second. */
  #isNew(event: string): boolean {
    const isNew = event !== this.#lastLogged;
    this.#lastLogged = event;
    return isNew;
  }
}

/** A migration ends the rollback that `hold_data_format` is meant to keep. */
function refuseHeld(subject: string, format: number, holders: readonly string[]): void {
  if (format >= MIN_FORMAT || holders.length === 0) return;
  throw badRequest(
    `${subject} has format ${String(format)}, and this release must raise it to ${String(MIN_FORMAT)}, but ` +
      `hold_data_format is set on ${holders.join(', ')}. Remove that setting, after which no release before ` +
      `${PREVIOUS_VERSION} can use the data, or upgrade the data with ${PREVIOUS_VERSION} and finalize that first`,
  );
}

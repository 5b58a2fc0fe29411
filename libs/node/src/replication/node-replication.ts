import type { ClusterPauses } from '@coffer/core-api';
import { workForCore } from '@coffer/core-engine-host';
import { DATA_FORMAT_RECORD, encodeDataFormat, encodeJson } from '@coffer/core-records';
import type { ReplicationGate, StatePosition } from '@coffer/core-pipeline';
import { GenerateRoot } from '@coffer/core-system';
import { AssertionFailure, isPromise } from '@coffer/kernel';
import {
  LinkClient,
  ReplicationError,
  SET_KEY,
  SITE_KEY,
  Site,
  awaitsConfirmation,
  currentTimeline,
  enabledSite,
  isSiteLocal,
  newIdentity,
  otherSites,
  performanceOf,
  performanceSites,
  restored,
  unfencedPrimaries,
} from '@coffer/replication';
import type { Acknowledgements, Records } from '@coffer/replication';
import { RequestError, badRequest } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { AppliedBatch, HaState, WriteBatch, WriteResult } from '@coffer/storage';
import { MIN_FORMAT } from '../version.ts';
import { addOperationToken, findOperationToken } from './operation-tokens.ts';
import { Outages } from './outages.ts';
import { PluginCheck } from './plugin-check.ts';
import { RaftSiteStore } from './raft-site-store.ts';
import type { StoreHost } from './raft-site-store.ts';
import type { ReplicationDeps } from './replication-deps.ts';
import { ReplicationFolder } from './replication-folder.ts';
import { ResumeFile } from './resume-file.ts';
import { ServingSecondary } from './serving-secondary.ts';
import { SiteKeys } from './site-keys.ts';
import { SitePort } from './site-port.ts';
import { confirmServingSites, hasServingSites } from './stale-warnings.ts';
import { NO_RECORDS, isRecordKey, ownerOf, readRecords } from './stored-records.ts';
import { WriteWaits } from './write-waits.ts';

const STANDBY: HaState = { role: 'standby' };

/** Serves one kind of `ForwardCall`. @returns undefined if nothing was done, since this node is not active */
export type SiteHandler = (payload: Uint8Array, siteId: string, signal: AbortSignal) => Promise<Uint8Array | undefined>;

/** One term of this node as the leader of its site. */
interface Term {
  readonly epoch: number;
  readonly site: Site;
  isStarted: boolean;
  /** See `SiteStore.allowWrites`. */
  allowsWrites: boolean;
  attempts?: GenerateRoot;
}

/** A node's part in disaster recovery replication. Every node follows the records; the Raft leader runs the `Site`. */
export class NodeReplication {
  readonly deps: ReplicationDeps;
  readonly waits: WriteWaits;
  readonly plugins: PluginCheck;
  readonly serving: ServingSecondary;
  /** What performance secondaries may ask of this node, by kind. */
  readonly handlers = new Map<string, SiteHandler>();
  readonly #keys: SiteKeys;
  readonly #folder: ReplicationFolder;
  readonly #port: SitePort;
  readonly #outages: Outages;
  readonly #resumeFile: ResumeFile;
  #records: Records = NO_RECORDS;
  #gate: ReplicationGate | undefined;
  #term: Term | undefined;
  #isReplacing = false;

  constructor(deps: ReplicationDeps) {
    const [records, leader] = [(): Records => this.#records, (): Site | undefined => this.leader];
    this.deps = deps;
    this.waits = new WriteWaits(deps, records, leader);
    this.serving = new ServingSecondary(deps, records, leader);
    this.plugins = new PluginCheck(deps);
    this.#keys = new SiteKeys(deps.barrier, deps.seal);
    this.#folder = new ReplicationFolder(deps.folder, deps);
    this.#port = new SitePort(deps, records, leader);
    this.#outages = new Outages(deps.raft, deps.clock);
    this.#resumeFile = new ResumeFile(this);
    deps.barrier.subscribe((batch) => this.#applied(batch));
  }

  get records(): Records {
    return this.#records;
  }

  get mode(): 'disabled' | 'primary' | 'secondary' {
    return this.#records.site?.mode ?? 'disabled';
  }

  /** A DR secondary that was promoted is the primary of the performance secondaries, too. */
  get performanceMode(): 'disabled' | 'primary' | 'secondary' {
    const hasSecondaries = this.mode === 'primary' && performanceSites(this.#records).length > 0;
    return hasSecondaries || performanceOf(this.#records) ? this.mode : 'disabled';
  }

  /** For `X-Vault-Index`. @param index of this site's Raft log */
  positionAt(index: number): StatePosition {
    const { set, position } = this.#records;
    const offset = set ? currentTimeline(set.history).offset : 0;
    if (!position) return { index, wal: Math.max(0, index + offset) };
    return { index: this.#gate?.performance ? Math.max(0, position.wal - offset) : index, wal: position.wal };
  }

  /** Undefined unless replication is enabled. */
  get gate(): ReplicationGate | undefined {
    return this.#gate;
  }

  /** Undefined unless this node leads. */
  get leader(): Site | undefined {
    return this.#term?.isStarted ? this.#term.site : undefined;
  }

  /** See `ReplicationSet.ownerId`. */
  get ownerId(): string | undefined {
    return ownerOf(this.#records);
  }

  /** Whether the services may write, if this node leads. */
  get isWritable(): boolean {
    return this.mode === 'disabled' || (this.mode === 'primary' && this.#term?.allowsWrites === true);
  }

  /** Whether this site is a primary that was down, and whose leader has not called the other sites yet. */
  get isStarting(): boolean {
    const { site, set } = this.#records;
    if (site?.mode !== 'primary' || set?.sites.length === 1 || !this.#outages.wasDown(site.epoch)) return false;
    const { raft } = this.deps;
    return site.epoch !== undefined && raft.committed.endOfTerm(site.epoch) < raft.appliedIndex();
  }

  get effects(): ClusterPauses {
    return this.waits;
  }

  /** What this node is to its services. */
  restricted(state: HaState): HaState {
    return state.role === 'active' && !this.isWritable ? STANDBY : state;
  }

  /** The secondaries that have not said that they read a data format, or may have been rolled back since. */
  olderSites(format: number): readonly string[] {
    return this.#secondariesWhere((id, known) => {
      const reported = known.of(id)?.info.format ?? 0;
      return reported < format || !known.isConnected(id);
    });
  }

  /** The secondaries with a node that holds the data format. */
  holdingSites(): readonly string[] {
    return this.#secondariesWhere((id, known) => known.of(id)?.info.holdsFormat === true);
  }

  #secondariesWhere(matches: (id: string, known: Acknowledgements) => boolean): readonly string[] {
    const { leader } = this;
    if (!leader) return [];
    const { acknowledgements } = leader.shipper;
    return otherSites(leader.context).flatMap(({ id }) => (matches(id, acknowledgements) ? `site ${id}` : []));
  }

  // ---- the node's life

  /** After unsealing. @throws if the records cannot be read */
  async load(): Promise<void> {
    this.#use(await readRecords(this.deps.raft, this.deps.barrier));
  }

  /** Before services start on a state. */
  async loadMarkers(): Promise<void> {
    if (this.#gate) await this.waits.markers.load();
  }

  /** The node was sealed. */
  forget(): void {
    this.resign();
    this.#outages.sealed();
    this.#use(NO_RECORDS);
  }

  /** This node leads; does nothing if it has begun that term already. @throws StorageError */
  async lead(epoch: number): Promise<void> {
    if (this.#term?.epoch === epoch) return;
    this.resign();
    const { clock, random, log, formats } = this.deps;
    // The site uses `lastRead`.
    await formats().current();
    const allowWrites = (isAllowed: boolean): void => {
      term.allowsWrites = isAllowed;
      if (term.isStarted) this.#follow();
    };
    const site = new Site({
      store: new RaftSiteStore({ ...this.#storeHost(), allowWrites }, epoch),
      connect: (self, peer) => new LinkClient(self, peer, { clock, random }),
      serveForwarded: async ({ kind, payload }, siteId, signal) => this.handlers.get(kind)?.(payload, siteId, signal),
      newIdentity: () => newIdentity(random),
      clock,
      random,
      log,
    });
    const term: Term = { epoch, site, isStarted: false, allowsWrites: false };
    this.#term = term;
    try {
      await workForCore(() => site.start(this.#outages.wasDown(enabledSite(this.#records)?.epoch)));
    } catch (error) {
      if (this.#term === term) this.resign();
      throw error;
    }
    term.isStarted = true;
    this.waits.release();
  }

  #storeHost(): Omit<StoreHost, 'allowWrites'> {
    return {
      deps: this.deps,
      keys: this.#keys,
      folder: this.#folder,
      records: () => this.#records,
      isReplacing: () => this.#isReplacing,
      whileReplacing: (work) => this.#whileReplacing(work),
    };
  }

  resign(): void {
    this.#term?.site.stop();
    this.#term = undefined;
  }

  /** Runs an operator's request on the leader, and returns once the services fit the site's role. */
  async operate<T>(work: (site: Site) => Promise<T>): Promise<T> {
    const { leader } = this;
    if (!leader) throw new RequestError('standby', undefined, { retryAfterSeconds: 1 });
    try {
      const result = await workForCore(() => work(leader));
      await workForCore(() => Promise.all([this.deps.follow(), this.#port.update()]));
      return result;
    } catch (error) {
      if (!(error instanceof ReplicationError)) throw error;
      if (error.code === 'rejected') throw badRequest(error.message);
      throw new RequestError('standby', error.message, { cause: error });
    }
  }

  /** The attempt at an operation token; it ends with this node's leadership. @throws RequestError */
  operationTokenAttempts(): GenerateRoot {
    const term = this.#term;
    if (this.mode !== 'secondary') throw badRequest('this cluster is not a DR secondary');
    if (!term) throw new RequestError('standby');
    const { seal, random, clock } = this.deps;
    const createRootToken = (token: string): Promise<void> => this.operate((site) => addOperationToken(site, token));
    const sharesHint = "a DR operation token needs this secondary's own unseal or recovery keys, not the primary's";
    return (term.attempts ??= new GenerateRoot({ seal, random, clock, createRootToken, sharesHint }));
  }

  // ---- writes

  /** Every write of the barrier: the second guard of a secondary. @returns undefined to let it pass as it is */
  write({ ops, epoch }: WriteBatch): Promise<WriteResult> | undefined {
    if (!this.#gate) return undefined;
    const isOwn = (): boolean => ops.every(({ key }) => isSiteLocal(key));
    if (!this.isWritable && !isOwn())
      return Promise.reject(new StorageError('not-active', 'this cluster is not a DR primary; nothing was written'));
    if (this.#isReplacing && this.mode === 'secondary')
      return Promise.reject(new StorageError('conflict', 'a snapshot of the DR primary is being installed'));
    try {
      const markers = this.waits.markerOps(ops);
      return markers.length === 0 ? undefined : this.deps.raft.write({ ops: [...ops, ...markers], epoch });
    } catch (error) {
      return Promise.reject(error as Error);
    }
  }

  /** A restore that leaves the site's role as it is. A primary leaves its history, so secondaries keep their copy. */
  keepingRole<T>(snapshotFormat: number, restore: (role: ReadonlyMap<string, Uint8Array>) => Promise<T>): Promise<T> {
    return this.#whileReplacing(() => {
      if (!this.isWritable) throw badRequest('this cluster is no longer a DR primary');
      return restore(new Map(this.restoredRole(snapshotFormat)));
    });
  }

  /** Returns the replication records for a restored state, in plaintext; none if this one was never replicated. */
  restoredRole(snapshotFormat: number): readonly [string, Uint8Array][] {
    const { raft, random, formats } = this.deps;
    const { site, set } = this.#records;
    if (!site) return [];
    const values: [string, Uint8Array][] = [
      [SITE_KEY, encodeJson(site.mode === 'primary' ? { ...site, followers: [], epoch: undefined } : site)],
    ];
    if (set) {
      const moment = { timelineId: random.uuid(), index: raft.appliedIndex() };
      values.push([SET_KEY, encodeJson(restored(set, moment))]);
      // The sites keep their format, unless it would claim that old data is migrated.
      if (snapshotFormat >= MIN_FORMAT) values.push([DATA_FORMAT_RECORD, encodeDataFormat(formats().lastRead)]);
    }
    return values;
  }

  async #whileReplacing<T>(work: () => Promise<T>): Promise<T> {
    if (this.#isReplacing) throw new StorageError('conflict', 'another restore is in progress');
    this.#isReplacing = true;
    try {
      return await work();
    } finally {
      this.#isReplacing = false;
    }
  }

  // ---- following the records

  /** In the turn in which a batch becomes visible, so that no request sees the state with an older role. */
  #applied(batch: AppliedBatch): void {
    if (batch.everything) this.resign();
    if (this.#gate && this.waits.markers.applied(batch)) this.waits.release();
    const hasRecords = this.#gate !== undefined || this.#records.isHeld === true || this.#records.awaitsTakeover;
    if (!batch.everything && !(hasRecords ? batch.keys.some(isRecordKey) : batch.keys.includes(SITE_KEY))) return;
    try {
      const records = readRecords(this.deps.raft, this.deps.barrier);
      if (isPromise(records)) this.#inBackground(records.then((read) => this.#use(read)));
      else this.#use(records);
    } catch (error) {
      // The disk has failed. When it is open again, everything is read anew.
      if (!(error instanceof StorageError)) throw error;
    }
  }

  #use(records: Records): void {
    const before = this.#records;
    this.#records = records;
    this.serving.recordsChanged();
    if (records.site === before.site && records.set === before.set) return;
    this.#resumeFile.recordsChanged(before);
    const { raft } = this.deps;
    const site = enabledSite(records);
    const indexes = site?.followers.map(({ index }) => index) ?? [];
    const bytesMax = records.set?.config.spoolBytesMax ?? 0;
    raft.committed.retain(indexes.length === 0 ? undefined : { after: Math.min(...indexes), bytesMax });
    const isPerformance = performanceOf(records) !== undefined;
    const othersServe = site?.mode === 'primary' && (hasServingSites(records) || unfencedPrimaries(records).length > 0);
    this.#gate = site && {
      performance: isPerformance && site.mode === 'secondary' ? this.serving : undefined,
      siteId: isPerformance ? site.id : undefined,
      confirmServingSites: othersServe ? (effect) => confirmServingSites(this, effect) : undefined,
      isSecondary: site.mode === 'secondary',
      awaitsConfirmation: awaitsConfirmation(records),
      isStarting: () => this.isStarting,
      operationToken: (token) => findOperationToken(site, token),
      admit: (effect) => this.waits.admitRequest(effect),
      confirm: (effect, mountUuid) => this.waits.confirmRequest(effect, mountUuid),
    };
    this.#inBackground(this.#port.update());
    if (this.leader) this.#follow();
  }

  #follow(): void {
    this.#inBackground(workForCore(() => this.deps.follow()));
  }

  #inBackground(work: Promise<void>): void {
    void work.catch((error: unknown) => {
      if (error instanceof AssertionFailure) throw error;
      this.deps.log.error("failed to follow the cluster's replication role", { error });
    });
  }
}

import { type Log, type MaybePromise } from '@coffer/kernel';
import {
  StorageError,
  type AppliedListener,
  type HaState,
  type KeyRange,
  type ListOptions,
  type NodeAddress,
  type SpaceShortage,
  type WriteBatch,
  type WriteResult,
} from '@coffer/storage';
import type { PeerId } from 'raft-ts';
import type {
  ClusterTls,
  CommittedLog,
  ForwardChannel,
  JoinGrant,
  NumberedPeer,
  PeerInfo,
  RaftHealth,
  RaftNode,
  RaftNodeStatus,
  StateSnapshot,
} from '../cluster.ts';
import type { LevelDisk } from '../disk/level-disk.ts';
import type { StateRecord } from '../disk/restore.codec.ts';
import type { ClusterMembership } from '../membership.ts';
import { Belonging } from './members/belonging.ts';
import { ClusterLinks } from './cluster-links.ts';
import { Conditions } from './conditions.ts';
import { RetainedLog } from './storage/retained-log.ts';
import { DiskKeeper } from './storage/disk-keeper.ts';
import { HaRole } from './leadership/ha-role.ts';
import { LeaderHints } from './leadership/leader-hints.ts';
import { noLeader, removedError } from './node-errors.ts';
import { nodeHealth, nodeStatus, noFigures } from './node-figures.ts';
import { NodeUpkeep } from './node-upkeep.ts';
import { PendingWrites } from './requests/pending-writes.ts';
import { Proposals } from './requests/proposals.ts';
import { isOnly } from '../disk/members.ts';
import { RaftSession, type RaftNodeParts } from './raft-session.ts';
import { ReadRounds } from './requests/read-rounds.ts';
import { recoverFromPeersFile } from './recovery/peers-file.ts';
import { timing, type Timing } from './timing.ts';
import { encodeSnapshot } from '../disk/snapshot.codec.ts';

/** One node's replicated store on LevelDB; see `RaftNode`. */
export class RaftBackend implements RaftNode {
  readonly kind = 'raft';
  readonly enabled = true;
  readonly self: NodeAddress;
  readonly forward: ForwardChannel;
  readonly refuseSize: RaftNode['refuseSize'] = (ops) => this.#proposals.refuseSize(ops);
  readonly epochForWrite = (): number | undefined => this.#proposals.epochForWrite();
  readonly spaceShortage = (bytes: number, scope?: 'cluster' | 'node'): SpaceShortage | undefined =>
    this.#upkeep.space.shortage(bytes, scope);
  readonly isDamaged = (): boolean => this.#keeper.scrubber.damage !== undefined;
  readonly scrub: RaftNode['scrub'] = () => this.#keeper.scrubber.now();
  readonly verify: RaftNode['verify'] = () => this.#upkeep.verifier.verify();
  readonly #retained = new RetainedLog(
    () => this.#opened(),
    () => this.#keeper.sizes,
  );
  readonly committed: CommittedLog = this.#retained;
  readonly #parts: RaftNodeParts;
  readonly #timing: Timing;
  readonly #log: Log;
  readonly #writes = new PendingWrites();
  readonly #reads: ReadRounds;
  readonly #proposals: Proposals;
  readonly #upkeep: NodeUpkeep;
  readonly #belonging: Belonging;
  readonly #hints: LeaderHints;
  readonly #figures = noFigures();
  readonly #appliedListeners = new Set<AppliedListener>();
  readonly #role: HaRole;
  readonly #links: ClusterLinks;
  readonly #conditions: Conditions;
  readonly #keeper: DiskKeeper;
  /** While this node takes part in the cluster; also while its disk fails. */
  #session: RaftSession | undefined;

  constructor(parts: RaftNodeParts) {
    const { config, clock, log, transport } = parts;
    this.#parts = parts;
    this.#log = log;
    this.#timing = timing(config.performanceMultiplier);
    this.self = { nodeId: config.nodeId, apiAddress: config.apiAddress, clusterAddress: config.clusterAddress };
    this.forward = transport.forward;
    this.#role = new HaRole((node, signal) => transport.forward.meet(node, signal), clock, log);
    this.#links = new ClusterLinks(transport, this.self);
    this.#conditions = new Conditions(() => this.#keeper.failure ?? this.#session === undefined);
    this.#keeper = new DiskKeeper({
      ...config,
      clock,
      log,
      host: {
        failed: (error) => this.#session?.fail(error),
        restoreFiles: parts.restoreFiles,
        reopened: (disk) => this.#reopened(disk),
      },
    });
    this.#reads = new ReadRounds(this.#timing.readMs, {
      ask: (request) => this.#session?.act((raft) => raft.readIndex(request)),
      nowMs: () => clock.monotonicMs(),
      appliedIndex: () => this.appliedIndex(),
      reign: () => (this.#session?.driver.standing.leader ? this.#session.driver.standing.term : 0),
    });
    this.#proposals = new Proposals({
      writes: this.#writes,
      entryBytesMax: config.entryBytesMax,
      failure: () => this.#keeper.failure,
      isActive: () => this.state().role === 'active',
      activeTerm: () => this.#role.activeTerm,
      session: () => this.#session,
    });
    this.#upkeep = new NodeUpkeep({
      parts,
      self: this.self,
      tickMs: this.#timing.tickMs,
      keeper: this.#keeper,
      role: this.#role,
      proposals: this.#proposals,
      session: () => this.#session,
      stepDown: () => this.stepDown(),
      renumber: (peer) => this.#renumber(peer),
    });
    this.#belonging = new Belonging({
      self: this.self,
      clock,
      log,
      links: this.#links,
      conditions: this.#conditions,
      disk: () => this.#keeper.found,
      run: () => this.#run(),
      running: () => this.#session !== undefined && this.#keeper.failure === undefined,
      leaderlessMs: () => this.#session?.leaderlessMs() ?? 0,
      disconnect: () => this.disconnect(),
      readBarrier: (signal) => this.readBarrier(signal),
    });
    this.#hints = new LeaderHints(clock, parts.random, () => this.#session?.driver);
    transport.onMessage((message) => this.#session?.driver.hear(message));
    transport.onUnreachable((peer, how) => {
      this.#hints.unreachable(peer, how);
      if (how === 'clock') this.#upkeep.clocks.isFarFrom(peer, (this.#keeper.found?.members.list.length ?? 0) - 1);
    });
    transport.onExcluded((by, why) => this.#belonging.excluded(by, why));
    transport.onSnapshot((from, meta, contents) => {
      if (this.#session === undefined) return Promise.reject(noLeader());
      return this.#session.snapshots.receive(from, meta, this.#keeper.space.whileFitting(contents));
    });
  }

  // ---- Backend ----

  get(key: string): Uint8Array | undefined {
    return this.#opened().get(key);
  }

  list(prefix: string, options: ListOptions = {}): Promise<string[]> {
    return this.#opened().list(prefix, options);
  }

  keys(range: KeyRange): Promise<string[]> {
    return this.#opened().keys(range);
  }

  write(batch: WriteBatch): Promise<WriteResult> {
    return this.#proposals.write(batch);
  }

  readBarrier(signal?: AbortSignal): MaybePromise<void> {
    if (this.#session === undefined) throw noLeader();
    if (this.#session.newest) return undefined;
    const { failure } = this.#keeper;
    if (failure !== undefined) throw new StorageError('no-leader', 'the disk of this node failed', { cause: failure });
    return this.#reads.wait(signal);
  }

  subscribe(listener: AppliedListener): () => void {
    this.#appliedListeners.add(listener);
    return () => this.#appliedListeners.delete(listener);
  }

  appliedIndex(): number {
    return this.#keeper.found?.applied ?? 0;
  }

  async close(): Promise<void> {
    await this.disconnect();
    await this.#keeper.close();
  }

  // ---- HaCoordinator ----

  state(): HaState {
    const { state } = this.#role;
    if (state.role !== 'active' || this.#upkeep.clocks.knowsTime) return state;
    this.#session?.doubtTime();
    return this.#role.state;
  }

  knowsTime(): boolean {
    return this.#upkeep.clocks.knowsTime;
  }

  onChange(listener: (state: HaState) => void): () => void {
    return this.#role.onChange(listener);
  }

  async stepDown(): Promise<void> {
    await this.#session?.handOver((peer) => this.#upkeep.members.mayLead(peer));
  }

  unfitWhile(reason: () => string | undefined): void {
    this.#upkeep.members.unfitWhile(() => {
      if (this.isDamaged()) return 'data on its disk is corrupt';
      if (this.#belonging.isGuest) return 'it has joined, and is still sealed';
      return this.#keeper.space.report()?.isFilledByOthers ? 'other files have nearly filled its disk' : reason();
    });
  }

  // ---- RaftNode ----

  async open(): Promise<void> {
    await this.#keeper.open();
    try {
      await recoverFromPeersFile(this.#opened(), this.#parts);
    } catch (error) {
      await this.#keeper.close();
      throw error;
    }
  }

  clusterId(): string | undefined {
    const disk = this.#opened();
    // A number without a state is a join that came to nothing.
    return disk.blank ? undefined : disk.identity?.clusterId;
  }

  async bootstrap(clusterId: string): Promise<void> {
    const disk = this.#opened();
    const { identity, members } = disk;
    const isBegun =
      !disk.blank && identity !== undefined && members.list.length === 1 && isOnly(members, identity.peer);
    if (isBegun && this.#session === undefined) return this.#lead();
    if (!disk.blank || this.#session !== undefined)
      throw new StorageError('conflict', 'this node already belongs to a cluster');
    const member = { ...this.self, peer: 1, promote: false };
    const membership = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [] };
    await disk.adopt({ nodeId: this.self.nodeId, clusterId, peer: 1 }, { membership, list: [member], nextPeer: 2 });
    await this.#lead();
  }

  async #lead(): Promise<void> {
    this.#run();
    await this.#conditions.until(() => this.#role.activeTerm !== 0);
  }

  async connect(tls: ClusterTls, signal?: AbortSignal): Promise<void> {
    if (this.#keeper.failure !== undefined) throw this.#keeper.failure;
    const { identity, members } = this.#opened();
    if (identity === undefined) throw new StorageError('conflict', 'this node does not belong to a cluster yet');
    if (identity.removed === true) throw removedError();
    await this.#links.open(identity, members, tls);
    this.#run();
    this.#belonging.isGuest = false;
    if (isOnly(members, identity.peer)) await this.#conditions.until(() => this.#session?.settled === true, signal);
  }

  renewTls(tls: ClusterTls): Promise<void> {
    return this.#parts.transport.renew(tls);
  }

  hint(nodeId: string, clusterAddress: string): void {
    this.#parts.transport.hint(nodeId, clusterAddress);
  }

  onRemoved(listener: () => void): void {
    this.#belonging.onRemoved(listener);
  }

  get membership(): ClusterMembership {
    return this.#upkeep.members;
  }

  async disconnect(): Promise<void> {
    const session = this.#session;
    if (session !== undefined) {
      if (this.#role.activeTerm !== 0) await this.stepDown();
      await session.stop();
      this.#session = undefined;
      this.#conditions.notice();
    }
    await this.#links.close();
    await session?.snapshots.ended();
  }

  join(grant: JoinGrant, signal: AbortSignal): Promise<void> {
    return this.#belonging.join(grant, signal);
  }

  admit(
    peer: NodeAddress,
    options: { readonly nonVoter: boolean },
  ): Promise<{ peerId: number; peers: readonly NumberedPeer[] }> {
    return this.#upkeep.members.admit(peer, options.nonVoter);
  }

  readmit(nodeId: string): { peerId: number; peers: readonly NumberedPeer[] } {
    return this.#upkeep.members.readmit(nodeId);
  }

  removePeer(nodeId: string): Promise<void> {
    return this.#upkeep.members.remove(nodeId);
  }

  peers(): readonly PeerInfo[] {
    return this.#upkeep.members.peers();
  }

  async snapshot(): Promise<StateSnapshot> {
    const disk = this.#opened();
    await this.#session?.driver.flush();
    return stateSnapshot(disk, this.peers());
  }

  restore(
    contents: () => AsyncIterable<Uint8Array>,
    requiredKeys: readonly string[],
    kept: readonly StateRecord[] = [],
    isOmitted?: (key: string) => boolean,
  ): Promise<WriteResult> {
    return this.#upkeep.restores.run(contents, requiredKeys, kept, isOmitted);
  }

  health(): RaftHealth {
    const removed = this.#belonging.outside;
    return nodeHealth({
      session: this.#session,
      failure: this.#keeper.failure,
      damage: this.#keeper.scrubber.damage,
      removed,
      role: this.#role.state,
      identity: this.#keeper.found?.identity,
      clocks: this.#upkeep.clocks,
    });
  }

  status(): RaftNodeStatus {
    return nodeStatus({ keeper: this.#keeper, session: this.#session, figures: this.#figures, writes: this.#writes });
  }

  /** Takes part from now on, if it does not already. */
  #run(): void {
    if (this.#session !== undefined) return;
    this.#upkeep.contact.reset();
    this.#session = new RaftSession({
      parts: this.#parts,
      disk: this.#opened(),
      timing: this.#timing,
      writes: this.#writes,
      reads: this.#reads,
      role: this.#role,
      links: this.#links,
      conditions: this.#conditions,
      figures: this.#figures,
      appliedListeners: this.#appliedListeners,
      stateBytes: () => this.#keeper.sizes?.stateBytes,
      logBytesMax: () => this.#keeper.space.logBytesMax,
      retention: () => this.#retained.retention(),
      knowsTime: () => this.#upkeep.clocks.knowsTime,
      isCutOff: () => this.#upkeep.contact.isCutOff,
      removed: () => this.#belonging.removed(),
      outdated: () => this.#belonging.leftOut('outdated'),
      diverged: () => this.#belonging.leftOut('diverged'),
      tick: () => this.#upkeep.tend(),
      failed: (error) => this.#keeper.fail(error),
    });
  }

  async #renumber(peer: PeerId): Promise<void> {
    const session = this.#session;
    const disk = this.#opened();
    await session?.stop();
    await disk.renumber(peer);
    // Sealed meanwhile, or the disk was opened anew: the number counts from the next time on.
    if (session === undefined || this.#session !== session) return;
    this.#session = undefined;
    this.#run();
    this.#log.warn('this node has a new Raft peer ID and is catching up after the rollback', { peer });
    this.#conditions.notice();
  }

  /** Everything that was in memory is gone, and what is on disk may be older: it is taken in again from the log. */
  #reopened(disk: LevelDisk): void {
    for (const listener of this.#appliedListeners) listener({ index: disk.applied, keys: [], everything: true });
    if (this.#session === undefined) return;
    this.#session = undefined;
    this.#run();
    this.#conditions.notice();
  }

  #opened(): LevelDisk {
    return this.#keeper.disk;
  }
}

/** The state as it is on disk, without a restore that may be under way in it. @throws StorageError `not-active` */
async function stateSnapshot(disk: LevelDisk, peers: readonly PeerInfo[]): Promise<StateSnapshot> {
  const view = disk.view();
  const { applied, appliedTerm, term } = view.meta;
  if (applied === 0) {
    await view.close();
    throw new StorageError('not-active', 'this node has no data yet');
  }
  const clusterId = disk.identity?.clusterId ?? '';
  const header = { clusterId, index: applied, term: appliedTerm, leaderTerm: term, members: view.members };
  return {
    clusterId,
    index: applied,
    term: appliedTerm,
    peers,
    contents: () => encodeSnapshot(header, view.pages()),
    pages: () => view.pages(),
    close: () => view.close(),
  };
}

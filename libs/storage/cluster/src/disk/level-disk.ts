import { SerialQueue, assert } from '@coffer/kernel';
import type { KeyRange, ListOptions, WriteOp } from '@coffer/storage';
import { NOBODY } from 'raft-ts';
import type { HardState, LogIndex, PeerId, SnapshotMeta, Term, Entry } from 'raft-ts';
import { DiskChecks, type OpenedDatabase } from './disk-checks.ts';
import { afterLoss, dropMemberChanges } from './lost-majority.ts';
import type { Durable } from './durable.ts';
import { discardRebuilding } from './files/database-files.ts';
import { FileWatch } from './files/file-watch.ts';
import type { DiskIdentity, Recovery } from './identity.ts';
import type { BatchWriter } from './integrity/batch-writer.ts';
import { RecentDigests } from './integrity/recent-digests.ts';
import { loadDisk, type Found } from './load-disk.ts';
import type { LogBatch, LogStore } from './log-store.ts';
import type { Members } from './members.ts';
import { EMPTY_META, type DiskMeta } from './meta.codec.ts';
import { levelError, openLevel, written, type Level } from './open-level.ts';
import { PresentState } from './present-state.ts';
import { RangeClearing } from './range-clearing.ts';
import { RestoreStaging } from './restore-staging.ts';
import type { OpenRestore, RestoreStep } from './restore.codec.ts';
import { SpaceKeeper } from './space-keeper.ts';
import { StagedState } from './staged-state.ts';
import { below, generationKeys, statePrefix, unreachableStates, type KeyInterval } from './state-roots.ts';
import type { StateView } from './state-view.ts';

/** What one batch makes durable. */
export interface DiskChange {
  readonly entries: readonly Entry[];
  readonly hardState?: HardState;
  /** Entries up to here are no longer needed. */
  readonly cutUpTo?: LogIndex;
}

/**
 * The disk of a node: one LevelDB with log, vote, members and state. What was applied lies in memory (`PresentState`)
 * until the next batch takes it along, so that applying costs no write of its own; a batch is always synced, and its
 * record of the applied index always matches the state in it. Not for use from two places at once, but for reads.
 */
export class LevelDisk {
  readonly log: LogStore;
  /** The state that `install` will put in the place of the present one. */
  readonly staged: StagedState;
  readonly checks: DiskChecks;
  readonly digests = new RecentDigests();
  /** The records that are missing from the files, or do not match their checksums. */
  readonly damagedKeys: () => Promise<readonly string[]>;
  readonly #writer: BatchWriter;
  readonly #db: Level;
  readonly #space: SpaceKeeper;
  readonly #clearing: RangeClearing;
  readonly #writes = new SerialQueue();
  readonly #state: PresentState;
  readonly #restore: RestoreStaging;
  #identity: DiskIdentity | undefined;
  #meta: DiskMeta;
  #durable: Durable;
  #members: Members;
  #membersChanged = false;
  #root: LogIndex;
  /** States that are out of reach once the next batch is written. */
  #garbage: string[] = [];
  #applied: LogIndex;
  #appliedTerm: Term;

  private constructor(opened: OpenedDatabase, found: Found) {
    const { db } = opened;
    const { meta, members, identity, log, indexes, writer } = found;
    this.#writer = writer;
    this.checks = new DiskChecks(opened, found, this.#writes);
    this.#db = db;
    this.#space = new SpaceKeeper(db);
    this.#clearing = new RangeClearing({
      db,
      space: this.#space,
      exclusively: (run) => this.#writes.take(run),
      failed: (error) => this.checks.report(levelError('failed to delete old data', error)),
    });
    const generation = (): number => 1 - this.#meta.generation;
    this.staged = new StagedState({ db, clearing: this.#clearing, writes: this.#writes, generation });
    this.#meta = meta;
    this.#durable = { ...meta, lastIndex: log.lastIndex() };
    this.#members = members;
    this.#identity = identity;
    this.#restore = new RestoreStaging(meta.restore, indexes.restore);
    this.#root = meta.root;
    this.#state = new PresentState({
      db,
      space: this.#space,
      index: indexes.state,
      failed: (error) => this.checks.readFailed(error),
      prefix: statePrefix(meta.generation, meta.root),
    });
    this.damagedKeys = () => this.#state.damagedKeys(opened.path);
    this.#applied = meta.applied;
    this.#appliedTerm = meta.appliedTerm;
    this.log = log;
    this.#noteDigest();
  }

  /**
   * Opens the folder.
   *
   * @param create whether it may be a new one: a node that had a state does not begin anew because its volume is gone
   * @throws StorageError `disk` where the folder is in use, cannot be used, or belongs to another node; `corrupt`
   */
  static async open(path: string, nodeId: string, create = true): Promise<LevelDisk> {
    const { db, synced } = await openLevel(path, create);
    try {
      await discardRebuilding(path);
      const files = await FileWatch.of(path, db);
      const found = await loadDisk(db, nodeId, synced.batch);
      const disk = new LevelDisk({ path, db, files, synced }, found);
      const firstKey = async (within: KeyInterval) => (await db.keys({ ...within, limit: 1 }).all())[0];
      const unreachable = await unreachableStates(found.meta, firstKey);
      // The log is about to make states of these names again, which nothing may clear then.
      await disk.#clearing.now(unreachable.named.map(below));
      disk.#clearing.begin(unreachable.others.map(below));
      return disk;
    } catch (error) {
      await db.close();
      throw levelError('the disk cannot be read', error);
    }
  }

  /** See `SpaceKeeper.compactWhile`. */
  compactWhile(isScarce: () => boolean, spareBytes: () => number): void {
    // What a view still sees would be moved to the last level, where no later compaction need reach it.
    this.#space.compactWhile(() => !this.checks.hasViews && isScarce(), spareBytes);
  }

  get identity(): DiskIdentity | undefined {
    return this.#identity;
  }

  /** Whether nothing of a cluster's state has arrived here yet (but perhaps a number was assigned). */
  get blank(): boolean {
    return this.#applied === 0 && this.log.count === 0;
  }

  get members(): Members {
    return this.#members;
  }

  /** The hard state as on disk; its commit covers what is applied, even where raft had not asked to store that yet. */
  get hardState(): HardState {
    const { term, vote, commit, applied } = this.#meta;
    return { term, vote, commit: Math.max(commit, applied) };
  }

  /** The last applied index, whether or not it is on disk yet. */
  get applied(): LogIndex {
    return this.#applied;
  }

  get appliedTerm(): Term {
    return this.#appliedTerm;
  }

  /** The state that was synced for certain. It must be there whenever this disk is opened again. */
  get durable(): Durable {
    return this.#durable;
  }

  /** Whether something is applied that the next batch has yet to take along. */
  get behind(): boolean {
    return this.#applied !== this.#meta.applied;
  }

  get(key: string): Uint8Array | undefined {
    return this.#state.get(key);
  }

  list(prefix: string, options: ListOptions): Promise<string[]> {
    return this.#state.list(prefix, options);
  }

  keys(range: KeyRange): Promise<string[]> {
    return this.#state.keys(range);
  }

  /** Makes a committed entry's effect visible to `get` at once; the next `commit` makes it durable. */
  apply(index: LogIndex, term: Term, ops: readonly WriteOp[]): void {
    assert(index === this.#applied + 1, 'entries are applied in order');
    assert(term >= this.#appliedTerm, 'terms never go back');
    this.#state.apply(ops);
    this.#applied = index;
    this.#appliedTerm = term;
    this.#noteDigest();
  }

  #noteDigest(): void {
    this.digests.set(this.#applied, this.#state.digest);
  }

  /** As `apply`, for entries about members. */
  applyMembers(index: LogIndex, term: Term, members: Members): void {
    this.apply(index, term, []);
    this.#members = members;
    this.#membersChanged = true;
  }

  /** The restore that is under way, as of the applied index. */
  get restore(): OpenRestore | undefined {
    return this.#restore.open;
  }

  /** The entry that began the restore which the present state came with; 0 if it did not. */
  get root(): LogIndex {
    return this.#root;
  }

  /**
   * As `apply`, for a step of a restore.
   *
   * @returns whether the whole state is another one from now on
   */
  applyRestore(index: LogIndex, term: Term, step: RestoreStep): boolean {
    this.apply(index, term, []);
    const { givenUp, present } = this.#restore.step(index, step);
    for (const root of [givenUp, present && this.#root])
      if (root !== undefined) this.#garbage.push(statePrefix(this.#meta.generation, root));
    if (present === undefined) return false;
    this.#root = present.attempt;
    this.#state.replace(statePrefix(this.#meta.generation, this.#root), present.index, present.pending);
    this.#noteDigest();
    return true;
  }

  /**
   * Makes a change durable, together with everything that was applied: one synced batch.
   *
   * @throws StorageError `disk`; whether it took effect is open, and the disk has to be opened anew
   */
  async commit(change: DiskChange): Promise<void> {
    await this.#writes.take(async () => {
      this.#mayLose((change.entries[0]?.index ?? Infinity) - 1);
      const batch = this.#db.batch();
      this.log.append(change.entries, batch);
      const handingOver = this.#state.handOver(batch);
      this.#restore.handOver(this.#meta.generation, batch);
      const members = this.#membersChanged ? this.#members : undefined;
      this.#membersChanged = false;
      const garbage = this.#garbage.splice(0);
      if (change.cutUpTo !== undefined) {
        assert(change.cutUpTo <= this.#applied, 'only applied entries are cut off');
        this.#space.cut(this.log.cutFront(change.cutUpTo, batch));
      }
      this.#meta = {
        ...this.#meta,
        ...change.hardState,
        applied: this.#applied,
        appliedTerm: this.#appliedTerm,
        cut: this.log.cut,
        cutTerm: this.log.cutTerm,
        root: this.#root,
        restore: this.#restore.open,
      };
      const outcome = { meta: this.#meta, members, state: this.#state.digest, restore: this.#restore.digest };
      // Only now: the applied index and the digests above must be those of the changes which were taken.
      if (handingOver) await handingOver;
      await this.#writer.write(batch, outcome);
      this.#settle();
      this.#state.written();
      this.#space.committed();
      this.log.written(this.#applied);
      // Not before: after a crash the disk would begin with what is being cleared.
      if (garbage.length > 0) this.#clearing.begin(garbage.map(below));
    });
  }

  /** What follows in the log is replaced by the write under way: after a failure it may be there or not. */
  #mayLose(after: LogIndex): void {
    this.#durable = { ...this.#durable, lastIndex: Math.min(this.#durable.lastIndex, after) };
  }

  /** All that was written is on the disk. */
  #settle(): void {
    this.#durable = { ...this.#meta, lastIndex: this.log.lastIndex() };
  }

  /** To be called often, by the monotonic clock: gives space back in the background. */
  tend(nowMs: number): void {
    this.#space.tend(nowMs, this.#state.prefix, this.log.firstIndex());
  }

  /** How many bytes the state takes on disk, about; what is in LevelDB's memory alone is not counted. */
  stateBytes(): Promise<number> {
    return this.#state.bytes();
  }

  /**
   * Makes the disk that of a member of a cluster. A new cluster starts from a state with this node as the only voter.
   */
  async adopt(identity: DiskIdentity, members?: Members): Promise<void> {
    assert(this.blank, 'a disk with a state belongs to one cluster for ever');
    await this.#writes.take(async () => {
      const batch = this.#db.batch();
      const first = { term: 1, commit: 1, applied: 1, appliedTerm: 1, cut: 1, cutTerm: 1 };
      this.#meta = { ...EMPTY_META, ...(members && first) };
      if (members !== undefined) {
        this.#beginAt(this.#meta, members);
        this.log.replace(1, 1, batch);
      }
      await this.#writer.write(batch, { meta: this.#meta, members, identity });
      this.#settle();
      this.#identity = identity;
    });
  }

  /** Remembers why this node takes no part any more: see `DiskIdentity`. */
  async mark(what: 'removed' | 'outdated' | 'diverged'): Promise<void> {
    await this.#identify({ [what]: true });
  }

  /**
   * Gives the node a number that was never used, as which it has promised nothing: its vote is void, log and state
   * stay.
   */
  async renumber(peer: PeerId): Promise<void> {
    await this.#identify({ peer, outdated: false }, { vote: NOBODY });
  }

  /** @param alsoWrite adds to the batch, and returns the members if they change */
  async #identify(
    change: Partial<DiskIdentity>,
    hardState: Partial<HardState> = {},
    alsoWrite: (batch: LogBatch) => Members | undefined = () => undefined,
  ): Promise<void> {
    assert(this.#identity !== undefined, 'only a member changes');
    const identity = { ...this.#identity, ...change };
    await this.#writes.take(async () => {
      const meta = { ...this.#meta, ...hardState };
      const batch = this.#db.batch();
      await this.#writer.write(batch, { meta, identity, members: alsoWrite(batch) });
      this.#identity = identity;
      this.#meta = meta;
      this.#settle();
    });
  }

  /**
   * Replaces the members by others without the cluster's consent, after the loss of its majority: what is applied is
   * first made durable. Entries that are not applied yet stay, but those that change members lose their effect. A node
   * that took no part any more (see `mark`) does so again: that may have been the mistake.
   */
  async recover(members: Members, recovery: Recovery): Promise<void> {
    const identity = { removed: false, outdated: false, diverged: false, recovery };
    await this.#identify(identity, afterLoss(this.#meta), (batch) => {
      dropMemberChanges(this.log, this.#applied + 1, batch);
      this.#members = members;
      this.#membersChanged = false;
      return members;
    });
    this.log.written(this.#applied);
  }

  #beginAt({ applied, appliedTerm }: DiskMeta, members: Members): void {
    this.#applied = applied;
    this.#appliedTerm = appliedTerm;
    this.#members = members;
    this.#membersChanged = false;
    this.#noteDigest();
  }

  /** A consistent view of what is on disk, for streaming; the caller closes it. */
  view(): StateView {
    return this.checks.view();
  }

  /**
   * Switches over to what was staged: at once, durably, and together with the log's new start.
   *
   * @param switched called in the very turn in which reads see the new state
   */
  async install(
    snapshot: SnapshotMeta,
    members: Members,
    hardState: HardState | undefined,
    switched: () => void,
    restore?: OpenRestore,
  ): Promise<void> {
    await this.#writes.take(async () => {
      const batch = this.#db.batch();
      const { index, term } = snapshot;
      this.#space.cut(this.log.bytes);
      this.#mayLose(index);
      this.log.replace(index, term, batch);
      const meta: DiskMeta = {
        ...this.#meta,
        ...hardState,
        commit: Math.max(index, this.#meta.commit, hardState?.commit ?? 0),
        applied: index,
        appliedTerm: term,
        cut: this.log.cut,
        cutTerm: this.log.cutTerm,
        generation: 1 - this.#meta.generation,
        root: 0,
        restore,
      };
      const indexes = this.staged.takeIndexes();
      await this.#writer.write(batch, { meta, members, state: indexes.state.digest, restore: indexes.restore.digest });
      this.#meta = meta;
      this.#settle();
      this.#root = 0;
      this.#restore.replace(restore, indexes.restore);
      this.#garbage = [];
      this.#state.replace(statePrefix(meta.generation, 0), indexes.state);
      this.#beginAt(meta, members);
      switched();
    });
    this.#clearing.begin([generationKeys(1 - this.#meta.generation)]);
  }

  /** Ends the work in the background. */
  async stop(): Promise<void> {
    await this.#clearing.stop();
    await this.#writes.drain();
    await this.#space.stop();
  }

  /** @throws StorageError `disk` */
  async close(): Promise<void> {
    await this.stop();
    await written(this.#db.close());
  }
}

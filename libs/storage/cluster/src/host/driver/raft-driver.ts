import { AssertionFailure, type CancelTimer, type Clock, type Log } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type {
  Entry,
  HardState,
  LogIndex,
  Message,
  PeerId,
  Raft,
  Ready,
  SnapshotMeta,
  ReadState,
  Role,
  Term,
} from 'raft-ts';
import type { WriteOp } from '@coffer/storage';
import { valuesInEntries, type BeforeStoring } from '../../disk/before-storing.ts';
import type { LevelDisk } from '../../disk/level-disk.ts';
import { withoutFormerChanges } from '../../disk/lost-majority.ts';
import type { Members } from '../../disk/members.ts';
import { isRestoreSwitch } from '../../disk/payload.codec.ts';
import type { OpenRestore } from '../../disk/restore.codec.ts';
import { CommitFlow } from './commit-flow.ts';
import { EntryApplier } from './entry-applier.ts';
import { cutUpTo, type LogLimits } from './log-limits.ts';
import { countGroup, type CommitFigures } from '../node-figures.ts';
import { RaftTimes, type RaftWatch } from './raft-times.ts';

/** What raft says about this node. */
export interface Standing {
  readonly role: Role;
  readonly leader: PeerId;
  readonly term: Term;
}

/** What the driver tells, always synchronously and in the order in which it happens. */
export interface DriverHooks {
  /** Before each look at raft: the place to propose. */
  propose(): void;
  standing(standing: Standing): void;
  /** An entry took effect; `ops` are those of a batch. */
  applied(entry: Entry, ops: readonly WriteOp[]): void;
  members(members: Members): void;
  /** A snapshot replaced the state. */
  replaced(index: LogIndex): void;
  /** A restore replaced the state; what came before it in the log took effect, each in its turn. */
  restored(index: LogIndex): void;
  readState(state: ReadState): void;
  send(messages: readonly Message[]): void;
  /** As the leader of this term. */
  sendSnapshot(to: PeerId, term: Term): void;
  /** The disk went back: see `Ready.outdated`. */
  outdated(): void;
  /** The others went back: see `Ready.diverged`. */
  diverged(): void;
  /** Nothing works any more: the disk failed. */
  failed(error: StorageError): void;
}

/** A snapshot that was received and lies beside the state. */
export interface StagedSnapshot {
  readonly meta: SnapshotMeta;
  readonly members: Members;
  readonly restore?: OpenRestore;
  readonly done: (outcome: 'installed' | 'unwanted') => void;
}

/** While nothing is written, the log is looked at every so many ticks: followers may have caught up. */
const CUT_TICKS = 50;

/**
 * How many messages are taken in while a write is under way; raft answers each, and holds the answers until it is done.
 * A cluster sends a few hundred; beyond it a peer floods, or the disk is stuck, and what is dropped comes again.
 */
const HEARD_MAX = 16_384;

const NOTHING: readonly Entry[] = [];

/**
 * Does what raft asks for, in the order that it asks: write and sync, then send, then apply. There is one write at a
 * time; what comes in meanwhile (proposals, messages, ticks) makes up the next (group commit).
 */
export class RaftDriver {
  readonly #raft: Raft;
  readonly #disk: LevelDisk;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #hooks: DriverHooks;
  readonly #limits: LogLimits;
  readonly #figures: CommitFigures;
  readonly #applier: EntryApplier;
  readonly #times: RaftTimes | undefined;
  readonly #beforeStoring: BeforeStoring | undefined;
  readonly #flow = new CommitFlow();
  #ticking: CancelTimer | undefined;
  #scheduled = false;
  #pumping = false;
  #stopped = false;
  #standing: Standing;
  /** What raft wants stored at the next occasion. */
  #hardState: HardState | undefined;
  #flushWanted = false;
  #quietTicks = 0;
  /** Messages since raft was last looked at. */
  #heard = 0;
  #writingSinceMs: number | undefined;
  #staged: StagedSnapshot | undefined;
  #idle: (() => void)[] = [];
  #flushed: (() => void)[] = [];
  /** Peers that get a snapshot, and from where on they will need the log. */
  readonly #needed = new Map<PeerId, LogIndex>();

  constructor(parts: {
    readonly raft: Raft;
    readonly disk: LevelDisk;
    readonly clock: Clock;
    readonly log: Log;
    readonly hooks: DriverHooks;
    readonly limits: LogLimits;
    readonly figures: CommitFigures;
    readonly watch?: RaftWatch | undefined;
    readonly beforeStoring?: BeforeStoring | undefined;
  }) {
    this.#raft = parts.raft;
    this.#disk = parts.disk;
    this.#clock = parts.clock;
    this.#log = parts.log;
    this.#hooks = parts.hooks;
    this.#limits = parts.limits;
    this.#figures = parts.figures;
    this.#beforeStoring = parts.beforeStoring;
    this.#applier = new EntryApplier(parts);
    this.#times = parts.watch && new RaftTimes(parts.watch, parts.clock);
    const { role, leader, term } = parts.raft.status();
    this.#standing = { role, leader, term };
  }

  get raft(): Raft {
    return this.#raft;
  }

  get standing(): Standing {
    return this.#standing;
  }

  /** See `CommitFlow`. */
  sparesRound(): boolean {
    return this.#flow.sparesRound(this.#disk.applied, this.#clock.monotonicMs());
  }

  /** For how long the present write has been under way, in milliseconds. */
  writeMs(): number {
    return this.#writingSinceMs === undefined ? 0 : this.#clock.monotonicMs() - this.#writingSinceMs;
  }

  start(tickMs: number, onTick: () => void): void {
    this.#ticking = this.#clock.every(tickMs, () => {
      this.act(() => {
        this.#raft.tick();
        onTick();
        this.#rest();
      });
    });
    this.wake();
  }

  /** Stops, and waits until the write under way is done; everything applied is on disk then. */
  async stop(): Promise<void> {
    this.#ticking?.();
    if (!this.#stopped) await this.flush();
    this.#stopped = true;
    if (this.#pumping) await new Promise<void>((resolve) => this.#idle.push(resolve));
    this.#settleStaged();
  }

  /** Stops at once, as after a failure. */
  halt(): void {
    this.#ticking?.();
    this.#stopped = true;
    this.#release(this.#flushed);
    this.#settleStaged();
  }

  /** Does something with raft and then what raft asks for. Defects end the process. */
  act(run: () => void): void {
    if (this.#stopped) return;
    try {
      run();
    } catch (error) {
      this.#fail(error);
      return;
    }
    if (this.#raft.hasReady()) this.wake();
  }

  /** A message of a peer. */
  hear(message: Message): void {
    if (this.#heard >= HEARD_MAX) return;
    this.#heard += 1;
    this.act(() => this.#raft.step(withoutFormerChanges(message, this.#disk.identity?.recovery)));
  }

  /** Looks at raft in this turn of the event loop, after what else is to be read in it. */
  wake(): void {
    if (this.#scheduled || this.#pumping || this.#stopped) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      void this.#pump();
    });
  }

  /** Resolves when everything applied so far is on disk. */
  async flush(): Promise<void> {
    if (this.#stopped || (!this.#disk.behind && !this.#pumping)) return;
    await new Promise<void>((resolve) => {
      this.#flushed.push(resolve);
      this.#flushWanted = true;
      this.wake();
    });
  }

  /** A received snapshot is complete and verified: hand it to raft. */
  offer(staged: StagedSnapshot, message: Message): void {
    if (this.#stopped) {
      staged.done('unwanted');
      return;
    }
    this.#staged = staged;
    this.act(() => this.#raft.step(message));
    this.wake();
  }

  /** Keeps the log from an index on for a peer, within bounds; undefined ends it. */
  need(peer: PeerId, from: LogIndex | undefined): void {
    if (from === undefined) this.#needed.delete(peer);
    else this.#needed.set(peer, from);
  }

  async #pump(): Promise<void> {
    if (this.#pumping || this.#stopped) return;
    this.#pumping = true;
    try {
      while (!this.#stopped) {
        this.#hooks.propose();
        if (this.#raft.hasReady()) {
          const writing = this.#process(this.#raft.ready());
          if (writing !== undefined) await writing;
        } else if (this.#flushWanted) {
          await this.#flushNow();
        } else {
          // Nothing is awaited from the look at the queue to here, so that nothing can slip in between unseen.
          break;
        }
      }
      this.#settleStaged();
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#pumping = false;
      this.#release(this.#idle);
    }
  }

  async #flushNow(): Promise<void> {
    this.#flushWanted = false;
    const waiting = this.#flushed;
    this.#flushed = [];
    if (this.#disk.behind || this.#hardState !== undefined || this.#cut() !== undefined) await this.#commit(NOTHING);
    this.#release(waiting);
  }

  #process(ready: Ready): Promise<void> | undefined {
    this.#heard = 0;
    if (ready.status !== undefined) {
      this.#standing = ready.status;
      this.#times?.stands(ready.status.role);
      this.#hooks.standing(ready.status);
    }
    if (ready.rival !== undefined) {
      this.#log.error('ignoring a second peer that claims leadership of this term', { peer: ready.rival });
    }
    if (ready.outdated === true) this.#hooks.outdated();
    if (ready.diverged === true) this.#hooks.diverged();
    if (ready.hardState !== undefined) {
      this.#hardState = ready.hardState;
      this.#flow.tells(ready.hardState.commit);
    }
    if (ready.earlyMessages.length > 0) this.#hooks.send(ready.earlyMessages);
    if (ready.committed.some(replacesState)) return this.#writeAndSwitch(ready);
    // A commit index alone waits for the next write: after a crash the leader tells it again.
    if (ready.entries.length === 0 && !ready.mustSync && ready.snapshot === undefined) {
      this.#finish(ready, ready.committed);
      return undefined;
    }
    return this.#writeAndFinish(ready);
  }

  async #writeAndFinish(ready: Ready): Promise<void> {
    // Their clients need not wait for the disk of later entries, and others hear just now that they are committed.
    const appliesFirst = this.#standing.role === 'leader' && mayApplyFirst(ready);
    if (appliesFirst) {
      this.#apply(ready.committed);
      // Before the write, which may cut the log up to there.
      this.#raft.appliedTo(this.#disk.applied);
    }
    if (ready.entries.length > 0 || ready.mustSync) await this.#commit(ready.entries);
    if (ready.snapshot !== undefined) await this.#install(ready.snapshot.meta);
    if (!this.#stopped) this.#finish(ready, appliesFirst ? NOTHING : ready.committed);
  }

  /**
   * Stores the commit index before a restore takes effect. After a crash, the node may have only the seal of the
   * restored state, so it could not unseal the former one to hear that index from a leader.
   */
  async #writeAndSwitch(ready: Ready): Promise<void> {
    await this.#commit(ready.entries);
    if (ready.snapshot !== undefined) await this.#install(ready.snapshot.meta);
    if (!this.#stopped) this.#finish(ready, ready.committed);
  }

  #finish(ready: Ready, committed: readonly Entry[]): void {
    this.#send(ready.messages);
    if (committed.length > 0) this.#apply(committed);
    this.#raft.advance();
    if (committed.length > 0) this.#raft.appliedTo(this.#disk.applied);
    for (const state of ready.readStates) this.#hooks.readState(state);
  }

  #apply(committed: readonly Entry[]): void {
    const knownMs = this.#clock.monotonicMs();
    this.#flow.applied(committed.length, knownMs);
    this.#quietTicks = 0;
    for (const entry of committed) this.#applier.apply(entry);
    this.#times?.applied(this.#disk.applied, knownMs);
  }

  #send(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    const snapshots = messages.filter((message) => message.kind === 'snapshot');
    this.#hooks.send(snapshots.length === 0 ? messages : messages.filter((message) => message.kind !== 'snapshot'));
    for (const { to, term } of snapshots) this.#hooks.sendSnapshot(to, term);
  }

  async #commit(entries: readonly Entry[]): Promise<void> {
    const hardState = this.#hardState;
    this.#hardState = undefined;
    const cut = this.#cut();
    const startMs = this.#clock.monotonicMs();
    this.#writingSinceMs = startMs;
    const hook = this.#beforeStoring;
    if (hook) for (const value of valuesInEntries(hook.key, entries)) await hook.run(value);
    await this.#disk.commit({
      entries,
      ...(hardState === undefined ? {} : { hardState }),
      ...(cut === undefined ? {} : { cutUpTo: cut }),
    });
    this.#writingSinceMs = undefined;
    const tookMs = this.#clock.monotonicMs() - startMs;
    countGroup(this.#figures, this.#standing.role === 'leader' ? entries.length : 0, tookMs);
    this.#times?.synced(entries, startMs, tookMs);
  }

  #cut(): LogIndex | undefined {
    return cutUpTo(this.#disk, this.#limits, () => this.#neededFrom());
  }

  /** The first index that a follower which is alive still needs. */
  #neededFrom(): LogIndex {
    let needed = Number.MAX_SAFE_INTEGER;
    for (const from of this.#needed.values()) needed = Math.min(needed, from);
    if (this.#standing.role !== 'leader') return needed;
    for (const { recentlyActive, match, peer, state } of this.#raft.status().progress) {
      if (recentlyActive && state !== 'snapshot' && peer !== this.#raft.status().id)
        needed = Math.min(needed, match + 1);
    }
    return needed;
  }

  async #install(meta: SnapshotMeta): Promise<void> {
    const staged = this.#staged;
    this.#staged = undefined;
    if (staged === undefined || staged.meta.index !== meta.index || staged.meta.term !== meta.term) {
      staged?.done('unwanted');
      this.#raft.snapshotFailed();
      return;
    }
    const hardState = this.#hardState;
    this.#hardState = undefined;
    const switched = (): void => {
      // In the turn in which reads see the new state: no cache may outlive the old one.
      this.#raft.snapshotInstalled(meta);
      this.#figures.snapshotsInstalled++;
      this.#log.info('installed a snapshot from the leader', { index: meta.index });
      this.#hooks.members(staged.members);
      this.#hooks.replaced(meta.index);
    };
    try {
      await this.#disk.install(meta, staged.members, hardState, switched, staged.restore);
    } catch (error) {
      // Else the leader would wait for ever for word of it.
      staged.done('unwanted');
      throw error;
    }
    staged.done('installed');
  }

  /** Tells who waits for it that a staged snapshot will not be installed. */
  #settleStaged(): void {
    this.#staged?.done('unwanted');
    this.#staged = undefined;
  }

  /** Writes applied changes to the disk when no other batch has taken them along for two ticks. */
  #rest(): void {
    this.#disk.tend(this.#clock.monotonicMs());
    this.#quietTicks++;
    if (this.#quietTicks < 2) return;
    if (!this.#disk.behind && (this.#quietTicks % CUT_TICKS !== 0 || this.#cut() === undefined)) return;
    this.#flushWanted = true;
    this.wake();
  }

  #release(waiting: (() => void)[]): void {
    for (const resolve of waiting.splice(0)) resolve();
  }

  #fail(error: unknown): void {
    this.halt();
    if (error instanceof StorageError) {
      this.#hooks.failed(error);
      return;
    }
    const defect =
      error instanceof AssertionFailure
        ? error
        : new AssertionFailure('the raft driver does not throw', { cause: error });
    // Out of every promise and callback, so that nobody can swallow it: it ends the process.
    queueMicrotask(() => {
      throw defect;
    });
  }
}

const replacesState = (entry: Entry): boolean => entry.kind === 'data' && isRestoreSwitch(entry.data);

/** Whether the committed entries are plain ones that were on the disk before this `Ready`, in a reign that goes on. */
function mayApplyFirst({ committed, entries, status }: Ready): boolean {
  const firstNew = entries[0]?.index ?? 0;
  return !status && committed.length > 0 && committed.every(({ kind, index }) => kind === 'data' && index < firstNew);
}

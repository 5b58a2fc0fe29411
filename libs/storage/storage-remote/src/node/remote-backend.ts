import { sleep } from '@coffer/kernel';
import type { CancelTimer, Clock, Log, MaybePromise, Random } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type {
  AppliedListener,
  Backend,
  Epoch,
  KeyRange,
  MeetNode,
  ListOptions,
  NodeAddress,
  Reader,
  WriteBatch,
  WriteOp,
  WriteResult,
} from '@coffer/storage';
import { closedError } from '../closed-error.ts';
import { Throttled } from '../refused.ts';
import { Unreachable } from '../remote-store.ts';
import type { Dated, Feed, LockStore, RemoteStore } from '../remote-store.ts';
import { AppliedFeed } from './applied-feed.ts';
import { refuseBatch, sizeOf } from './batch-size.ts';
import { DataWatch } from './data-watch.ts';
import type { Refusals } from './data-watch.ts';
import { GroupWriter } from './group-writer.ts';
import { LockElection } from './lock-election.ts';
import { SharedRun } from './shared-run.ts';
import { TRIAL_KEY } from './write-trial.ts';

/** What is done before this node leads; nothing where it is left out. */
export interface BeforeLeading {
  /** @throws StorageError where this node must not lead */
  admit(store: Reader): Promise<void>;
  /** What to write before anything else. */
  firstWrite(store: Reader): Promise<readonly WriteOp[]>;
}

export interface RemoteBackendParts {
  readonly store: RemoteStore;
  /** Undefined where this node is the only one (no `ha_enabled`). */
  readonly lock: LockStore | undefined;
  /** See `ElectionParts.leaseMs`. */
  readonly leaseMs?: number;
  readonly self: NodeAddress;
  readonly beforeLeading?: BeforeLeading;
  /** Meets the node that the lock names. Left out, as where there is no lock: no other node is known to lead. */
  readonly meet?: MeetNode;
  /** See `ElectionParts.releaseOf`; left out, as by programs without the cluster's keys: undefined. */
  readonly releaseOf?: (epoch: Epoch) => string | undefined;
  /** See `HaCoordinator.knowsTime`; left out: it is not asked. */
  readonly knowsTime?: () => boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** The store is asked for news so often even if nobody wants to know, in milliseconds. */
const POLL_MS = 1000;
/** How long a read waits for a store that does not answer, in milliseconds. */
const READ_MS_MAX = 5000;
const ASK_AGAIN_MS = 100;
const THROTTLED_PAUSE_MS = 300;

/**
 * A node on a database that others share: it keeps nothing itself. Values are read from the database; what this node
 * has not heard of by the feed is held back, so that caches above are told of a change before anybody sees it.
 */
export class RemoteBackend implements Backend {
  readonly kind: string;
  readonly ha: LockElection;
  readonly #parts: RemoteBackendParts;
  readonly #feed: AppliedFeed;
  readonly #writer: GroupWriter;
  readonly #data: DataWatch;
  readonly #pulls: SharedRun;
  /** Reads something while reads fail: clients may have gone elsewhere, and somebody has to notice the end of it. */
  readonly #probes: SharedRun;
  /** The epoch that this node writes under. */
  #reign: Epoch | undefined;
  #cancel: CancelTimer | undefined;
  #answeredMs: number;
  #answerMs = 0;
  #askedMs: number | undefined;
  #closed = false;
  #responses = 0;
  #admit: (() => Promise<void>) | undefined;
  /** Rejects each read that waits for the store. */
  readonly #reads = new Set<(error: StorageError) => void>();

  constructor(parts: RemoteBackendParts) {
    const { store, clock, log, lock } = parts;
    this.#parts = parts;
    this.kind = store.kind;
    this.#answeredMs = clock.monotonicMs();
    this.#feed = new AppliedFeed(clock, log);
    this.#data = new DataWatch(clock, log);
    this.ha = new LockElection({
      ...parts,
      lock: lock && watchedLock(lock, this.#data),
      meet: parts.meet ?? meetNobody,
      knowsTime: parts.knowsTime ?? (() => true),
      releaseOf: parts.releaseOf ?? (() => undefined),
      storeEpoch: async () => (await store.head()).epoch,
      admit: async () => {
        await this.#admit?.();
        await parts.beforeLeading?.admit(this);
      },
      takeOver: (epoch) => this.#takeOver(epoch),
      begin: async (epoch) => {
        this.#reign = epoch;
        this.#writer.begin(epoch);
        const ops = (await parts.beforeLeading?.firstWrite(this)) ?? [];
        if (ops.length > 0) await this.#writer.write({ ops, epoch });
      },
      end: async () => {
        this.#reign = undefined;
        this.#writer.end();
        await this.#writer.settled();
      },
    });
    this.#writer = new GroupWriter({
      ...parts,
      feed: this.#feed,
      data: this.#data,
      lost: (epoch, why) => this.ha.lost(epoch, why),
    });
    this.#pulls = new SharedRun(() => this.#pull());
    this.#probes = new SharedRun(async () => {
      await this.#readCurrent(() => store.get(TRIAL_KEY));
    });
    store.onHint(() => {
      // While its lease holds, only this node writes: it would read each of its own groups back.
      if (!this.ha.leaseHolds()) this.#look();
    });
    if (lock && lock.kind !== store.kind) log.info('the active node is elected in another store', { kind: lock.kind });
  }

  /** Connects. @throws StorageError, Unreachable */
  async open(): Promise<void> {
    const { store, lock, clock } = this.#parts;
    await store.open();
    await lock?.open();
    await this.#feed.begin(await store.head(), (after) => store.feed(after));
    this.#cancel = clock.every(POLL_MS, () => this.#look());
  }

  /** Sets what is asked before `BeforeLeading.admit`, and throws where this node must not lead. */
  admitBy(admit: (() => Promise<void>) | undefined): void {
    this.#admit = admit;
  }

  // ---- reading

  get(key: string): Promise<Uint8Array | undefined> {
    return this.#read(() => this.#parts.store.get(key));
  }

  list(prefix: string, options: ListOptions = {}): Promise<string[]> {
    if (options.limit !== undefined && options.limit <= 0) return Promise.resolve([]);
    return this.#read(() => this.#parts.store.list(prefix, options));
  }

  keys(range: KeyRange): Promise<string[]> {
    if (range.limit !== undefined && range.limit <= 0) return Promise.resolve([]);
    return this.#read(() => this.#parts.store.keys(range));
  }

  /** The time by the database's clock, in milliseconds since 1970; NaN where it tells none. @throws Unreachable */
  databaseMs(): Promise<number> {
    return this.#parts.store.nowMs();
  }

  /** For how long the database has answered nothing, in milliseconds. It is asked at least once a second. */
  silentMs(): number {
    return this.#parts.clock.monotonicMs() - this.#answeredMs;
  }

  /** What the last answer took, or the wait for it, or what the next one has taken by now, in milliseconds. */
  answerMs(): number {
    const waitingMs = this.#askedMs === undefined ? 0 : this.#parts.clock.monotonicMs() - this.#askedMs;
    return Math.max(this.#answerMs, waitingMs);
  }

  /** How often the database has responded to a read, or about the lock. */
  get responses(): number {
    return this.#responses + this.ha.responses;
  }

  /** On a standby that is cut off from the database: fails the reads that wait for it, and the group under way. */
  abandonCalls(): void {
    for (const reject of this.#reads) reject(new StorageError('no-leader', 'the storage cannot be reached'));
    this.#writer.abandon();
  }

  /** See `DataWatch.failingMs`. */
  dataFailsMs(): number {
    return this.#data.failingMs();
  }

  refusals(): Refusals {
    return this.#data.refusals();
  }

  /** Whether the database refuses every write, as far as this node knows: only the active one writes. */
  get refusesWrites(): boolean {
    return this.#writer.refused;
  }

  /** See `AppliedFeed.wentBack`. */
  get wentBack(): boolean {
    return this.#feed.wentBack;
  }

  /** Reads until the store answers, and waits until this node knows of what was read. */
  async #read<T>(ask: () => Promise<Dated<T>>): Promise<T> {
    for (;;) {
      const { epoch } = this.#feed;
      const { value, index } = await this.#patiently(() => this.#readCurrent(ask));
      if (index > this.#feed.index) {
        // What this node wrote itself, its writer is about to tell.
        if (this.#reign === undefined) this.#look();
        await this.#feed.until(index, READ_MS_MAX);
      }
      // After a restore, another epoch may have reached the same index with other writes.
      if (epoch === this.#feed.epoch) return value;
    }
  }

  /**
   * Rejects a state that is older than what this node has announced, since caches would keep its values for good.
   * Either the next poll announces a rollback, or this connection leads to another server than that of the polls.
   */
  #readCurrent<T>(ask: () => Promise<Dated<T>>): Promise<Dated<T>> {
    const announced = this.#feed.index;
    return this.#data.note('read', async () => {
      const found = await ask();
      if (found.index >= announced) return found;
      this.#poll();
      throw new Unreachable('the database returned an outdated state: stop any former primary that still responds');
    });
  }

  async #patiently<T>(ask: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    const { clock } = this.#parts;
    const untilMs = clock.monotonicMs() + READ_MS_MAX;
    const abandoned = Promise.withResolvers<never>();
    this.#refuseClosed();
    this.#reads.add(abandoned.reject);
    try {
      for (;;) {
        let pauseMs = ASK_AGAIN_MS;
        try {
          const result = await Promise.race([ask(), abandoned.promise]);
          this.#responses++;
          return result;
        } catch (error) {
          if (error instanceof Throttled && clock.monotonicMs() < untilMs) pauseMs = THROTTLED_PAUSE_MS;
          else if (!(error instanceof Unreachable)) throw error;
          if (signal?.aborted)
            throw new StorageError('deadline', 'the request was canceled before the storage responded');
          if (clock.monotonicMs() >= untilMs)
            throw new StorageError('no-leader', 'the storage cannot be reached', { cause: error });
        }
        await Promise.race([sleep(clock, pauseMs), abandoned.promise]);
        this.#refuseClosed();
      }
    } finally {
      this.#reads.delete(abandoned.reject);
    }
  }

  /**
   * While the lease of the active node holds, nobody else can have written, and its own state is the newest as soon as
   * it knows of its own group under way: standbys may have seen that before the answer has come here. Elsewhere the
   * store is asked for news, once for all reads that wait.
   */
  readBarrier(signal?: AbortSignal): MaybePromise<void> {
    this.#refuseClosed();
    if (!this.ha.leaseHolds()) return this.#askForNews(signal);
    const underWay = this.#writer.underWay();
    return underWay && this.#afterOwn(underWay, signal);
  }

  #askForNews(signal: AbortSignal | undefined): Promise<void> {
    return this.#patiently(() => this.#pulls.pass(), signal);
  }

  /** Waits for the group under way: no reader can have seen anything newer when the read barrier was asked for. */
  async #afterOwn(underWay: Promise<boolean>, signal: AbortSignal | undefined): Promise<void> {
    const late = Promise.withResolvers<boolean>();
    const cancel = this.#parts.clock.after(READ_MS_MAX, () => late.resolve(false));
    const written = await Promise.race([underWay, late.promise]);
    cancel();
    if (!written) await this.#askForNews(signal);
  }

  subscribe(listener: AppliedListener): () => void {
    return this.#feed.subscribe(listener);
  }

  appliedIndex(): number {
    return this.#feed.index;
  }

  // ---- following

  /** See `AppliedFeed.reload`. */
  reload(): void {
    this.#feed.reload();
  }

  /** Everything new, up to where the store stands now. */
  async #pull(): Promise<void> {
    for (;;) {
      const reign = this.#reign;
      const since = this.#feed.index;
      const news = await this.#ask(since);
      if (reign !== undefined && reign === this.#reign) {
        if (news.head.epoch !== reign) this.ha.lost(reign, 'another node has claimed the storage');
        // No index is used twice in an epoch: `checkHistory` relies on that.
        else if (news.head.index < since) this.ha.lost(reign, 'the storage was rolled back');
      }
      if (news.head.epoch !== this.#feed.epoch)
        await this.#feed.checkHistory(since, news.head, (after) => this.#ask(after));
      this.#feed.follow(since, news);
      if (this.#feed.index >= news.head.index) return;
    }
  }

  async #ask(since: number): Promise<Feed> {
    const { store, clock } = this.#parts;
    const askedMs = (this.#askedMs = clock.monotonicMs());
    try {
      const news = await this.#data.note('poll', () => store.feed(since));
      this.#answeredMs = clock.monotonicMs();
      return news;
    } finally {
      this.#answerMs = clock.monotonicMs() - askedMs;
      this.#askedMs = undefined;
    }
  }

  #look(): void {
    if (this.#closed) return;
    this.#poll();
    if (this.#data.readsFail())
      this.#probes
        .pass()
        .catch((error: unknown) => this.#parts.log.debug('a storage health check read failed', { error }));
  }

  #poll(): void {
    this.#pulls.pass().catch((error: unknown) => {
      if (!this.#closed) this.#parts.log.debug('failed to poll the storage for changes', { error });
    });
  }

  async #takeOver(epoch: Epoch): Promise<boolean> {
    const head = await this.#patiently(() => this.#data.note('claim', () => this.#parts.store.claim(epoch)));
    if (head.epoch !== epoch) return false;
    await this.#patiently(() => this.#pulls.pass());
    return this.#feed.index === head.index;
  }

  // ---- writing

  write(batch: WriteBatch): Promise<WriteResult> {
    if (this.#closed) return Promise.reject(closedError());
    const state = this.ha.state();
    if (state.role !== 'active')
      return Promise.reject(new StorageError('not-active', 'this node is not the active node'));
    return this.#writer.write(batch);
  }

  refuseSize(ops: readonly WriteOp[]): StorageError | undefined {
    return refuseBatch(ops, sizeOf(ops), this.#parts.store.limits);
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    await this.ha.stop();
    this.#closed = true;
    this.#cancel?.();
    this.#feed.close();
    await this.#parts.lock?.close();
    await this.#parts.store.close();
  }

  #refuseClosed(): void {
    if (this.#closed) throw closedError();
  }
}

/** The same lock, whose refused writes are noted. */
const watchedLock = (lock: LockStore, data: DataWatch): LockStore => ({
  kind: lock.kind,
  open: () => lock.open(),
  read: () => lock.read(),
  write: (record, over) => data.note('lock', () => lock.write(record, over)),
  onHint: (listener) => lock.onHint(listener),
  close: () => lock.close(),
});

const meetNobody: MeetNode = () => Promise.reject(new Unreachable('this node has no cluster port'));

import { Worker } from 'node:worker_threads';
import { sleep } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import { ChangeTable } from '@coffer/core-pipeline/change-table';
import { loadCopyDescriptor } from './copy-descriptor.ts';
import { Handover, noneTaken } from './handover.ts';
import { loopLoad } from './loop-load.ts';
import type { FromReader, ReaderTask, TlsSettings } from './messages.ts';
import type { Habit, Relief } from './moves.ts';
import { ReaderLink } from './reader-link.ts';
import type { RelayTarget } from './reader-link.ts';
import { READER_PROGRAM } from './reader-thread.work.ts';

/** Clients may send so long what they were about to send when the threads began to end, in milliseconds. */
const REST_MS = 500;
/** Requests that are worked on may take so long, in milliseconds. Streams would keep a thread for ever. */
const WORK_MS_MAX = 5000;
const LOOK_MS = 50;
/** Until another takes the place of a thread that failed, in milliseconds. */
const REPLACE_MS = 1000;
/** Threads that began for a load end when they had no connection and no call for so long, in milliseconds. */
const UNWANTED_MS = 60_000;

/** A listener whose connections may go to threads. */
export interface SharedListener extends RelayTarget {
  /** Undefined: plain HTTP. */
  readonly secure: TlsSettings | undefined;
  /** All that it has, those in threads too. */
  readonly connectionCount: number;
  relieveBy(relief: Relief): void;
}

/** How many reader threads a node has, and when. */
export interface ReaderSettings {
  /** The most. A load of writes calls for all of them. */
  readonly count: number;
  /** A load of repeated reads calls for these: the main thread answers its share of them. */
  readonly countForReads: number;
  /**
   * False: they begin when repeated reads, or writes, keep the main thread busy, and end when none has a connection.
   */
  readonly isStanding: boolean;
}

/** One thread would only become the busiest in the place of the main one, and take much more memory for it. */
export const DRAFTING_THREADS_MIN = 2;

/** Whether a node's threads draft writes (docs/design/drafts.md). */
export const draftsWrites = ({ count }: ReaderSettings): boolean => count >= DRAFTING_THREADS_MIN;

export interface ReaderThreadsDeps {
  readonly clock: Clock;
  readonly log: Log;
  /** Left out: `startReader`. */
  readonly start?: typeof startReader;
  /** Of the main thread. Left out: `loopLoad`. */
  readonly isBusy?: () => boolean;
}

const SOURCE = `
import { parentPort, workerData } from 'node:worker_threads';
const { runReader } = await import(workerData.program);
runReader(parentPort, workerData.task);
`;

/** Starts a thread, which soon says that it is ready. */
export function startReader(task: ReaderTask): Worker {
  const source = new URL(`data:text/javascript,${encodeURIComponent(SOURCE)}`);
  return new Worker(source, { workerData: { program: READER_PROGRAM, task }, name: 'reader' });
}

interface Thread {
  readonly worker: Worker;
  readonly link: ReaderLink;
}

/** A load that has called for threads. */
interface Demand {
  /** The most that it has called for. */
  count: number;
  /** Since the last look. */
  wasSeen: boolean;
  readonly stopLooking: CancelTimer;
}

/**
 * Threads that serve connections beside the main one. They hold answers and tokens in clear text, so that they end
 * when the node is sealed.
 */
export class ReaderThreads {
  readonly #settings: ReaderSettings;
  readonly #deps: ReaderThreadsDeps;
  readonly #isBusy: () => boolean;
  #listeners: readonly SharedListener[] = [];
  #threads = new Set<Thread>();
  /** Of the unsealed state; see `ReaderTask`. */
  #changes: ChangeTable | undefined;
  #copying: ReturnType<typeof loadCopyDescriptor> | undefined;
  /** Undefined: no load has called for threads. */
  #demand: Demand | undefined;

  constructor(settings: ReaderSettings, deps: ReaderThreadsDeps) {
    this.#settings = settings;
    this.#deps = deps;
    this.#isBusy = deps.isBusy ?? loopLoad();
  }

  /** @param listeners those that are open by now */
  relieve(listeners: readonly SharedListener[]): void {
    const { count, isStanding } = this.#settings;
    if (count === 0) return;
    this.#listeners = listeners;
    for (const [number, listener] of listeners.entries())
      listener.relieveBy({
        isStanding,
        drafts: draftsWrites(this.#settings),
        isWanted: (habit) => this.#isWanted(habit),
        take: (socket, habit) => this.#emptiest(0, habit)?.take(socket, number),
      });
    this.#fill();
  }

  /**
   * The node was unsealed, or serves another state: threads that are there go on. Or it was sealed: they end as soon as
   * what they brought is answered.
   *
   * @param changes of the node's state, the same each time; undefined: it is sealed
   */
  follow(changes: SharedArrayBuffer | undefined): void {
    this.#changes = changes && new ChangeTable(changes);
    for (const { link } of this.#threads) link.forget();
    if (changes) this.#fill();
    else void this.end();
  }

  /** A listener has new certificates. It may be one that threads do not relieve. */
  renewTls(listener: SharedListener): void {
    const index = this.#listeners.indexOf(listener);
    const { secure } = listener;
    if (index >= 0 && secure) for (const { link } of this.#threads) link.renew(index, secure);
  }

  /** Resolves when no thread is left. */
  end(): Promise<void> {
    this.#changes = undefined;
    return this.#endAll();
  }

  #isWanted(habit: Habit): boolean {
    if (!this.#changes) return false;
    if (this.#demand) this.#demand.wasSeen = true;
    const count = habit === 'writes' ? this.#settings.count : this.#settings.countForReads;
    if (count > this.#called && this.#isBusy()) this.#beginForLoad(count, habit);
    // Connections never change threads: the first that is ready would keep all writers.
    if (habit === 'writes' && [...this.#threads].filter(({ link }) => link.isReady).length < count) return false;
    // With a lead of one, a move would only turn it round.
    return this.#emptiest(2, habit) !== undefined;
  }

  #beginForLoad(count: number, load: Habit): void {
    this.#deps.log.info('reader threads begin: the main thread is busy, and requests repeat', { load, inAll: count });
    (this.#demand ??= this.#watchDemand()).count = count;
    this.#fill();
  }

  #watchDemand(): Demand {
    const { clock, log } = this.#deps;
    const look = (): void => {
      const isUsed = demand.wasSeen || [...this.#threads].some(({ link }) => link.count > 0);
      demand.wasSeen = false;
      if (isUsed) return;
      log.info('reader threads have no work, and end');
      void this.#endAll();
    };
    const demand = { count: 0, wasSeen: true, stopLooking: clock.every(UNWANTED_MS, look) };
    return demand;
  }

  /**
   * The thread with the fewest connections, if the main one has at least `lead` more. Beside other nodes the main one
   * keeps no share: it has the read rounds, and reads of its own would make more of them. Nor does it keep writers: it
   * has the commits of all.
   */
  #emptiest(lead: number, habit: Habit | undefined): ReaderLink | undefined {
    let emptiest: ReaderLink | undefined;
    let own = this.#listeners.reduce((sum, { connectionCount }) => sum + connectionCount, 0);
    for (const { link } of this.#threads) {
      own -= link.count;
      if (link.hasRoom && link.count < (emptiest?.count ?? Number.POSITIVE_INFINITY)) emptiest = link;
    }
    const keepsShare = this.#changes?.isAlone === true && habit !== 'writes';
    return emptiest && keepsShare && emptiest.count + lead > own ? undefined : emptiest;
  }

  /** How many threads an unsealed node is to have now. */
  get #called(): number {
    return this.#settings.isStanding ? this.#settings.count : (this.#demand?.count ?? 0);
  }

  /** Undefined: no threads are to be there. */
  get #served(): SharedArrayBuffer | undefined {
    return this.#called > 0 && this.#listeners.length > 0 ? this.#changes?.memory : undefined;
  }

  #fill(): void {
    if (!this.#served) return;
    this.#startMissing().catch((error: unknown) => {
      this.#deps.log.error('reader threads cannot begin: the main thread serves their connections', { error });
    });
  }

  async #startMissing(): Promise<void> {
    const copy = await (this.#copying ??= loadCopyDescriptor());
    const changes = this.#served;
    while (changes && this.#threads.size < this.#called) {
      const task = { changes, doors: this.#listeners.map(({ secure }) => secure), taken: noneTaken() };
      this.#start(task, new Handover(copy, task.taken));
    }
  }

  #start(task: ReaderTask, handover: Handover): void {
    const { clock, log, start = startReader } = this.#deps;
    const worker = start(task);
    const link = new ReaderLink(this.#listeners, handover, (instructions) => worker.postMessage(instructions));
    const thread = { worker, link };
    this.#threads.add(thread);
    worker.unref();
    worker.on('message', (messages: readonly FromReader[]) => link.hear(messages));
    worker.on('error', (error) => log.error('a reader thread failed; another takes its place', { error }));
    worker.on('exit', () => {
      link.close();
      if (this.#threads.delete(thread)) clock.after(REPLACE_MS, () => this.#fill());
    });
  }

  async #endAll(): Promise<void> {
    this.#demand?.stopLooking();
    this.#demand = undefined;
    const threads = this.#threads;
    this.#threads = new Set();
    await Promise.all([...threads].map((thread) => this.#end(thread)));
  }

  async #end({ worker, link }: Thread): Promise<void> {
    const { clock, log } = this.#deps;
    const beganMs = clock.monotonicMs();
    link.retire();
    for (let tookMs = 0; link.count > 0 && tookMs < WORK_MS_MAX; tookMs = clock.monotonicMs() - beganMs) {
      if (tookMs > REST_MS) link.closeResting();
      await sleep(clock, LOOK_MS);
    }
    if (link.count > 0) log.warn('a reader thread ends with connections that are in use', { count: link.count });
    await worker.terminate();
  }
}

import { Worker } from 'node:worker_threads';
import { WaitQueue, assert, systemClock } from '@coffer/kernel';
import { workForCore } from '@coffer/core-engine-host';
import type { Client, OffLoop } from '@coffer/core-api';
import type { Clock, QueueLimits } from '@coffer/kernel';
import { RequestError, overloaded } from '@coffer/sdk';
import type { OffLoopWork } from '@coffer/sdk';

export interface OffLoopSettings {
  readonly threadsMax: number;
  /** How much may wait; without limit if left out. */
  readonly waiting?: QueueLimits;
  /** Times the waits. */
  readonly clock?: Clock;
  /** How far each thread stands back behind the rest of the server, as `nice` counts: 0 to 19. */
  readonly niceness?: readonly number[];
}

interface Task {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

interface Reply {
  readonly value?: unknown;
  readonly error?: unknown;
}

/*
 * Linux has priorities for each thread, found by its id. Elsewhere a priority is the whole process's, which must not
 * stand back: then the threads run as the others do, as also where the system forbids it.
 */
const WORKER_SOURCE = `
import { existsSync, readlinkSync } from 'node:fs';
import { setPriority } from 'node:os';
import { parentPort, workerData } from 'node:worker_threads';
// As in the main thread: no secret shares a buffer with other data.
Buffer.poolSize = 0;
const SELF = '/proc/thread-self';
try {
  if (workerData.niceness > 0 && existsSync(SELF)) setPriority(Number(readlinkSync(SELF).split('/').at(-1)), workerData.niceness);
} catch {
  // It only runs sooner than it should.
}
parentPort.on('message', async ({ module, name, args }) => {
  try {
    const run = (await import(module))[name];
    if (typeof run !== 'function') throw new TypeError(module + ' exports no function ' + name);
    parentPort.postMessage({ value: await run(...args) });
  } catch (error) {
    parentPort.postMessage({ error });
  }
});
`;

interface Thread {
  readonly worker: Worker;
  readonly niceness: number;
  /** Given to somebody, who is about to begin or at work. */
  taken: boolean;
  task?: Task;
}

/** A few threads, started when first needed, and a line in which clients take turns. */
export class OffLoopPool implements OffLoop {
  readonly #settings: OffLoopSettings;
  readonly #threads: Thread[] = [];
  readonly #queue: WaitQueue<Thread>;
  #closed = false;

  constructor(settings: OffLoopSettings) {
    assert(settings.threadsMax > 0, 'the pool has a thread');
    this.#settings = settings;
    const error = overloaded("too many operations are queued for this node's worker threads; try again");
    const { clock = systemClock, waiting } = settings;
    this.#queue = new WaitQueue({ lengthMax: Infinity, ...waiting, clock, error });
  }

  async run<A extends readonly unknown[], T>(work: OffLoopWork<A, T>, args: A, client?: Client): Promise<T> {
    if (this.#closed) throw new Error('the worker pool is closed');
    if (client?.signal.aborted) throw new RequestError('gateway-timeout');
    const thread = this.#take() ?? (await this.#queue.wait(undefined, client));
    return new Promise<T>((resolve, reject) => {
      // The function's own type is the caller's contract.
      thread.task = { resolve: resolve as (value: unknown) => void, reject };
      thread.worker.ref();
      thread.worker.postMessage({ module: work.module.href, name: work.name, args });
    });
  }

  /** A thread without work; a new one while there may be more. */
  #take(): Thread | undefined {
    let free = this.#threads.find(({ taken }) => !taken);
    if (!free && this.#threads.length < this.#settings.threadsMax) this.#threads.push((free = this.#start()));
    if (free) free.taken = true;
    return free;
  }

  #next(): void {
    const free = this.#queue.length > 0 ? this.#take() : undefined;
    if (free) this.#queue.grant(free);
  }

  #start(): Thread {
    const source = new URL(`data:text/javascript,${encodeURIComponent(WORKER_SOURCE)}`);
    const left = [...(this.#settings.niceness ?? [])];
    for (const { niceness: own } of this.#threads) if (left.includes(own)) left.splice(left.indexOf(own), 1);
    const [niceness = 0] = left;
    // It goes on for others than the engine that asked first.
    const worker = workForCore(() => new Worker(source, { workerData: { niceness } }));
    const thread: Thread = { worker, niceness, taken: false };
    worker.unref();
    worker.on('message', (reply: Reply) => {
      const task = this.#finish(thread);
      if ('error' in reply) task?.reject(reply.error);
      else task?.resolve(reply.value);
      this.#next();
    });
    worker.on('error', (error: Error) => this.#lost(thread, error));
    // Closed, or ended by what ran on it: whoever waits for the answer must not wait forever.
    worker.on('exit', () => this.#lost(thread, new Error('the worker thread exited')));
    return thread;
  }

  #lost(thread: Thread, error: Error): void {
    const at = this.#threads.indexOf(thread);
    if (at !== -1) this.#threads.splice(at, 1);
    this.#finish(thread)?.reject(error);
    if (!this.#closed) this.#next();
  }

  #finish(thread: Thread): Task | undefined {
    const { task } = thread;
    thread.taken = false;
    delete thread.task;
    thread.worker.unref();
    return task;
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#queue.rejectAll(new Error('the worker pool is closed'));
    await Promise.all([...this.#threads].map(({ worker }) => worker.terminate()));
  }
}

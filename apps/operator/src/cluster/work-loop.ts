import { backoffMs } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import type { Place } from './cluster.ts';

/** Work on one object. @returns in how many milliseconds to look again; undefined for when it changes */
export type Work = (place: Place) => Promise<number | undefined>;

interface Task {
  readonly place: Place;
  cancel: CancelTimer;
  isRunning: boolean;
  /** It changed while it was looked at. */
  isChanged: boolean;
  failures: number;
}

const RETRY_MS_MIN = 1000;
const RETRY_MS_MAX = 60_000;

/** Looks at objects when they change, and again and again: never at one twice at a time. */
export class WorkLoop {
  readonly #work: Work;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #tasks = new Map<string, Task>();
  readonly #running = new Set<Promise<void>>();
  #isEnding = false;

  constructor(work: Work, clock: Clock, log: Log) {
    this.#work = work;
    this.#clock = clock;
    this.#log = log;
  }

  /** The object is new, another one, or gone. */
  changed(place: Place): void {
    const key = `${place.namespace}/${place.name}`;
    const task = this.#tasks.get(key) ?? {
      place,
      cancel: () => undefined,
      isRunning: false,
      isChanged: false,
      failures: 0,
    };
    this.#tasks.set(key, task);
    if (task.isRunning) task.isChanged = true;
    else this.#later(key, task, 0);
  }

  /** What is under way is done to its end. */
  async stop(): Promise<void> {
    this.#isEnding = true;
    for (const { cancel } of this.#tasks.values()) cancel();
    await Promise.all(this.#running);
  }

  #later(key: string, task: Task, delayMs: number): void {
    task.cancel();
    if (this.#isEnding) return;
    task.cancel = this.#clock.after(delayMs, () => {
      const run = this.#run(key, task).finally(() => this.#running.delete(run));
      this.#running.add(run);
    });
  }

  async #run(key: string, task: Task): Promise<void> {
    task.isRunning = true;
    task.isChanged = false;
    let againMs: number | undefined;
    try {
      againMs = await this.#work(task.place);
      task.failures = 0;
    } catch (error) {
      againMs = backoffMs(task.failures++, RETRY_MS_MIN, RETRY_MS_MAX);
      this.#log.error('failed to reconcile an object; retrying', { ...task.place, againMs, error });
    }
    task.isRunning = false;
    if (task.isChanged) this.#later(key, task, 0);
    else if (againMs === undefined) this.#tasks.delete(key);
    else this.#later(key, task, againMs);
  }
}

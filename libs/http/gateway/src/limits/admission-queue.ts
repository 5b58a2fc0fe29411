import { FairQueue } from '@coffer/kernel';

type Task = () => void;

/** Tasks of which a limited number start per event loop iteration, round-robin by client address. */
export class AdmissionQueue {
  /** Tasks per iteration. */
  limit: number;
  /** The connection limit bounds both queues. */
  readonly #normal = new FairQueue<Task>(Number.POSITIVE_INFINITY);
  readonly #priority = new FairQueue<Task>(Number.POSITIVE_INFINITY);
  #isPriorityNext = true;
  #started = 0;

  constructor(limit: number) {
    this.limit = limit;
  }

  get length(): number {
    return this.#normal.length + this.#priority.length;
  }

  get isHalfUsed(): boolean {
    return this.#started * 2 >= this.limit;
  }

  /** Counts a task that the caller starts itself. @returns false if it has to be queued */
  tryStart(): boolean {
    if (this.length > 0 || this.#started >= this.limit) return false;
    this.#started += 1;
    return true;
  }

  /**
   * @param hasPriority such tasks get every second start, so they cannot starve the others
   * @returns removes the task, unless it has started
   */
  push(address: string, task: Task, hasPriority = false): () => void {
    const queue = hasPriority ? this.#priority : this.#normal;
    queue.push(address, task);
    return () => queue.remove(address, task);
  }

  /** Starts the tasks of a new iteration. @returns how many */
  runIteration(): number {
    this.#started = this.run(this.limit);
    return this.#started;
  }

  /** Starts up to `count` tasks, whatever the limit. @returns how many */
  run(count: number): number {
    let started = 0;
    for (; started < count && this.length > 0; started++) {
      const usesPriority: boolean = this.#priority.length > 0 && (this.#isPriorityNext || this.#normal.length === 0);
      this.#isPriorityNext = !usesPriority;
      (usesPriority ? this.#priority : this.#normal).shift()?.();
    }
    return started;
  }
}

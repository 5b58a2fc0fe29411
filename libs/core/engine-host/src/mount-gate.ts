import type { MountGate } from '@coffer/core-api';
import { assert } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';

/**
 * Counts the requests that are within an instance of a mount. Closed, it lets nobody in: the way to the mount must be
 * looked up anew, or the active node asked.
 */
export class CountingMountGate implements MountGate {
  #inside = 0;
  #closed = false;
  /** How often it was closed. */
  #closings = 0;
  readonly #waiting = new Set<() => void>();

  get inside(): number {
    return this.#inside;
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#closings++;
  }

  open(): void {
    this.#closed = false;
  }

  /** @returns a pass for `leave` @throws StorageError `not-active`: nothing was done */
  enter(): number {
    if (this.#closed) throw changed();
    this.#inside++;
    return this.#closings;
  }

  /** Something that a request within set off, and that may outlast it. Ends with `leave`, too. */
  stay(): void {
    assert(this.#inside > 0, 'who stays is within the mount');
    this.#inside++;
  }

  leave(): void {
    this.#inside--;
    assert(this.#inside >= 0, 'who leaves a mount has entered it');
    if (this.#inside > 0) return;
    for (const resolve of this.#waiting) resolve();
    this.#waiting.clear();
  }

  /**
   * Confirms that the data read since `pass` was given is all of one form, not half old and half new.
   *
   * @throws StorageError `not-active` where the gate was closed since `pass` was given
   */
  confirm(pass: number): void {
    if (pass !== this.#closings) throw changed();
  }

  /** Resolves when nobody is inside. */
  empty(): Promise<void> {
    if (this.#inside === 0) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.add(resolve));
  }
}

const changed = (): StorageError =>
  new StorageError('not-active', 'the request was not applied: the mount is being changed');

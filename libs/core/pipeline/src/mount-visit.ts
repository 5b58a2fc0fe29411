import type { LiveMount } from '@coffer/core-api';

/** A request's stay within a mount, which is not changed or removed meanwhile. */
export class MountVisit {
  readonly #gate: LiveMount['gate'];
  #pass: number | undefined;

  /** Enters the mount. @throws as `MountGate.enter` */
  constructor(gate: LiveMount['gate']) {
    this.#gate = gate;
    this.#pass = gate?.enter();
  }

  /** Undefined outside of the mount, and where it has no gate. */
  get pass(): number | undefined {
    return this.#pass;
  }

  /** Leaves the mount until `wait` is over. @throws what `wait` throws, and as `MountGate.enter` */
  async awayFor(wait: () => Promise<void>): Promise<void> {
    this.leave();
    await wait();
    this.#pass = this.#gate?.enter();
  }

  leave(): void {
    if (this.#pass !== undefined) this.#gate?.leave();
    this.#pass = undefined;
  }
}

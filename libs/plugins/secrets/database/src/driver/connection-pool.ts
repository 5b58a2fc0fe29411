import { Semaphore } from '@coffer/kernel';
import type { CancelTimer, Clock } from '@coffer/kernel';

export interface PoolSettings<C> {
  readonly openMax: number;
  /** Connections that are kept though nothing uses them. */
  readonly idleMax: number;
  /** 0: for ever. */
  readonly lifetimeMs: number;
  /** @throws what keeps it from opening */
  readonly open: (signal: AbortSignal) => Promise<C>;
  /** Does not throw; what is under way on the connection fails. */
  readonly close: (connection: C) => void;
  readonly isOpen: (connection: C) => boolean;
}

interface Pooled<C> {
  readonly connection: C;
  /** Monotonic milliseconds. */
  readonly openedMs: number;
  usedMs: number;
}

/** Firewalls forget connections that say nothing, and whoever uses one then waits in vain. In milliseconds. */
const IDLE_MS_MAX = 60_000;
/** The queue has no limit of length or time, so only a signal ends a wait. */
const ABORTED = new Error('the wait for a connection was aborted');

/**
 * A bounded number of connections that are used one at a time, for drivers whose client library has no pool that can be
 * given up.
 */
export class ConnectionPool<C> {
  readonly #settings: PoolSettings<C>;
  readonly #clock: Clock;
  readonly #idle: Pooled<C>[] = [];
  readonly #permits: Semaphore;
  #isRetired = false;
  #cancelSweep: CancelTimer | undefined;

  constructor(settings: PoolSettings<C>, clock: Clock) {
    this.#settings = settings;
    this.#clock = clock;
    this.#permits = new Semaphore({ permits: settings.openMax, lengthMax: Infinity, clock, error: () => ABORTED });
  }

  /**
   * Runs `work` on a connection of its own. One on which it fails is closed, since nobody knows what state it is in.
   *
   * @throws what `work` and `open` throw; the reason of the signal
   */
  async use<T>(until: AbortSignal, work: (connection: C) => Promise<T>): Promise<T> {
    try {
      return await this.#permits.run({ connection: { remoteAddress: '' }, signal: until }, () =>
        this.#run(until, work),
      );
    } catch (error) {
      throw error === ABORTED ? until.reason : error;
    }
  }

  async #run<T>(until: AbortSignal, work: (connection: C) => Promise<T>): Promise<T> {
    const pooled = await this.#take(until);
    const { connection } = pooled;
    const close = (): void => this.#settings.close(connection);
    until.addEventListener('abort', close, { once: true });
    try {
      until.throwIfAborted();
      const result = await work(connection);
      this.#giveBack(pooled);
      return result;
    } catch (error) {
      close();
      // The connection was closed under it: what it says of that is of no use.
      throw until.aborted ? until.reason : error;
    } finally {
      until.removeEventListener('abort', close);
    }
  }

  /** Closes each connection as soon as nobody uses it. */
  retire(): void {
    this.#isRetired = true;
    this.#sweep();
  }

  /** A connection is opened only if none is idle, so the permits also limit the open ones. */
  async #take(until: AbortSignal): Promise<Pooled<C>> {
    until.throwIfAborted();
    for (let idle = this.#idle.pop(); idle; idle = this.#idle.pop()) {
      if (this.#isGood(idle)) return idle;
      this.#settings.close(idle.connection);
    }
    const connection = await this.#settings.open(until);
    const nowMs = this.#clock.monotonicMs();
    return { connection, openedMs: nowMs, usedMs: nowMs };
  }

  #giveBack(pooled: Pooled<C>): void {
    pooled.usedMs = this.#clock.monotonicMs();
    if (this.#isRetired || this.#idle.length >= this.#settings.idleMax || !this.#isGood(pooled)) {
      this.#settings.close(pooled.connection);
      return;
    }
    this.#idle.push(pooled);
    this.#cancelSweep ??= this.#clock.after(IDLE_MS_MAX, () => this.#sweep());
  }

  /** Closes what nobody needs any more. */
  #sweep(): void {
    this.#cancelSweep?.();
    this.#cancelSweep = undefined;
    const kept = this.#isRetired ? [] : this.#idle.filter((pooled) => this.#isGood(pooled));
    const gone = this.#idle.filter((pooled) => !kept.includes(pooled));
    this.#idle.splice(0, this.#idle.length, ...kept);
    for (const { connection } of gone) this.#settings.close(connection);
    if (kept.length > 0) this.#cancelSweep = this.#clock.after(IDLE_MS_MAX, () => this.#sweep());
  }

  #isGood({ connection, openedMs, usedMs }: Pooled<C>): boolean {
    const { lifetimeMs, isOpen } = this.#settings;
    const nowMs = this.#clock.monotonicMs();
    return isOpen(connection) && nowMs - usedMs < IDLE_MS_MAX && (lifetimeMs <= 0 || nowMs - openedMs < lifetimeMs);
  }
}

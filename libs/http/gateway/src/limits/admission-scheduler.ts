import type { HandshakeTurns } from '@coffer/handshakes';
import { systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { AcceptBacklog } from './accept-backlog.ts';
import { AdmissionQueue } from './admission-queue.ts';

/** Requests of authenticated connections per iteration; fewer if recent ones were slow to parse. */
const AUTHENTICATED_MAX = 64;
const AUTHENTICATED_MS_MAX = 5;
/** How much of the highest cost still counts after each cheaper request. */
const COST_DECAY = 0.9;
/** Other requests, and TLS handshakes, per iteration. Each may take milliseconds. */
const UNAUTHENTICATED_MAX = 2;
const HANDSHAKES_MAX = 2;
/** Authenticated clients count as active for this long after a request. */
const ACTIVE_MS = 100;
/** While they are, unauthenticated work pauses three times as long as it ran: it gets a quarter of the time. */
const PAUSE_FACTOR = 3;
/** An iteration can be long for other reasons. */
const PAUSE_MS_MAX = 10;
/** Twice what a client needs, a handshake and a request, so that the rate grows while clients authenticate. */
const CREDITS_PER_CLIENT = 4;
const CREDITS_MAX = 256;
const CREDITS_PER_ITERATION = 12;
/** While connections arrive, unauthenticated work starts only this often. */
const ACCEPTING_MS_MAX = 10;
const PROBE_ADDRESSES_MAX = 64;

/**
 * Spreads requests and TLS handshakes over event loop iterations, so that timers, peers and other clients are served
 * however many arrive at once. Unauthenticated work is throttled. What tells a fleet from a flood is that its clients
 * authenticate: each one earns credits, and a credit admits one task beyond the throttle.
 */
export class AdmissionScheduler implements HandshakeTurns {
  readonly accepts: AcceptBacklog;
  readonly #clock: Clock;
  readonly #authenticated: AdmissionQueue;
  readonly #unauthenticated: AdmissionQueue;
  readonly #handshakes = new AdmissionQueue(HANDSHAKES_MAX);
  readonly #authenticatedMax: number;
  readonly #isNearConnectionLimit: () => boolean;
  /** The least recently seen is the first. */
  readonly #probeAddresses = new Set<string>();
  #credits = 0;
  #highestCostMs = 0;
  #lastAuthenticatedMs = Number.NEGATIVE_INFINITY;
  #lastUnauthenticatedMs = Number.NEGATIVE_INFINITY;
  /** When the throttled work of this iteration began. */
  #throttledSinceMs: number | undefined;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  #isScheduled = false;
  #hasTimer = false;

  constructor(
    authenticatedMax: number = AUTHENTICATED_MAX,
    unauthenticatedMax: number = UNAUTHENTICATED_MAX,
    clock: Clock = systemClock,
    isNearConnectionLimit: () => boolean = () => false,
  ) {
    this.#isNearConnectionLimit = isNearConnectionLimit;
    this.#clock = clock;
    this.accepts = new AcceptBacklog(clock);
    this.#authenticatedMax = authenticatedMax;
    this.#authenticated = new AdmissionQueue(authenticatedMax);
    this.#unauthenticated = new AdmissionQueue(unauthenticatedMax);
  }

  /** A client has logged in, or shown its connection's first valid token. */
  clientAuthenticated(address: string): void {
    this.#credits = Math.min(CREDITS_MAX, this.#credits + CREDITS_PER_CLIENT);
    // Applications check the health too, and would crowd the priority queues.
    this.#probeAddresses.delete(address);
    if (this.#hasBacklog) this.#schedule();
  }

  /** Gives the address priority: before its handshake, nothing else identifies the next health probe. */
  probeReceived(address: string): void {
    const addresses = this.#probeAddresses;
    addresses.delete(address);
    const [oldest = address] = addresses.add(address);
    if (addresses.size > PROBE_ADDRESSES_MAX) addresses.delete(oldest);
  }

  /** For a request that another queue admits. */
  authenticatedRequestReceived(): void {
    this.#lastAuthenticatedMs = this.#clock.monotonicMs();
  }

  /** Whether an authenticated client has sent a request recently. */
  get hasActiveClients(): boolean {
    return this.#clock.monotonicMs() - this.#lastAuthenticatedMs <= ACTIVE_MS;
  }

  /** Counts a request that starts now. @returns false if the caller has to `enqueue` it */
  tryAdmit(isAuthenticated: boolean): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (!isAuthenticated && (nowMs < this.#pausedUntilMs || this.#yieldsToAccepts(nowMs))) return false;
    const queue = isAuthenticated ? this.#authenticated : this.#unauthenticated;
    if (!queue.tryStart()) return false;
    if (isAuthenticated) this.#lastAuthenticatedMs = nowMs;
    else {
      this.#throttledSinceMs ??= nowMs;
      this.#lastUnauthenticatedMs = nowMs;
    }
    // Not at the first: under light load, the loop may sleep after each request.
    if (queue.isHalfUsed) this.#schedule();
    return true;
  }

  /**
   * Calls `start` in a later iteration.
   *
   * @param isProbe such requests queue apart from the others of their address, which may be a proxy's
   */
  enqueue(isAuthenticated: boolean, address: string, start: () => void, isProbe = false): void {
    if (isAuthenticated) this.#authenticated.push(address, start);
    else this.#unauthenticated.push(isProbe ? `${address} probe` : address, start, this.#probeAddresses.has(address));
    this.#schedule();
  }

  waitForHandshake(address: string, start: () => void): () => void {
    this.#schedule();
    return this.#handshakes.push(address, start, this.#probeAddresses.has(address));
  }

  /** Runs a request's synchronous work. If that is slow, the next iterations admit fewer. @throws what it throws */
  time(isAuthenticated: boolean, work: () => void): void {
    const beganMs = this.#clock.monotonicMs();
    work();
    if (!isAuthenticated) return;
    this.#highestCostMs = Math.max(this.#clock.monotonicMs() - beganMs, this.#highestCostMs * COST_DECAY);
    const fitting = Math.floor(AUTHENTICATED_MS_MAX / this.#highestCostMs);
    this.#authenticated.limit = Math.min(this.#authenticatedMax, Math.max(1, fitting));
  }

  get #hasBacklog(): boolean {
    return this.#unauthenticated.length + this.#handshakes.length > 0;
  }

  #yieldsToAccepts(nowMs: number): boolean {
    const { isDraining, isAccepting } = this.accepts;
    // Near the limit, the connections that a drain accepts would evict those whose requests it holds back.
    if (isDraining && !this.#isNearConnectionLimit()) return true;
    return isAccepting && nowMs - this.#lastUnauthenticatedMs < ACCEPTING_MS_MAX;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#runIteration();
    });
  }

  #runIteration(): void {
    const nowMs = this.#clock.monotonicMs();
    if (this.#throttledSinceMs !== undefined && this.hasActiveClients)
      this.#pausedUntilMs = nowMs + Math.min(PAUSE_MS_MAX, PAUSE_FACTOR * (nowMs - this.#throttledSinceMs));
    this.#throttledSinceMs = undefined;
    if (this.#authenticated.runIteration() > 0) {
      this.#lastAuthenticatedMs = nowMs;
      this.#schedule();
    }
    if (this.#yieldsToAccepts(nowMs)) this.#schedule();
    else if (this.#runThrottled(nowMs) + this.#spendCredits() > 0) {
      this.#lastUnauthenticatedMs = nowMs;
      this.#schedule();
    } else if (this.#hasBacklog) this.#scheduleAfter(this.#pausedUntilMs - nowMs);
  }

  /** @returns how many tasks started */
  #runThrottled(nowMs: number): number {
    if (nowMs < this.#pausedUntilMs) return 0;
    const started = this.#handshakes.runIteration() + this.#unauthenticated.runIteration();
    if (started > 0) this.#throttledSinceMs = nowMs;
    return started;
  }

  /** Requests go first: their header timeout is running. @returns how many tasks started */
  #spendCredits(): number {
    const available = Math.min(this.#credits, CREDITS_PER_ITERATION);
    const requests = this.#unauthenticated.run(available);
    const started = requests + this.#handshakes.run(available - requests);
    // Credits are not saved up for a later flood.
    this.#credits = this.#hasBacklog ? this.#credits - started : 0;
    return started;
  }

  #scheduleAfter(delayMs: number): void {
    if (this.#hasTimer) return;
    this.#hasTimer = true;
    this.#clock.after(delayMs, () => {
      this.#hasTimer = false;
      this.#schedule();
    });
  }
}

import type { AnsweredRequest } from '@coffer/core-pipeline';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import type { Meter } from '@coffer/metrics';

const SAMPLE_MS = 100;
/** About half of the default election timeout. */
const STALL_MS = 500;
const ROUTES_PER_STALL_MAX = 5;

/** Measures the event loop's delay, and logs each stall with the requests that were in progress. */
export class StallMonitor {
  readonly #clock: Clock;
  readonly #meter: Pick<Meter, 'count' | 'took'>;
  readonly #log: Pick<Log, 'warn'>;
  readonly #loggedRoutes = new Set<string>();
  #cancel: CancelTimer | undefined;
  #dueMs = Infinity;
  /** The last stall began no later than this. */
  #stalledAtMs = -Infinity;

  constructor(clock: Clock, meter: Pick<Meter, 'count' | 'took'>, log: Pick<Log, 'warn'>) {
    this.#clock = clock;
    this.#meter = meter;
    this.#log = log;
  }

  start(): void {
    this.#dueMs = this.#clock.monotonicMs() + SAMPLE_MS;
    this.#cancel = this.#clock.every(SAMPLE_MS, () => this.#sample());
  }

  stop(): void {
    this.#cancel?.();
    this.#dueMs = Infinity;
  }

  /** Logs the route's pattern, since a path can contain a token. The request ID leads to the audit entry. */
  served({ request, pattern = '', tookMs }: AnsweredRequest, mountPath: string): void {
    if (tookMs < STALL_MS) return;
    const nowMs = this.#clock.monotonicMs();
    // The request that caused the stall can end before the timer fires.
    if (nowMs - this.#dueMs >= STALL_MS) this.#sample();
    const route = `${request.operation} ${mountPath}${pattern}`;
    const logged = this.#loggedRoutes;
    if (nowMs - tookMs > this.#stalledAtMs || logged.has(route) || logged.size >= ROUTES_PER_STALL_MAX) return;
    logged.add(route);
    this.#log.warn('a request was in progress during the stall', { route, requestId: request.id });
  }

  #sample(): void {
    const nowMs = this.#clock.monotonicMs();
    const delayMs = Math.max(0, nowMs - this.#dueMs);
    this.#meter.took('runtime.event_loop_delay', delayMs);
    if (delayMs >= STALL_MS) {
      this.#stalledAtMs = this.#dueMs;
      this.#loggedRoutes.clear();
      this.#meter.count('runtime.event_loop_stalls');
      this.#log.warn('the process stalled: it was paused, starved of CPU or busy', { pauseMs: Math.round(delayMs) });
    }
    this.#dueMs = nowMs + SAMPLE_MS;
  }
}

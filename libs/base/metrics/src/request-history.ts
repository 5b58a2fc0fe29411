import type { CancelTimer, Clock } from '@coffer/kernel';
import { Timing } from './timing.ts';

/** What a node served in one minute, or in the part of the current minute that has passed. */
export interface HistorySample {
  /** Wall-clock milliseconds. */
  readonly endMs: number;
  readonly durationMs: number;
  readonly requests: number;
  /** Responses with a 4xx status. */
  readonly clientErrors: number;
  /** Responses with a 5xx status. */
  readonly serverErrors: number;
  /** Undefined without requests. */
  readonly p50Ms: number | undefined;
  readonly p99Ms: number | undefined;
  /** The latest count; undefined if there is none. */
  readonly leases: number | undefined;
}

const SAMPLES_MAX = 60;
/** The lease count is polled more often than it is sampled, because a poll only starts the next count. */
const TICK_MS = 10_000;
const TICKS_PER_SAMPLE = 6;

type HistoryClock = Pick<Clock, 'every' | 'nowMs' | 'monotonicMs'>;

/** The last hour of a node's requests, by the minute. Its memory does not grow with the load. */
export class RequestHistory {
  readonly #clock: HistoryClock;
  readonly #leases: () => number | undefined;
  readonly #completed: HistorySample[] = [];
  #startMs: number;
  #latency = new Timing();
  #clientErrors = 0;
  #serverErrors = 0;

  /** @param leases returns the latest count without waiting */
  constructor(clock: HistoryClock, leases: () => number | undefined) {
    this.#clock = clock;
    this.#leases = leases;
    this.#startMs = clock.monotonicMs();
  }

  /** Completes a sample each minute. @returns stops it */
  start(): CancelTimer {
    let ticks = 0;
    return this.#clock.every(TICK_MS, () => {
      if (++ticks % TICKS_PER_SAMPLE === 0) this.#complete();
      else this.#leases();
    });
  }

  /** @param status of the HTTP response */
  record(status: number, latencyMs: number): void {
    this.#latency.observe(latencyMs);
    if (status >= 500) this.#serverErrors++;
    else if (status >= 400) this.#clientErrors++;
  }

  /** Oldest first. The last one is the current minute. */
  samples(): readonly HistorySample[] {
    return [...this.#completed, this.#current()];
  }

  #current(): HistorySample {
    const requests = this.#latency.count;
    const [p50Ms, p99Ms] = requests === 0 ? [] : this.#latency.quantiles([0.5, 0.99]);
    return {
      endMs: this.#clock.nowMs(),
      durationMs: this.#clock.monotonicMs() - this.#startMs,
      requests,
      clientErrors: this.#clientErrors,
      serverErrors: this.#serverErrors,
      p50Ms,
      p99Ms,
      leases: this.#leases(),
    };
  }

  #complete(): void {
    const sample = this.#current();
    if (this.#completed.push(sample) >= SAMPLES_MAX) this.#completed.shift();
    this.#startMs += sample.durationMs;
    this.#latency = new Timing();
    this.#clientErrors = 0;
    this.#serverErrors = 0;
  }
}

const rounded = (ms: number | undefined): number | null => (ms === undefined ? null : Number(ms.toPrecision(3)));

/** The response of `sys/metrics?format=history`. */
export const historyJson = (nodeId: string, samples: readonly HistorySample[]): string =>
  JSON.stringify({
    node_id: nodeId,
    samples: samples.map((sample) => ({
      end_time: new Date(sample.endMs).toISOString(),
      seconds: Math.round(sample.durationMs) / 1000,
      requests: sample.requests,
      client_errors: sample.clientErrors,
      server_errors: sample.serverErrors,
      latency_p50_ms: rounded(sample.p50Ms),
      latency_p99_ms: rounded(sample.p99Ms),
      leases: sample.leases ?? null,
    })),
  });

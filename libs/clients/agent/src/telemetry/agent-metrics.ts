import { allowsMetric } from '@coffer/config';
import type { TelemetryConfig } from '@coffer/config';
import type { Clock } from '@coffer/kernel';
import { DEFAULT_METRICS, GAUGES } from '@coffer/metrics';
import type { Figures } from '@coffer/metrics';
import type { AgentKind } from '../config/agent-config.ts';

/** By Vault's names. Its proxy has `proxy` in the place of `{kind}`, and `agent` in the others, too. */
const COUNTERS = {
  '{kind}.auth.success': 'Successful auto-auth logins.',
  '{kind}.auth.failure': 'Failed auto-auth logins.',
  'agent.proxy.success': 'Proxied requests with a response status below 400.',
  'agent.proxy.client_error': 'Proxied requests that the server rejected.',
  'agent.proxy.error': 'Proxied requests that got no response from the server.',
  'agent.cache.hit': 'Requests served from the cache.',
  'agent.cache.miss': 'Requests that missed the cache and were forwarded to the server.',
} as const;

type CounterName = keyof typeof COUNTERS;

/** The JSON tells what was counted in the last interval that is over, as that of a server does. */
const INTERVAL_MS = 10_000;

/** What an agent counts. It keeps no timer: an agent at rest does not wake for it. */
export class AgentMetrics {
  readonly #kind: AgentKind;
  readonly #config: TelemetryConfig | undefined;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #startMs: number;
  readonly #totals = new Map<CounterName, number>();
  /** Of the interval that runs and the one before, by their numbers. */
  readonly #intervals = new Map<number, Map<CounterName, number>>();
  /** Whether the last login gave a token that is not known to be gone. */
  isAuthenticated = false;

  constructor(kind: AgentKind, config: TelemetryConfig | undefined, clock: Pick<Clock, 'monotonicMs'>) {
    this.#kind = kind;
    this.#config = config;
    this.#clock = clock;
    this.#startMs = clock.monotonicMs();
  }

  count(name: CounterName): void {
    const now = this.#interval();
    const running = this.#intervals.get(now) ?? new Map<CounterName, number>();
    this.#intervals.set(now, running);
    for (const counts of [this.#totals, running]) counts.set(name, (counts.get(name) ?? 0) + 1);
    for (const number of this.#intervals.keys()) if (number < now - 1) this.#intervals.delete(number);
  }

  /** Each counter is there from the start: alerts do not see the step of one that begins at 1. */
  figures(): Figures {
    const { rss, heapUsed } = process.memoryUsage();
    const told = this.#intervals.get(Math.max(this.#interval() - 1, 0));
    const runtime = (name: keyof typeof GAUGES, value: number, labels = {}) =>
      this.#family(name, GAUGES[name].help, { value, labels });
    return {
      gauges: [
        ...this.#family('{kind}.authenticated', '1 while the agent is logged in.', {
          value: Number(this.isAuthenticated),
        }),
        ...runtime('runtime.alloc_bytes', heapUsed),
        ...runtime('runtime.sys_bytes', rss),
        ...runtime('runtime.info', 1, {
          node_version: process.versions.node,
          openssl_version: process.versions.openssl,
        }),
      ],
      counters: (Object.keys(COUNTERS) as CounterName[]).flatMap((name) =>
        this.#family(name, COUNTERS[name], { value: this.#totals.get(name) ?? 0, interval: told?.get(name) ?? 0 }),
      ),
      summaries: [],
    };
  }

  #interval(): number {
    return Math.floor((this.#clock.monotonicMs() - this.#startMs) / INTERVAL_MS);
  }

  /** None where a filter hides it. */
  #family<T extends object>(own: string, help: string, figure: T) {
    const name = `${this.#config?.prefix ?? DEFAULT_METRICS.prefix}.${own.replace('{kind}', this.#kind)}`;
    if (this.#config && !allowsMetric(this.#config, name)) return [];
    return [{ name, help, series: [{ labels: {}, ...figure }] }];
  }
}

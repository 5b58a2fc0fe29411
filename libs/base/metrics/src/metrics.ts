import type { CancelTimer, Clock } from '@coffer/kernel';
import type { Distribution, Family, Figures, Labels, Value } from './figures.ts';
import { COUNTERS, GAUGES, SUMMARIES } from './metric-list.ts';
import type {
  CounterLabels,
  CounterName,
  GaugeLabels,
  GaugeName,
  MetricDeclaration,
  SummaryLabels,
  SummaryName,
} from './metric-list.ts';
import type { Meter } from './meter.ts';
import type { Reading } from './reading.ts';
import { Timing } from './timing.ts';

export interface MetricsOptions {
  /** What names begin with. */
  readonly prefix: string;
  /** Sets of labels that a metric may have. */
  readonly seriesMax: number;
  /** Whether a metric is told at all, by its whole dotted name. */
  readonly allows: (name: string) => boolean;
}

export const DEFAULT_METRICS: MetricsOptions = { prefix: 'vault', seriesMax: 500, allows: () => true };

/** Hears of each duration at once. */
export type TimingListener = (name: string, labels: Labels, value: number) => void;

const INTERVAL_MS = 10_000;
const INTERVALS_PER_PERIOD = 6;
const QUANTILES = [0.5, 0.9, 0.99];
const NO_LABELS: Labels = {};

interface Series<T> {
  readonly labels: Labels;
  readonly kept: T;
}

interface Counted {
  value: number;
  /** At the begin of the interval that runs. */
  before: number;
  /** Counted in the last interval that is over. */
  interval: number;
}

/** The figures of a process: what was counted and timed since its start, and what is read when somebody asks. */
export class Metrics implements Meter {
  readonly #options: MetricsOptions;
  readonly #counters = new Map<CounterName, Map<string, Series<Counted>>>();
  readonly #timings = new Map<SummaryName, Map<string, Series<Timing>>>();
  readonly #gauges = new Map<GaugeName, Map<string, Series<{ value: number }>>>();
  readonly #listeners = new Set<TimingListener>();
  readonly #stop: CancelTimer;
  #intervals = 0;

  constructor(clock: Pick<Clock, 'every'>, options: MetricsOptions = DEFAULT_METRICS) {
    this.#options = options;
    for (const name of namesOf(COUNTERS)) if (!declared(name).labels) this.#counted(name, NO_LABELS);
    for (const name of namesOf(SUMMARIES)) if (!declared(name).labels) this.#timing(name, NO_LABELS);
    this.#stop = clock.every(INTERVAL_MS, () => this.#endInterval());
  }

  count<N extends CounterName>(name: N, ...[labels = NO_LABELS]: CounterLabels<N>): void {
    this.#count(1, name, labels);
  }

  begin<N extends CounterName>(name: N, ...[labels = NO_LABELS]: CounterLabels<N>): void {
    this.#counted(name, labels);
  }

  set<N extends GaugeName>(name: N, value: number, ...[labels = NO_LABELS]: GaugeLabels<N>): void {
    const kept = this.#seriesOf(this.#gauges, name, labels, () => ({ value }));
    if (kept) kept.value = value;
  }

  took<N extends SummaryName>(name: N, value: number, ...[labels = NO_LABELS]: SummaryLabels<N>): void {
    this.#took(1, name, value, labels);
  }

  times(times: number): Pick<Meter, 'count' | 'took'> {
    return {
      count: (name, ...[labels = NO_LABELS]) => this.#count(times, name, labels),
      took: (name, value, ...[labels = NO_LABELS]) => this.#took(times, name, value, labels),
    };
  }

  #count(times: number, name: CounterName, labels: Labels): void {
    const counted = this.#counted(name, labels);
    if (counted) counted.value += times;
  }

  #took(times: number, name: SummaryName, value: number, labels: Labels): void {
    this.#timing(name, labels)?.observe(value, times);
    if (this.#listeners.size === 0) return;
    const whole = this.#nameOf(name, labels);
    if (!this.#options.allows(whole)) return;
    const left = labelsLeft(name, labels);
    for (let told = 0; told < times; told++) for (const listener of this.#listeners) listener(whole, left, value);
  }

  /** @returns ends it */
  onTook(listener: TimingListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * All figures.
   *
   * @param readings looked up by the caller just now
   * @param cluster the name of the cluster, as far as known
   */
  figures(readings: readonly Reading[], cluster: string): Figures {
    const read = (names: Readonly<Record<string, MetricDeclaration>>): (Value & { readonly name: MetricName })[] =>
      readings.filter(({ name }) => Object.hasOwn(names, name));
    // Until one is over, the first interval is told, as in Vault.
    const isFirst = this.#intervals === 0;
    const counted = [...this.#counters].flatMap(([name, series]) =>
      [...series.values()].map(({ labels, kept }) => ({
        name,
        labels,
        value: kept.value,
        interval: isFirst ? kept.value : kept.interval,
      })),
    );
    const totals = read(COUNTERS).map((reading) => ({ ...reading, interval: 0 }));
    const isRead = new Set(totals.map(({ name }) => name));
    const timed = [...this.#timings].flatMap(([name, series]) =>
      [...series.values()].map(({ labels, kept }) => ({ name, labels, ...distributionOf(kept, isFirst) })),
    );
    const set = [...this.#gauges].flatMap(([name, series]) =>
      [...series.values()].map(({ labels, kept }) => ({ name, labels, value: kept.value })),
    );
    return {
      gauges: this.#families([...read(GAUGES), ...set], cluster),
      counters: this.#families([...counted.filter(({ name }) => !isRead.has(name)), ...totals], cluster),
      summaries: this.#families(timed, cluster),
    };
  }

  close(): void {
    this.#stop();
    this.#listeners.clear();
  }

  #counted(name: CounterName, labels: Labels): Counted | undefined {
    return this.#seriesOf(this.#counters, name, labels, () => ({ value: 0, before: 0, interval: 0 }));
  }

  #timing(name: SummaryName, labels: Labels): Timing | undefined {
    return this.#seriesOf(this.#timings, name, labels, () => new Timing(declared(name).hasHistogram));
  }

  /** Undefined beyond the limit of sets of labels: whoever mounts a thousand engines gets no thousand histograms. */
  #seriesOf<N, T>(all: Map<N, Map<string, Series<T>>>, name: N, labels: Labels, make: () => T): T | undefined {
    let series = all.get(name);
    if (!series) all.set(name, (series = new Map()));
    const key = labels === NO_LABELS ? '' : Object.values(labels).join('\n');
    const found = series.get(key);
    if (found || series.size >= this.#options.seriesMax) return found?.kept;
    const kept = make();
    series.set(key, { labels, kept });
    return kept;
  }

  #endInterval(): void {
    const isPeriodOver = ++this.#intervals % INTERVALS_PER_PERIOD === 0;
    for (const series of this.#timings.values()) {
      for (const { kept } of series.values()) {
        kept.endInterval();
        if (isPeriodOver) kept.endPeriod();
      }
    }
    for (const series of this.#counters.values()) {
      for (const { kept } of series.values()) {
        kept.interval = kept.value - kept.before;
        kept.before = kept.value;
      }
    }
  }

  #nameOf(name: MetricName, labels: Labels): string {
    const filled = name.replace(/\{(\w+)\}/g, (_, label: string) => (labels[label] ?? '').replaceAll('/', '-'));
    return declared(name).isBare ? filled : `${this.#options.prefix}.${filled}`;
  }

  /** By their whole names, in the order of the alphabet. */
  #families<S extends { readonly name: MetricName; readonly labels: Labels }>(
    series: readonly S[],
    cluster: string,
  ): readonly Family<S>[] {
    const families = new Map<string, { readonly help: string; readonly series: S[] }>();
    for (const one of series) {
      const name = this.#nameOf(one.name, one.labels);
      if (!this.#options.allows(name)) continue;
      const { help, ofCluster } = declared(one.name);
      const family = families.get(name) ?? { help, series: [] };
      families.set(name, family);
      const labels = labelsLeft(one.name, one.labels);
      family.series.push({ ...one, labels: ofCluster ? { cluster, ...labels } : labels });
    }
    return [...families].map(([name, family]) => ({ name, ...family })).sort((a, b) => (a.name < b.name ? -1 : 1));
  }
}

type MetricName = GaugeName | CounterName | SummaryName;

const ALL: Readonly<Record<MetricName, MetricDeclaration>> = { ...GAUGES, ...COUNTERS, ...SUMMARIES };
const declared = (name: MetricName): MetricDeclaration => ALL[name];
const namesOf = <N extends string>(list: Readonly<Record<N, MetricDeclaration>>): readonly N[] =>
  Object.keys(list) as N[];

/** Without those that are part of the name. */
function labelsLeft(name: MetricName, labels: Labels): Labels {
  if (!name.includes('{')) return labels;
  return Object.fromEntries(Object.entries(labels).filter(([label]) => !name.includes(`{${label}}`)));
}

function distributionOf(timing: Timing, isFirst: boolean): Omit<Distribution, 'labels'> {
  const { count, sum, cumulative } = timing;
  const interval = isFirst ? timing.running : timing.interval;
  const values = timing.quantiles(QUANTILES);
  const quantiles = QUANTILES.map((share, at): [number, number] => [share, values[at] ?? Number.NaN]);
  return { count, sum, interval, cumulative, quantiles };
}

import type { Figures, Labels } from './figures.ts';

/** How a receiver wants labels: `statsd` knows none, `dogstatsd` calls them tags. */
export type StatsdDialect = 'statsd' | 'dogstatsd';

/** Characters that end names, values and tags. */
const cleaned = (text: string): string => text.replace(/[:|@#,\s]/g, '_');

/**
 * One line, `name:value|type` (github.com/statsd/statsd, docs/metric_types.md). Where the receiver knows no labels,
 * their values end the name, as in Vault.
 */
function line(dialect: StatsdDialect, name: string, labels: Labels, tail: string, tags: readonly string[]): string {
  if (dialect === 'statsd') return `${[name, ...Object.values(labels)].map(cleaned).join('.')}:${tail}\n`;
  const own = Object.entries(labels).map(([label, value]) => `${cleaned(label)}:${cleaned(value)}`);
  const all = [...tags, ...own];
  return `${cleaned(name)}:${tail}${all.length > 0 ? `|#${all.join(',')}` : ''}\n`;
}

interface Timed {
  readonly name: string;
  readonly labels: Labels;
  readonly values: number[];
  count: number;
}

/** Of one metric and one second; more are told by the share that is sent, `@0.1`. */
const VALUES_MAX = 20;

/** Turns figures into lines: gauges as they are, counters by what was added since the last time, each duration. */
export class StatsdLines {
  readonly #dialect: StatsdDialect;
  readonly #tags: readonly string[];
  readonly #told = new Map<string, number>();
  readonly #timed = new Map<string, Timed>();

  /** @param tags sent with every line, `name:value`; for `dogstatsd` */
  constructor(dialect: StatsdDialect, tags: readonly string[] = []) {
    this.#dialect = dialect;
    this.#tags = tags;
  }

  /** Something took so long: told by `durations`. */
  took(name: string, labels: Labels, value: number): void {
    const key = [name, ...Object.values(labels)].join('\n');
    let timed = this.#timed.get(key);
    if (!timed) this.#timed.set(key, (timed = { name, labels, values: [], count: 0 }));
    timed.count++;
    if (timed.values.length < VALUES_MAX) timed.values.push(value);
  }

  /** What took how long since the last call. */
  durations(): readonly string[] {
    const lines = [...this.#timed.values()].flatMap(({ name, labels, values, count }) => {
      const share = values.length < count ? `|@${(values.length / count).toPrecision(3)}` : '';
      return values.map((value) => this.#line(name, labels, `${value.toFixed(3)}|ms${share}`));
    });
    this.#timed.clear();
    return lines;
  }

  /** @param rename of gauges, say to have the machine in their names */
  values({ gauges, counters }: Figures, rename: (name: string) => string): readonly string[] {
    const gaugeLines = gauges.flatMap(({ name, series }) =>
      series.map(({ labels, value }) => this.#line(rename(name), labels, `${String(value)}|g`)),
    );
    const counterLines = counters.flatMap(({ name, series }) =>
      series.flatMap(({ labels, value }) => {
        const key = [name, ...Object.values(labels)].join('\n');
        const added = value - (this.#told.get(key) ?? 0);
        this.#told.set(key, value);
        return added > 0 ? this.#line(name, labels, `${String(added)}|c`) : [];
      }),
    );
    return [...gaugeLines, ...counterLines];
  }

  #line(name: string, labels: Labels, tail: string): string {
    return line(this.#dialect, name, labels, tail, this.#tags);
  }
}

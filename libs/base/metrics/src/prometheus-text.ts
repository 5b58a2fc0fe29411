import type { Distribution, Family, Figures, Labels, Value } from './figures.ts';
import { BUCKETS_MS } from './timing.ts';

/** Names of Prometheus have letters, digits and underscores. */
const nameOf = (dotted: string): string => dotted.replace(/[^A-Za-z0-9_]/g, '_');

const escaped = (text: string): string => text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"');

function line(name: string, labels: Labels, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`);
  const shown = value === Infinity ? '+Inf' : String(value);
  return `${name}${pairs.length > 0 ? `{${pairs.join(',')}}` : ''} ${shown}\n`;
}

/**
 * Makes one of families whose names differ only in what Prometheus cannot spell, as for the mounts `a-b` and `a_b`.
 * Strict readers refuse a whole answer that has a name twice.
 */
function merged<S extends { readonly labels: Labels }>(
  families: readonly Family<S>[],
  add: (one: S, other: S) => S,
): readonly Family<S>[] {
  const byName = new Map<string, Family<S>>();
  for (const family of families) {
    const name = nameOf(family.name);
    const first = byName.get(name);
    // Only names with a varying part can meet, and those have no labels.
    const series = first ? [[...first.series, ...family.series].reduce(add)] : family.series;
    byName.set(name, { ...family, series });
  }
  return [...byName.values()];
}

const addValues = (one: Value, other: Value): Value => ({ ...one, value: one.value + other.value });

/** Of quantiles the longer one counts; that of a quiet series is no number. */
const addDistributions = (one: Distribution, other: Distribution): Distribution => ({
  ...one,
  count: one.count + other.count,
  sum: one.sum + other.sum,
  quantiles: one.quantiles.map(([share, own], at) => {
    const theirs = other.quantiles[at]?.[1] ?? Number.NaN;
    return [share, Number.isNaN(own) || theirs > own ? theirs : own];
  }),
});

/**
 * Prometheus text format, version 0.0.4 (prometheus.io/docs/instrumenting/exposition_formats). Durations are summaries
 * in milliseconds, as Vault has them; those with a histogram have it in seconds beside that.
 */
export function prometheusText({ gauges, counters, summaries }: Figures): string {
  const head = (name: string, help: string, type: string): string => `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;
  const plain = [
    ...gauges.map((family) => ({ ...family, type: 'gauge' })),
    ...merged<Value>(counters, addValues).map((family) => ({ ...family, type: 'counter' })),
  ].map(({ name: dotted, help, type, series }) => {
    const name = nameOf(dotted);
    return head(name, help, type) + series.map(({ labels, value }) => line(name, labels, value)).join('');
  });
  const timed = merged(summaries, addDistributions).map(({ name: dotted, help, series }) => {
    const name = nameOf(dotted);
    const lines = series.flatMap(({ labels, quantiles, sum, count }) => [
      ...quantiles.map(([share, value]) => line(name, { ...labels, quantile: String(share) }, value)),
      line(`${name}_sum`, labels, sum),
      line(`${name}_count`, labels, count),
    ]);
    return head(name, help, 'summary') + lines.join('');
  });
  const histograms = summaries.map(({ name: dotted, help, series }) => {
    const name = `${nameOf(dotted)}_seconds`;
    const lines = series.flatMap(({ labels, sum, count, cumulative }) =>
      cumulative === undefined
        ? []
        : [
            ...cumulative.map((upTo, at) =>
              line(`${name}_bucket`, { ...labels, le: String((BUCKETS_MS[at] ?? 0) / 1000) }, upTo),
            ),
            line(`${name}_bucket`, { ...labels, le: '+Inf' }, count),
            line(`${name}_sum`, labels, sum / 1000),
            line(`${name}_count`, labels, count),
          ],
    );
    return lines.length === 0 ? '' : head(name, help.replace('milliseconds', 'seconds'), 'histogram') + lines.join('');
  });
  return [...plain, ...timed, ...histograms].join('');
}

import type { Figures } from './figures.ts';

const INTERVAL_SECONDS = 10;

/** The JSON of `sys/metrics`, as Vault's in-memory sink writes it: counters and samples of the last ten seconds. */
export function metricsJson({ gauges, counters, summaries }: Figures, nowMs: number): string {
  const intervalMs = INTERVAL_SECONDS * 1000;
  return JSON.stringify({
    Timestamp: new Date(Math.floor(nowMs / intervalMs) * intervalMs)
      .toISOString()
      .replace('T', ' ')
      .replace(/\.\d+Z$/, ' +0000 UTC'),
    Gauges: gauges.flatMap(({ name, series }) =>
      series.map(({ labels, value }) => ({ Name: name, Value: value, Labels: labels })),
    ),
    Points: [],
    Counters: counters.flatMap(({ name, series }) =>
      series
        .filter(({ interval }) => interval > 0)
        .map(({ labels, interval }) => ({
          Name: name,
          Count: interval,
          Rate: interval / INTERVAL_SECONDS,
          Sum: interval,
          Min: 1,
          Max: 1,
          Mean: 1,
          Stddev: 0,
          Labels: labels,
        })),
    ),
    Samples: summaries.flatMap(({ name, series }) =>
      series.flatMap(({ labels, interval }) => {
        if (!interval) return [];
        const { count, sum, squares, min, max } = interval;
        const mean = sum / count;
        const variance = count < 2 ? 0 : Math.max(0, (squares - count * mean * mean) / (count - 1));
        return {
          Name: name,
          Count: count,
          Rate: sum / INTERVAL_SECONDS,
          Sum: sum,
          Min: min,
          Max: max,
          Mean: mean,
          Stddev: Math.sqrt(variance),
          Labels: labels,
        };
      }),
    ),
  });
}

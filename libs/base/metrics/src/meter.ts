import type { CounterLabels, CounterName, GaugeLabels, GaugeName, SummaryLabels, SummaryName } from './metric-list.ts';

/** What code sees that counts and times; the names are those of `metric-list.ts`. */
export interface Meter {
  /** One more of something. */
  count<N extends CounterName>(name: N, ...labels: CounterLabels<N>): void;
  /** Has a counter told from now on, at 0 if it is new: `increase()` does not see one that is born at 1. */
  begin<N extends CounterName>(name: N, ...labels: CounterLabels<N>): void;
  /** A gauge that nobody can look up has this value from now on. */
  set<N extends GaugeName>(name: N, value: number, ...labels: GaugeLabels<N>): void;
  /**
   * Something took so long.
   *
   * @param value in the unit of the metric: milliseconds, unless its help says otherwise
   */
  took<N extends SummaryName>(name: N, value: number, ...labels: SummaryLabels<N>): void;
  /** For what happened so many times, alike. */
  times(times: number): Pick<Meter, 'count' | 'took'>;
}

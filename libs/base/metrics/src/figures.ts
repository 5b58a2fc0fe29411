import type { IntervalFigures } from './timing.ts';

export type Labels = Readonly<Record<string, string>>;

/** One value of a metric, for one set of labels. */
export interface Value {
  readonly labels: Labels;
  readonly value: number;
}

/** How long things took, for one set of labels. */
export interface Distribution {
  readonly labels: Labels;
  readonly count: number;
  readonly sum: number;
  readonly quantiles: readonly (readonly [share: number, value: number])[];
  /** Of the last ten seconds that are over. */
  readonly interval: IntervalFigures | undefined;
  /** How many were not longer than each of `BUCKETS_MS`. */
  readonly cumulative: readonly number[] | undefined;
}

/** A metric with all its labels; the name is dotted and begins with the prefix. */
export interface Family<S> {
  readonly name: string;
  readonly help: string;
  readonly series: readonly S[];
}

/** All that is known at one moment. */
export interface Figures {
  readonly gauges: readonly Family<Value>[];
  readonly counters: readonly Family<Value & { readonly interval: number }>[];
  readonly summaries: readonly Family<Distribution>[];
}

import { assert } from '@coffer/kernel';
import type { Meter } from './meter.ts';
import { COUNTERS, SUMMARIES } from './metric-list.ts';
import type { CounterLabels, CounterName, MetricDeclaration } from './metric-list.ts';
import type { PlainSummary } from './timed.ts';

type PlainCounter = { [N in CounterName]: CounterLabels<N> extends readonly [] ? N : never }[CounterName];

/** A meter for code that may not import the list of metrics. */
export interface MeterByName {
  count(name: string, times?: number): void;
  took(name: string, value: number): void;
}

function check(list: Readonly<Record<string, MetricDeclaration>>, name: string): void {
  assert(Object.hasOwn(list, name) && !list[name]?.labels, `"${name}" is a metric of this kind without labels`);
}

/** Names are checked without a meter, too: the spec of an engine fails by a wrong one. */
export function meterByName(meter: Meter | undefined): MeterByName {
  return {
    count(name, times = 1) {
      check(COUNTERS, name);
      for (let left = times; left > 0; left--) meter?.count(name as PlainCounter);
    },
    took(name, value) {
      check(SUMMARIES, name);
      meter?.took(name as PlainSummary, value);
    },
  };
}

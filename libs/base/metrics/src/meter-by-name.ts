import { assert } from '@coffer/kernel';
import type { Labels } from './figures.ts';
import type { Meter } from './meter.ts';
import { COUNTERS, GAUGES, SUMMARIES } from './metric-list.ts';
import type { MetricDeclaration } from './metric-list.ts';

/** A meter for code that may not import the list of metrics. */
export interface MeterByName {
  count(name: string, times?: number, labels?: Labels): void;
  took(name: string, value: number, labels?: Labels): void;
  set(name: string, value: number, labels?: Labels): void;
}

/** A `Meter`, whose names and labels `check` looks at in the place of the compiler. */
interface Unchecked {
  count(name: string, labels?: Labels): void;
  took(name: string, value: number, labels?: Labels): void;
  set(name: string, value: number, labels?: Labels): void;
}

function check(list: Readonly<Record<string, MetricDeclaration>>, name: string, labels: Labels = {}): void {
  const isKnown = Object.hasOwn(list, name) && (list[name]?.labels ?? []).join() === Object.keys(labels).join();
  assert(isKnown, `"${name}" is a metric of this kind, with these labels`);
}

/** Names are checked without a meter, too: the spec of an engine fails by a wrong one. */
export function meterByName(typed: Meter | undefined): MeterByName {
  const meter = typed as Unchecked | undefined;
  return {
    count(name, times = 1, labels) {
      check(COUNTERS, name, labels);
      if (times > 0) (typed?.times(times) as Unchecked | undefined)?.count(name, labels);
    },
    took(name, value, labels) {
      check(SUMMARIES, name, labels);
      meter?.took(name, value, labels);
    },
    set(name, value, labels) {
      check(GAUGES, name, labels);
      meter?.set(name, value, labels);
    },
  };
}

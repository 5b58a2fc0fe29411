import type { CounterName, CounterLabels, GaugeLabels, GaugeName } from './metric-list.ts';
import type { Labels } from './figures.ts';

/** A value that is looked up when somebody asks for the figures. */
export interface Reading {
  readonly name: GaugeName | CounterName;
  readonly labels: Labels;
  readonly value: number;
}

/** A gauge as it is now. */
export function gauge<N extends GaugeName>(name: N, value: number, ...[labels]: GaugeLabels<N>): Reading {
  return { name, value, labels: labels ?? {} };
}

/** A counter that is kept elsewhere, with all that it has counted since the start. */
export function total<N extends CounterName>(name: N, value: number, ...[labels]: CounterLabels<N>): Reading {
  return { name, value, labels: labels ?? {} };
}

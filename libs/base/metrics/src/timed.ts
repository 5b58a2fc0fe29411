import { whenReady } from '@coffer/kernel';
import type { Clock, MaybePromise } from '@coffer/kernel';
import type { SummaryLabels, SummaryName } from './metric-list.ts';
import type { Meter } from './meter.ts';

/** Metrics without labels. */
export type PlainSummary = { [N in SummaryName]: SummaryLabels<N> extends readonly [] ? N : never }[SummaryName];

export interface TimingMeans {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Left out, nothing is timed. */
  readonly meter?: Meter | undefined;
}

/** Does something, and tells how long it took where it succeeded. @throws what `work` throws */
export function timed<T>(means: TimingMeans, name: PlainSummary, work: () => Promise<T>): Promise<T>;
export function timed<T>(means: TimingMeans, name: PlainSummary, work: () => MaybePromise<T>): MaybePromise<T>;
export function timed<T>(
  { clock, meter }: TimingMeans,
  name: PlainSummary,
  work: () => MaybePromise<T>,
): MaybePromise<T> {
  if (!meter) return work();
  const begunMs = clock.monotonicMs();
  return whenReady(work(), (done) => {
    meter.took(name, clock.monotonicMs() - begunMs, ...([] as unknown as SummaryLabels<typeof name>));
    return done;
  });
}

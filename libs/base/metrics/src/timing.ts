/** Neighbouring limits of a histogram differ by this factor: a quantile is at most 5 % too high. */
const STEP = 1.05;
const STEP_LOG = Math.log(STEP);
/** In milliseconds. What is shorter counts as this. */
const SHORTEST_MS = 0.001;
/** A bit more than a day. */
const STEPS = Math.ceil(Math.log(100_000_000 / SHORTEST_MS) / STEP_LOG);

/** Figures of one interval, as Vault's in-memory figures tell it. */
export interface IntervalFigures {
  readonly count: number;
  readonly sum: number;
  readonly squares: number;
  readonly min: number;
  readonly max: number;
}

/** Limits of the histograms for Prometheus, in milliseconds. */
export const BUCKETS_MS: readonly number[] = [1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000];

/**
 * How long something took, each time: the count and sum of all, the quantiles of the last one to two periods, the
 * figures of the last interval.
 */
export class Timing {
  #count = 0;
  #sum = 0;
  #squares = 0;
  #min = Infinity;
  #max = 0;
  /** All by then, at the begin of the interval that runs. */
  #before = { count: 0, sum: 0, squares: 0 };
  #interval: IntervalFigures | undefined;
  #recent: Uint32Array | undefined;
  #earlier: Uint32Array | undefined;
  /** The count when `#recent` began, and the part of it that is not in `#earlier` either. */
  #countBeforeRecent = 0;
  #forgottenCount = 0;
  readonly #buckets: Uint32Array | undefined;

  /** @param hasHistogram counts by `BUCKETS_MS`, too */
  constructor(hasHistogram = false) {
    if (hasHistogram) this.#buckets = new Uint32Array(BUCKETS_MS.length);
  }

  get count(): number {
    return this.#count;
  }

  get sum(): number {
    return this.#sum;
  }

  /** Of the last interval that is over; undefined where nothing was seen in it. */
  get interval(): IntervalFigures | undefined {
    return this.#interval;
  }

  /** How many were not longer than each of `BUCKETS_MS`; undefined where that is not counted. */
  get cumulative(): readonly number[] | undefined {
    let sum = 0;
    return this.#buckets && Array.from(this.#buckets, (count) => (sum += count));
  }

  observe(value: number, times = 1): void {
    this.#count += times;
    this.#sum += value * times;
    this.#squares += value * value * times;
    if (value < this.#min) this.#min = value;
    if (value > this.#max) this.#max = value;
    this.#recent ??= new Uint32Array(STEPS);
    const step = value <= SHORTEST_MS ? 0 : Math.ceil(Math.log(value / SHORTEST_MS) / STEP_LOG);
    const at = step < STEPS ? step : STEPS - 1;
    this.#recent[at] = (this.#recent[at] ?? 0) + times;
    if (!this.#buckets) return;
    const bucket = BUCKETS_MS.findIndex((limit) => value <= limit);
    if (bucket >= 0) this.#buckets[bucket] = (this.#buckets[bucket] ?? 0) + times;
  }

  /**
   * Returns the quantile of each share, or NaN where nothing is remembered.
   *
   * @param shares in ascending order, from 0 to 1: 0.99 for what 99 of 100 did not exceed
   */
  quantiles(shares: readonly number[]): readonly number[] {
    const total = this.#count - this.#forgottenCount;
    if (total === 0) return shares.map(() => Number.NaN);
    let step = -1;
    let counted = 0;
    return shares.map((share) => {
      const rank = Math.max(1, Math.ceil(share * total));
      while (counted < rank && step < STEPS - 1) {
        step++;
        counted += (this.#recent?.[step] ?? 0) + (this.#earlier?.[step] ?? 0);
      }
      return SHORTEST_MS * STEP ** step;
    });
  }

  /** Of the interval that runs; undefined where nothing was seen in it yet. */
  get running(): IntervalFigures | undefined {
    const { count, sum, squares } = this.#before;
    if (this.#count === count) return undefined;
    return {
      count: this.#count - count,
      sum: this.#sum - sum,
      squares: this.#squares - squares,
      min: this.#min,
      max: this.#max,
    };
  }

  endInterval(): void {
    this.#interval = this.running;
    this.#before = { count: this.#count, sum: this.#sum, squares: this.#squares };
    this.#min = Infinity;
    this.#max = 0;
  }

  /** A period is over: what was seen before the last one is forgotten for quantiles. */
  endPeriod(): void {
    this.#earlier = this.#recent;
    this.#recent = undefined;
    this.#forgottenCount = this.#countBeforeRecent;
    this.#countBeforeRecent = this.#count;
  }
}

import type { Responses } from '@coffer/api-types';

/** One minute of `sys/metrics?format=history`. */
export type Sample = NonNullable<Responses['GET sys/metrics']['samples']>[number];

export interface Series {
  readonly name: string;
  /** Null where nothing was measured. */
  readonly valueOf: (sample: Sample) => number | null;
}

export interface ChartSpec {
  readonly title: string;
  /** Follows a number. */
  readonly unit: string;
  /** The first is drawn solid, the second dashed. */
  readonly series: readonly Series[];
}

const perSecond = (number: number, { seconds }: Sample): number => number / Math.max(1, seconds);

export const CHARTS: readonly ChartSpec[] = [
  { title: 'Request rate', unit: '/s', series: [{ name: 'Requests', valueOf: (s) => perSecond(s.requests, s) }] },
  {
    title: 'Errors',
    unit: '/s',
    series: [
      { name: '5xx', valueOf: (s) => perSecond(s.server_errors, s) },
      { name: '4xx', valueOf: (s) => perSecond(s.client_errors, s) },
    ],
  },
  {
    title: 'Latency',
    unit: ' ms',
    series: [
      { name: 'p99', valueOf: (s) => s.latency_p99_ms },
      { name: 'Median', valueOf: (s) => s.latency_p50_ms },
    ],
  },
  { title: 'Leases', unit: '', series: [{ name: 'Leases', valueOf: (s) => s.leases }] },
];

const SAMPLE_SECONDS_MIN = 10;

/** Without a minute that has only just begun, whose rates would jump. */
export const settled = (samples: readonly Sample[]): readonly Sample[] =>
  samples.filter(({ seconds }) => seconds >= SAMPLE_SECONDS_MIN || samples.length === 1);

export const formatValue = (value: number | null | undefined, unit: string): string =>
  value === null || value === undefined
    ? 'no data'
    : value.toLocaleString('en-GB', value < 10 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: 0 }) + unit;

export const HOUR_SECONDS = 3600;
export const HEIGHT = 100;

/** An SVG path with one step for each sample, ending at the right edge. A missing value leaves a gap. */
export function stepPath(samples: readonly Sample[], { valueOf }: Series, max: number): string {
  let x = HOUR_SECONDS - samples.reduce((sum, { seconds }) => sum + seconds, 0);
  let isDrawing = false;
  let path = '';
  for (const sample of samples) {
    const value = valueOf(sample);
    if (value !== null) {
      const y = (HEIGHT * (1 - value / (max || 1))).toFixed(1);
      path += isDrawing ? `V${y}` : `M${Math.max(0, x).toFixed(0)} ${y}`;
      path += `H${Math.max(0, x + sample.seconds).toFixed(0)}`;
    }
    isDrawing = value !== null;
    x += sample.seconds;
  }
  return path;
}

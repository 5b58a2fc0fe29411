import { formatValue, settled, stepPath } from './history.ts';
import type { Sample } from './history.ts';

const sample = (leases: number | null, seconds = 60): Sample => ({
  end_time: '2026-01-01T00:00:00Z',
  seconds,
  requests: 0,
  client_errors: 0,
  server_errors: 0,
  latency_p50_ms: null,
  latency_p99_ms: null,
  leases,
});
const LEASES = { name: 'Leases', valueOf: ({ leases }: Sample) => leases };

it('draws from zero, up to the right edge, with gaps where nothing was measured', () => {
  expect(stepPath([sample(10), sample(5), sample(null), sample(0, 30)], LEASES, 10)).toBe(
    'M3390 0.0H3450V50.0H3510M3570 100.0H3600',
  );
  expect(stepPath([sample(0)], LEASES, 0)).toBe('M3540 100.0H3600');
});

it('leaves out a minute that has just begun, unless it is the only one', () => {
  expect(settled([sample(1), sample(2, 3)])).toEqual([sample(1)]);
  expect(settled([sample(2, 3)])).toEqual([sample(2, 3)]);
});

it('never rounds a rare error to zero, or a count to fewer digits', () => {
  expect([1 / 60, 12_345, 0, null].map((value) => formatValue(value, ''))).toEqual(['0.017', '12,345', '0', 'no data']);
});

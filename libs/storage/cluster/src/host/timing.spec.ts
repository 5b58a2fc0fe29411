import { HEARTBEAT_TICKS, timing } from './timing.ts';

it.each([1, 2, 3, 4, 5, 10])('a multiplier of %d tolerates a pause of a second between heartbeats', (multiplier) => {
  const { tickMs, electionMs } = timing(multiplier);
  expect(electionMs).toBeGreaterThan(1000 + HEARTBEAT_TICKS * tickMs);
});

it('each step of the multiplier lengthens the election timeout', () => {
  const timeouts = Array.from({ length: 10 }, (_, at) => timing(at + 1).electionMs);
  expect(timeouts).toEqual([1100, 1200, 1320, 1440, 1500, 1800, 2100, 2400, 2700, 3000]);
});

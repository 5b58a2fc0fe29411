import { Throttle } from './throttle.ts';

/** Sends requests for an hour to a quota that blocks after each excess. @returns how many it accepted per second */
function throughput(rateAt: (nowMs: number) => number, blockMs: number): number {
  const throttle = new Throttle();
  let [accepted, second, used, blockedUntilMs] = [0, 0, 0, 0];
  for (let nowMs = 0; nowMs < 3_600_000; nowMs += 5) {
    nowMs += throttle.reserve(nowMs);
    if (Math.floor(nowMs / 1000) > second) [second, used] = [Math.floor(nowMs / 1000), 0];
    if (nowMs >= blockedUntilMs && ++used > rateAt(nowMs)) blockedUntilMs = nowMs + blockMs;
    if (nowMs < blockedUntilMs) throttle.rejected(nowMs);
    else {
      throttle.accepted(nowMs);
      accepted++;
    }
  }
  return accepted / 3600;
}

describe('Throttle', () => {
  it('does not delay requests without a limit', () => {
    expect(throughput(() => Infinity, 1)).toBe(200);
  });

  it.each([1, 60_000])('uses at least half of a quota that blocks for %d ms', (blockMs) => {
    expect(throughput(() => 20, blockMs)).toBeGreaterThan(10);
  });

  it('speeds up once the limit is gone', () => {
    expect(throughput((nowMs) => (nowMs < 60_000 ? 2 : Infinity), 1)).toBeGreaterThan(180);
  });
});

import { ManualClock } from '@coffer/testing';
import { FailureCounters } from './failure-counters.ts';

const RESET_SECONDS = 900;

/** Four failures of ann, then one each of more names than are remembered. */
function flooded(): { readonly counters: FailureCounters; readonly clock: ManualClock } {
  const clock = new ManualClock();
  const counters = new FailureCounters(clock);
  for (let count = 0; count < 4; count++) counters.add('a', 'ann', RESET_SECONDS);
  for (let number = 0; number < 101_000; number++) counters.add('a', `nobody-${String(number)}`, RESET_SECONDS);
  return { counters, clock };
}

describe('the failures of a user', () => {
  it('outlast a flood of other names, until their own time is over', async () => {
    const { counters, clock } = flooded();
    expect(counters.of('a', 'ann', RESET_SECONDS)).toBe(4);
    expect([counters.of('a', 'bob', RESET_SECONDS), counters.of('b', 'ann', RESET_SECONDS)]).toEqual([0, 0]);
    await clock.advance(RESET_SECONDS * 1000 - 1000);
    expect(counters.of('a', 'ann', RESET_SECONDS)).toBe(4);
    await clock.advance(2000);
    expect(counters.of('a', 'ann', RESET_SECONDS)).toBe(0);
  });

  it('are counted on after a flood, and forgotten after a login', () => {
    const { counters } = flooded();
    expect(counters.add('a', 'ann', RESET_SECONDS)).toBe(5);
    counters.forget('a', 'ann');
    expect(counters.of('a', 'ann', RESET_SECONDS)).toBe(0);
  });
});

import type { HaState } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { Outages } from './outages.ts';

it('a start and a minute without a leader are outages, and an election is none', async () => {
  const clock = new ManualClock();
  let change: (state: HaState) => void = () => undefined;
  const outages = new Outages({ onChange: (listener: typeof change) => (change = listener) } as never, clock);
  const results = [];
  for (const leaderlessMs of [0, 5000, 60_000]) {
    change({ role: 'standby' });
    await clock.leap(leaderlessMs);
    change({ role: 'active', epoch: 1, sinceMs: 0 });
    results.push(outages.wasDown);
    await clock.leap(60_000);
  }
  expect(results).toEqual([true, false, true]);
});

import { silentLog } from '@coffer/kernel';
import { Unreachable } from '../remote-store.ts';
import { DataWatch } from './data-watch.ts';
import { TrialClock } from './fake-world.fixture.ts';

const fail = (): Promise<never> => Promise.reject(new Unreachable('timeout'));

describe('a watch over requests for data', () => {
  it('forgets writes that failed once this node writes no more, and says it anew', async () => {
    const clock = new TrialClock();
    const said: string[] = [];
    const watch = new DataWatch(clock, { ...silentLog, error: (text) => void said.push(text) });
    for (let round = 0; round < 2; round++) {
      for (let at = 0; at < 3; at++) {
        await expect(watch.note('write', fail)).rejects.toThrow('timeout');
        clock.freeze(2500);
      }
      expect(watch.failingMs()).toBe(7500);
      expect(said).toHaveLength(round + 1);
      clock.freeze(60_000);
      expect(watch.failingMs()).toBe(0);
      await watch.note('read', () => Promise.resolve(1));
    }
  });
});

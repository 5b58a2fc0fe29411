import { ManualClock } from '@coffer/testing';
import { BindTimes } from './bind-times.ts';

const never = new AbortController().signal;

describe('a bind of nobody', () => {
  it('takes as long as one of those before of somebody, whether these were let in or not', async () => {
    const clock = new ManualClock();
    const times = new BindTimes({ clock, random: { below: (count: number) => count - 1 } as never });
    await times.imitate(() => Promise.resolve(), never);
    await times.measure(() => clock.advance(100));
    const refused = times.measure(async () => {
      await clock.advance(70);
      throw new Error('refused');
    });
    await expect(refused).rejects.toThrow('refused');
    const startMs = clock.monotonicMs();
    let endMs = 0;
    const nobody = times
      .imitate(async () => {
        await clock.advance(10);
        throw new Error('no such user');
      }, never)
      .catch(() => (endMs = clock.monotonicMs()));
    await clock.advance(1000);
    await nobody;
    expect(endMs - startMs).toBe(70);
  });

  it('ends with the request', async () => {
    const clock = new ManualClock();
    const times = new BindTimes({ clock, random: { below: () => 0 } as never });
    await times.measure(() => clock.advance(100));
    const client = new AbortController();
    const nobody = times.imitate(() => Promise.resolve(), client.signal);
    client.abort(new Error('was canceled'));
    await expect(nobody).rejects.toThrow('was canceled');
  });
});

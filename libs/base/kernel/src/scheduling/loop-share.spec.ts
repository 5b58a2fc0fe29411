import { loopShare } from './loop-share.ts';

function work(ms: number): void {
  for (const endMs = performance.now() + ms; performance.now() < endMs;);
}

describe('long work', () => {
  it('lets the event loop turn between its steps', async () => {
    let turns = 0;
    const counting = setInterval(() => turns++, 0);
    for (let step = 0; step < 50; step++) {
      work(2);
      await loopShare();
    }
    clearInterval(counting);
    expect(turns).toBeGreaterThan(10);
  });

  it('shares one turn with other such work', async () => {
    let steps = 0;
    const worker = async (): Promise<void> => {
      for (let step = 0; step < 5; step++) {
        work(2);
        steps++;
        await loopShare();
      }
    };
    const all = Promise.all(Array.from({ length: 10 }, worker));
    await new Promise((resolve) => setImmediate(resolve));
    expect(steps).toBeLessThan(30);
    await all;
    expect(steps).toBe(50);
  });

  it('goes on at once where it is short', async () => {
    await new Promise((resolve) => setImmediate(resolve));
    expect(loopShare()).toBeUndefined();
  });
});

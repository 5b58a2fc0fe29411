import { eachOf } from './batch.ts';

describe('a batch', () => {
  it('of many items lets other requests have their turn', async () => {
    let turns = 0;
    const counting = setInterval(() => turns++, 0);
    const items = Array.from({ length: 100 }, () => ({}));
    const { results } = await eachOf(items, () => {
      for (const endMs = performance.now() + 1; performance.now() < endMs;);
      return {};
    });
    clearInterval(counting);
    expect(results).toHaveLength(100);
    expect(turns).toBeGreaterThan(5);
  });
});

import { systemRandom } from '@coffer/kernel';
import type { Clock, Secret } from '@coffer/kernel';
import { KeptShares } from './kept-shares.ts';
import type { ShareJudge } from './kept-shares.ts';
import type { SealConfig } from './seal-config.ts';
import { split } from './shamir/shamir.ts';
import { stillClock } from './world.fixture.ts';

const CONFIG: SealConfig = { type: 'shamir', shares: 5, threshold: 3 };

/** Shares of a key, and a judge that can only tell whole keys. */
function world(clock: Clock = stillClock, { shares, threshold } = CONFIG) {
  const key = systemRandom.bytes(32);
  const right = split(key, shares, threshold, systemRandom);
  let trials = 0;
  const judge: ShareJudge = {
    isShare: undefined,
    fits: (tried) => {
      trials++;
      return Buffer.from(tried.reveal()).equals(key);
    },
  };
  const kept = new KeptShares(clock);
  const config = { ...CONFIG, shares, threshold };
  const give = (share: Uint8Array | undefined, source = 'here'): Secret<Uint8Array> | undefined =>
    kept.add(share ?? new Uint8Array(33), source, config, judge);
  const random = (): Uint8Array => systemRandom.bytes(33);
  return { key, right, kept, give, random, trials: () => trials };
}

it('finds the right shares among those of a stranger who gives many from one address', () => {
  const { key, right, give, random } = world();
  for (const [index, share] of right.slice(0, 3).entries()) {
    for (let given = 0; given < 100; given++) expect(give(random(), 'stranger')).toBeUndefined();
    const found = give(share, `holder-${String(index)}`);
    expect(found && Buffer.from(found.reveal()).equals(key)).toBe(index === 2 ? true : undefined);
  }
});

it.each([
  [3, 2],
  [5, 3],
  [10, 7],
  [255, 50],
])('tries few keys for each share, of %d shares and a threshold of %d', (shares, threshold) => {
  const { give, random, trials } = world(stillClock, { ...CONFIG, shares, threshold });
  for (let given = 0; given < 100; given++) {
    const before = trials();
    give(random());
    expect(trials() - before).toBeLessThanOrEqual(200);
  }
});

it('tries few keys also where somebody says of all shares that they are right', () => {
  const kept = new KeptShares(stillClock);
  let trials = 0;
  const judge: ShareJudge = { isShare: () => true, fits: () => ++trials < 0 };
  for (let place = 1; place <= 40; place++) {
    const before = trials;
    kept.add(
      new Uint8Array([...systemRandom.bytes(32), place]),
      'stranger',
      { ...CONFIG, shares: 40, threshold: 10 },
      judge,
    );
    expect(trials - before).toBeLessThanOrEqual(200);
  }
});

it('takes a share twice as one, and none that cannot be one', () => {
  const { right, give, trials } = world();
  for (let given = 0; given < 4; given++) expect(give(right[0])).toBeUndefined();
  const atZero = Uint8Array.from(right[1] ?? []).fill(0, 32);
  expect(give(atZero)).toBeUndefined();
  expect(give(right[1])).toBeUndefined();
  expect(trials()).toBe(0);
});

it('forgets a share an hour after it was given', () => {
  const timers: { readonly delayMs: number; readonly run: () => void }[] = [];
  const clock: Clock = {
    ...stillClock,
    after: (delayMs, run) => {
      timers.push({ delayMs, run });
      return () => undefined;
    },
  };
  const { right, give } = world(clock);
  give(right[0]);
  give(right[1]);
  expect(timers.map(({ delayMs }) => delayMs)).toEqual([3_600_000, 3_600_000]);
  timers[0]?.run();
  expect(give(right[2])).toBeUndefined();
  expect(give(right[3])).toBeDefined();
});

it('keeps nothing once it is wiped', () => {
  const { right, kept, give } = world();
  give(right[0]);
  give(right[1]);
  kept.wipe();
  expect(give(right[2])).toBeUndefined();
});

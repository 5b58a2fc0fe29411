import { Readable } from 'node:stream';
import type { OwnerScanDeps } from './owners.conditions.ts';
import { pacedScan } from './owners.conditions.ts';

it('pauses after a slow scan, and reports a failed one until the next', async () => {
  const state = { nowMs: 1, scans: 0, tookMs: 1 };
  const ownedBy = (): Readable => {
    state.nowMs += state.tookMs;
    if (++state.scans === 2) throw new Error('no disk');
    return Readable.from([]);
  };
  const findings = pacedScan({
    clock: { monotonicMs: () => state.nowMs },
    owners: { rights: () => ({}) },
    hooks: { ownedBy },
  } as unknown as OwnerScanDeps);
  expect(await findings()).toEqual([]);
  state.tookMs = 1000;
  for (const scans of [2, 2, 3]) {
    await expect(findings()).rejects.toThrow('no disk');
    expect(state.scans).toBe(scans);
    state.nowMs += 30_000;
  }
});

import { AesGcmBarrier } from '@coffer/barrier';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import { TestStore } from '@coffer/testing';
import { coreBackend } from './core-backend.ts';

it('the barrier above it names the epoch for writes that the store names', () => {
  const backend = coreBackend(Object.assign(new TestStore(), { epochForWrite: () => 7 }));
  const ha = { state: () => ({ role: 'standby' }) as const };
  const parts = { backend, ha, clock: systemClock, random: systemRandom, log: silentLog, cacheBytesMax: 1 };
  expect(new AesGcmBarrier(parts).epochForWrite()).toBe(7);
});

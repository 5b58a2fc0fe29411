import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { BarrierError } from '@coffer/barrier';
import { silentLog } from '@coffer/kernel';
import { InmemBackend, StorageError } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { DecryptionCheck } from './decryption-check.ts';
import type { DecryptionCheckDeps } from './decryption-check.ts';

async function leader(isDue: boolean) {
  const clock = new ManualClock();
  const state = { scans: 0, failure: undefined as Error | undefined };
  const snapshot = () => {
    state.scans++;
    return { pages: () => Readable.from([[['key', Buffer.alloc(40, 2)]]]), close: () => undefined };
  };
  const check = new DecryptionCheck({
    raft: Object.assign(new InmemBackend(), { snapshot }) as unknown as DecryptionCheckDeps['raft'],
    barrier: { decryptRecord: () => (state.failure ? Promise.reject(state.failure) : Buffer.of()) },
    clock,
    log: silentLog,
  });
  if (isDue) await check.markDue(1);
  const statusAfter = async (ms: number) => {
    for (const step of [ms, 1000, 1000]) {
      await clock.advance(step);
      await setImmediate();
    }
    return check.status?.status;
  };
  const elect = () => {
    check.start(1);
    return statusAfter(0);
  };
  return { state, elect, statusAfter };
}

it('does not run unless it is due', async () => {
  const { state, elect } = await leader(false);
  expect([await elect(), state.scans]).toEqual([undefined, 0]);
});

it('is repeated until it passes, also by the next leader', async () => {
  const { state, elect, statusAfter } = await leader(true);
  state.failure = new BarrierError('corrupt', 'a flipped bit');
  expect(await elect()).toBe('failed');
  expect(await elect()).toBe('failed');
  state.failure = undefined;
  expect(await statusAfter(600_000)).toBe('verified');
  expect([await elect(), state.scans]).toEqual([undefined, 3]);
});

it('is unknown if it could not read all records', async () => {
  const { state, elect } = await leader(true);
  state.failure = new StorageError('disk', 'an I/O error');
  expect(await elect()).toBe('unknown');
});

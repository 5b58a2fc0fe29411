import { ManualClock } from '@coffer/testing';
import { ReserveAllowance } from './reserve-allowance.ts';

const shortage = (reserveLeft: number) => ({ nodeId: 'a', reserveBytes: 1 << 29, reserveLeft });

it('gives a tenant one allowance an hour, however many mounts and entities it has', async () => {
  const clock = new ManualClock();
  const allowance = new ReserveAllowance(clock);
  const take = (tenant: string, at: number) =>
    allowance.take(shortage(0.6), { tenant, mount: `${at}`, id: `${at}` }, 1 << 15);
  expect(Array.from({ length: 50 }, (_, at) => take('a/', at)).filter(Boolean)).toHaveLength(32);
  expect([take('b/', 0), take('', 0)]).toEqual([true, true]);
  await clock.advance(3_600_000);
  expect(take('a/', 0)).toBe(true);
});

it('keeps the last half for the root namespace', () => {
  const allowance = new ReserveAllowance(new ManualClock());
  const take = (tenant: string) => allowance.take(shortage(0.4), { tenant, mount: 'm', id: 'i' }, 1);
  expect([take('a/'), take('')]).toEqual([false, true]);
});

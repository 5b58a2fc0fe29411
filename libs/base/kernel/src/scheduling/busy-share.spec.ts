import { BusyShare } from './busy-share.ts';

it('the share of time that the main thread is busy is that since the last look', () => {
  const sums = { idle: 0, active: 0, utilization: 0 };
  const share = new BusyShare(() => ({ ...sums }));
  const after = (idle: number, active: number): number => {
    sums.idle += idle;
    sums.active += active;
    return share.look();
  };
  // A quiet day, and then a busy moment.
  expect(after(86_400_000, 0)).toBe(0);
  expect(after(0, 5000)).toBe(1);
  // Somebody else asks at the same time.
  expect(after(1, 0)).toBe(1);
  expect(after(2999, 1000)).toBe(0.25);
});

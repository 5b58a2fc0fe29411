import { silentLog } from '@coffer/kernel';
import { TrustedTime } from './trusted-time.ts';
import type { ClockState } from './trusted-time.ts';

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const START_MS = 1_700_000_000_000;
const LEADER = { isNew: true, leads: true };
const STANDBY = { isNew: true, leads: false };

let [elapsedMs, errorMs] = [0, 0];
beforeEach(() => void (elapsedMs = errorMs = 0));

function boot(stored?: ClockState, role = LEADER): TrustedTime {
  const bootMs = elapsedMs;
  const clock = { nowMs: () => START_MS + elapsedMs + errorMs, monotonicMs: () => elapsedMs - bootMs };
  const time = new TrustedTime(clock, silentLog);
  time.follow(stored, role);
  return time;
}

/** The remaining hold, and how far the trusted and the confirmed time are ahead of the true one. */
function read(time: TrustedTime): readonly number[] {
  const { holdMs, trustedMs, confirmedMs } = time.state();
  return [holdMs, trustedMs - START_MS - elapsedMs, confirmedMs - START_MS - elapsedMs];
}

function jumped(byMs = 3 * DAY): TrustedTime {
  const time = boot();
  errorMs = byMs;
  expect(read(time)).toEqual([byMs <= 5 * MINUTE ? byMs : HOUR, 0, 0]);
  return time;
}

it.each([MINUTE, -DAY])('follows a step of %i ms', (stepMs) => {
  const time = boot();
  errorMs = stepMs;
  expect(read(time)).toEqual([0, stepMs, stepMs]);
});

it('keeps the earlier time running during a hold, until the clock is corrected', () => {
  const time = jumped();
  elapsedMs += 20 * MINUTE;
  expect(read(time)).toEqual([40 * MINUTE, 0, 0]);
  errorMs = 0;
  expect(read(time)).toEqual([0, 0, 0]);
});

it('trusts the jump after an hour, but leaves it unconfirmed, also across restarts', () => {
  const time = jumped();
  elapsedMs += HOUR;
  const stored = time.state();
  for (const each of [time, boot(stored)]) expect(read(each)).toEqual([0, 3 * DAY, 0]);
  errorMs = 0;
  for (const each of [time, boot(stored)]) expect(read(each)).toEqual([0, 0, 0]);
});

it('does not run a hold down while the node is sealed', () => {
  const time = jumped();
  time.setPaused(true);
  elapsedMs += 2 * HOUR;
  time.setPaused(false);
  elapsedMs += MINUTE;
  expect(read(time)).toEqual([59 * MINUTE, 0, 0]);
});

it('gives a second jump its own hold, so a laptop that sleeps often still cleans up', () => {
  const time = jumped(DAY);
  elapsedMs += 59 * MINUTE;
  errorMs += DAY;
  expect(read(time)).toEqual([61 * MINUTE, 0, 0]);
  elapsedMs += MINUTE;
  expect(read(time)).toEqual([HOUR, DAY, 0]);
});

it('ends the hold of a standby when the time is confirmed, and holds the next jump', () => {
  const before = boot().state();
  const standby = boot(before, STANDBY);
  const leader = jumped();
  standby.follow(before, STANDBY);
  expect(read(standby)).toEqual([HOUR, 0, 0]);
  leader.confirm(START_MS + errorMs, 0);
  standby.follow(leader.state(), STANDBY);
  for (const each of [leader, standby]) expect(read(each)).toEqual([0, 3 * DAY, 3 * DAY]);
  errorMs += DAY;
  expect(read(leader)).toEqual([HOUR, 3 * DAY, 3 * DAY]);
});

it('holds after a failover, even if the former leader did not store the jump', () => {
  const stored = boot().state();
  const standby = boot(stored, STANDBY);
  errorMs = 30 * MINUTE;
  standby.follow(stored, LEADER);
  expect(read(standby)).toEqual([HOUR, 0, 0]);
});

it.each([30 * MINUTE, 3 * DAY])('continues the hold of a jump by %i ms after a restart', (byMs) => {
  const stored = jumped(byMs).state();
  elapsedMs += 10 * MINUTE;
  expect(read(boot(stored))).toEqual([stored.holdMs, 0, 0]);
  errorMs = 0;
  expect(read(boot(stored))).toEqual([0, 0, 0]);
});

it.each([
  [HOUR, 0],
  [DAY, 5 * MINUTE],
  [3 * DAY, HOUR],
])('holds a boot that is %i ms after the stored time for %i ms', (gapMs, holdMs) => {
  const stored = boot().state();
  errorMs = gapMs;
  expect(read(boot(stored)).slice(0, 2)).toEqual([holdMs, holdMs > 0 ? 0 : gapMs]);
});

it('ends the hold of a wrong boot when the clock is corrected, although the downtime is unknown', () => {
  const stored = boot().state();
  elapsedMs += 20 * MINUTE;
  errorMs = 3 * DAY;
  const time = boot(stored);
  const standby = boot(time.state(), STANDBY);
  errorMs = 0;
  for (const each of [time, standby]) expect(read(each)).toEqual([0, 0, 0]);
});

it('ignores an old record while catching up, and after running all the time', () => {
  const running = boot();
  const stored = running.state();
  elapsedMs += 30 * DAY;
  running.follow(stored, LEADER);
  for (const each of [running, boot(stored, STANDBY)]) expect(read(each)).toEqual([0, 0, 0]);
});

it('holds no longer than a small step', () => {
  const time = jumped(90_000);
  elapsedMs += 90_000;
  expect(read(time)).toEqual([0, 90_000, 0]);
});

it.each([
  [40, 20],
  [58, 5],
])('after a stop %i minutes into a hold, holds for %i minutes the next day', (servedMinutes, leftMinutes) => {
  const time = jumped();
  elapsedMs += servedMinutes * MINUTE;
  const stored = time.state();
  elapsedMs += DAY;
  expect(read(boot(stored))).toEqual([leftMinutes * MINUTE, -DAY, -DAY]);
});

it('keeps the time of the step across a restart, and takes the latest possible one from a record of 0.5.0', () => {
  const time = jumped();
  elapsedMs += 5 * MINUTE;
  const stored = time.state();
  const { wallMs, trustedMs, confirmedMs, holdMs } = stored;
  elapsedMs += MINUTE;
  expect(boot(stored).lastStep()).toEqual({ monotonicMs: -6 * MINUTE, isBack: false });
  expect(boot({ wallMs, trustedMs, confirmedMs, holdMs }).lastStep()?.monotonicMs).toBe(-MINUTE);
  errorMs = 0;
  expect(boot(stored).lastStep()).toEqual({ monotonicMs: 0, isBack: true });
});

it('ends a lag after a tenth of it in unsealed uptime, across restarts', () => {
  const before = jumped(400 * DAY);
  elapsedMs += HOUR;
  before.state();
  elapsedMs += 39 * DAY;
  const time = boot(before.state());
  time.setPaused(true);
  elapsedMs += 2 * DAY;
  time.setPaused(false);
  expect(read(time)).toEqual([0, 400 * DAY, 0]);
  elapsedMs += DAY;
  expect(read(time)).toEqual([0, 400 * DAY, 400 * DAY]);
});

it('has no lag at the end of any working day, if it is off at night and at weekends', () => {
  let stored = boot().state();
  for (const offHours of [16, 16, 64, 16]) {
    elapsedMs += offHours * HOUR;
    const time = boot(stored);
    for (let hour = 0; hour < 8; hour++) {
      elapsedMs += HOUR;
      stored = time.state();
    }
    expect(read(time)).toEqual([0, 0, 0]);
  }
});

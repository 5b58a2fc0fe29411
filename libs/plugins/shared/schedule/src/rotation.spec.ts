import { hasMissedWindow, nextRotationMs, rotationOf } from './rotation.ts';
import type { Rotation } from './rotation.ts';

const NOTHING = { rotation_period: undefined, rotation_schedule: undefined, rotation_window: undefined };
const EVERY_NIGHT: Rotation = { schedule: '0 3 * * *', windowSeconds: 7200 };
const NOON_MS = Date.UTC(2026, 11, 4, 12);
const HOUR_MS = 3_600_000;

describe('rotations', () => {
  it.each([
    [{ rotation_period: 5 }, undefined, { periodSeconds: 5 }],
    [{ rotation_schedule: '0 3 * * *' }, undefined, { schedule: '0 3 * * *', windowSeconds: 0 }],
    [{ rotation_schedule: '0 3 * * *', rotation_window: 7200 }, { periodSeconds: 5 }, EVERY_NIGHT],
    [{}, EVERY_NIGHT, EVERY_NIGHT],
    [{}, { periodSeconds: 9 }, { periodSeconds: 9 }],
    [{ rotation_window: 3600 }, EVERY_NIGHT, { ...EVERY_NIGHT, windowSeconds: 3600 }],
    [{ rotation_schedule: '1 * * * *' }, EVERY_NIGHT, { schedule: '1 * * * *', windowSeconds: 7200 }],
    [{ rotation_period: 60 }, EVERY_NIGHT, { periodSeconds: 60 }],
    [{ rotation_period: 0 }, { periodSeconds: 9 }, undefined],
    [{ rotation_schedule: '' }, EVERY_NIGHT, undefined],
    [{}, undefined, undefined],
  ])('%j over %j is %j', (sent, before, after) => {
    expect(rotationOf({ ...NOTHING, ...sent }, before)).toEqual(after);
  });

  it.each([
    [{ rotation_period: 4 }, 'rotation_period must be 5 seconds or more'],
    [{ rotation_period: 60, rotation_schedule: '* * * * *' }, 'mutually exclusive'],
    [{ rotation_period: 60, rotation_window: 3600 }, 'rotation_window does not apply to period'],
    [{ rotation_window: 3600 }, 'requires rotation_schedule'],
    [{ rotation_schedule: '* * * * *', rotation_window: 60 }, 'rotation_window must be 3600 seconds or more'],
    [{ rotation_schedule: 'daily' }, 'could not parse rotation_schedule: expected five fields'],
  ])('refuses %j: %s', (sent, reason) => {
    expect(() => rotationOf({ ...NOTHING, ...sent }, undefined)).toThrow(reason);
  });

  it('knows when the next one is, and when it is too late for one', () => {
    expect(nextRotationMs({ periodSeconds: 60 }, NOON_MS)).toBe(NOON_MS + 60_000);
    const nextMs = nextRotationMs(EVERY_NIGHT, NOON_MS);
    expect(nextMs).toBe(NOON_MS + 15 * HOUR_MS);
    expect(hasMissedWindow(EVERY_NIGHT, nextMs, nextMs + 2 * HOUR_MS)).toBe(false);
    expect(hasMissedWindow(EVERY_NIGHT, nextMs, nextMs + 2 * HOUR_MS + 1)).toBe(true);
    expect(hasMissedWindow({ ...EVERY_NIGHT, windowSeconds: 0 }, nextMs, nextMs + 99 * HOUR_MS)).toBe(false);
    expect(hasMissedWindow(EVERY_NIGHT, nextMs + HOUR_MS, nextMs + HOUR_MS)).toBe(true);
    expect(hasMissedWindow({ ...EVERY_NIGHT, windowSeconds: 0 }, nextMs + HOUR_MS, nextMs + HOUR_MS)).toBe(false);
    expect(hasMissedWindow({ periodSeconds: 5 }, nextMs, nextMs + HOUR_MS)).toBe(false);
  });
});

import { SizedInt, TemplateError } from '@coffer/go-template';
import type { Value } from '@coffer/go-template';
import { parseGoDuration } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { of } from '../define.ts';
import type { Functions } from '../define.ts';
import { GoTime, SECOND, parsedTime, timeOf, unitsOf, zeroTime } from '../go-time.ts';

const DAY = 86_400n;
/** The units of `durationRound`, in seconds. */
const UNITS = Object.entries({ y: 365n * DAY, mo: 30n * DAY, d: DAY, h: 3600n, m: 60n, s: 1n });

/** As Go prints a duration: `1h0m0s`. */
function durationText(seconds: bigint): string {
  if (seconds < 0n) return `-${durationText(-seconds)}`;
  const [hours, minutes] = [seconds / 3600n, (seconds / 60n) % 60n];
  return `${hours > 0n ? `${String(hours)}h` : ''}${seconds >= 60n ? `${String(minutes)}m` : ''}${String(seconds % 60n)}s`;
}

/** Sprig takes an `int64` for a duration, and an `int` for none. */
const int64Of = (value: Value): bigint => (value instanceof SizedInt && value.type === 'int64' ? value.value : 0n);

function rounded(nanoseconds: bigint): string {
  const size = nanoseconds < 0n ? -nanoseconds : nanoseconds;
  const [name, seconds] = UNITS.find(([, unit]) => size > unit * SECOND) ?? [];
  return name && seconds ? `${String(size / (seconds * SECOND))}${name}` : '0s';
}

const modified = of(['string', 'any'], (duration, value) => {
  const more = parseGoDuration(duration);
  if (more === undefined) throw new TemplateError('expected a duration such as "-1.5h"');
  return new GoTime(timeOf(value).nanoseconds + more, timeOf(value).zone);
});

/** The functions of sprig for dates and durations that Vault's agent has. */
export function sprigDates(clock: Clock): Functions {
  const since = (nanoseconds: bigint): bigint => BigInt(Math.floor(clock.nowMs())) * 1_000_000n - nanoseconds;
  return {
    sprig_ago: of(['any'], (value) => {
      const then = value instanceof GoTime ? value.nanoseconds : typeof value === 'bigint' ? value * SECOND : undefined;
      return durationText(then === undefined ? 0n : unitsOf(since(then) + SECOND / 2n, SECOND));
    }),
    sprig_duration: {
      ...of(['any'], (value) =>
        durationText(typeof value === 'string' && /^[+-]?\d+$/.test(value) ? BigInt(value) : int64Of(value)),
      ),
      seesTypes: true,
    },
    sprig_durationRound: {
      ...of(['any'], (value) => {
        if (value instanceof GoTime) return rounded(since(value.nanoseconds));
        return rounded(typeof value === 'string' ? (parseGoDuration(value) ?? 0n) : int64Of(value));
      }),
      seesTypes: true,
    },
    sprig_mustDateModify: modified,
    sprig_must_date_modify: modified,
    sprig_mustToDate: of(['string', 'string'], (layout, text) => {
      const time = parsedTime(layout, text);
      if (!time) throw new TemplateError('expected a valid time in the given layout');
      return time;
    }),
    sprig_toDate: of(['string', 'string'], (layout, text) => parsedTime(layout, text) ?? zeroTime()),
    sprig_unixEpoch: of(['any'], (value) => String(unitsOf(timeOf(value).nanoseconds, SECOND))),
  };
}

import { settle } from '../checks.mjs';
import { passTime } from '../waiting.mjs';
import { DAY, HOUR, MINUTE, SECOND } from '../world/clock.mjs';

const DURATIONS_MS = {
  '10s': 10 * SECOND,
  '2m': 2 * MINUTE,
  '15m': 15 * MINUTE,
  '90m': 1.5 * HOUR,
  '7h': 7 * HOUR,
  '1d': DAY,
};
/**
 * That of the rotated API key. A long skip looks like an outage, after which an overlap starts again and may be extended
 * once, so a long wait ends with two of these.
 */
const OVERLAP_MS = 10 * MINUTE;
/** The tokens of the administrator and the approver last for 32 days. */
const RUN_MS_MAX = 25 * DAY;

/** @type {import('./index.mjs').Feature} */
export const time = {
  name: 'time',
  covers: [],
  actions: {
    wait: {
      callsOut: true,
      args: { time: Object.keys(DURATIONS_MS) },
      weight: 3,
      worksWhileLocked: true,
      isSimulatedOnly: true,
      async run({ world }, { time: duration }) {
        if (world.clock.monotonicMs() > RUN_MS_MAX) return false;
        const ms = DURATIONS_MS[duration];
        const hasOverlaps = ms > HOUR && world.ledger.all({ kind: 'rotation' }).length > 0;
        const strides = hasOverlaps ? [ms - 2 * OVERLAP_MS, OVERLAP_MS, OVERLAP_MS] : [ms];
        for (const stride of strides) await passTime(world, stride);
      },
    },
    settle: { weight: 0.5, isAtomic: true, run: ({ world }) => settle(world) },
  },
};

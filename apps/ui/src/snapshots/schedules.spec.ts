import { nowMs } from '../clock.ts';
import { resultOf } from './schedules.ts';

const NOTHING = {
  consecutive_errors: 0,
  last_snapshot_end: null,
  last_snapshot_error: '',
  last_snapshot_url: '',
  next_snapshot_start: null,
  snapshot_start: null,
};
const twoHoursAgo = new Date(nowMs() - 2 * 3_600_000).toISOString();

it.each([
  [{}, 'none yet'],
  [{ last_snapshot_error: 'paused' }, 'paused'],
  [{ last_snapshot_end: twoHoursAgo }, 'taken and verified 2 hours ago'],
  [{ last_snapshot_end: twoHoursAgo, last_snapshot_error: 'disk full' }, 'failed 2 hours ago: disk full'],
  [{ last_snapshot_end: twoHoursAgo, snapshot_start: twoHoursAgo }, 'in progress, started 2 hours ago'],
])('says how the last snapshot went: %j', (status, text) => {
  expect(resultOf({ ...NOTHING, ...status })).toBe(text);
});

import { assert } from '@coffer/kernel';
import type { Timeline } from './records.ts';

/** A secondary that was away for more elections than this counts as diverged. */
const TIMELINES_MAX = 256;

export function currentTimeline(history: readonly Timeline[]): Timeline {
  const last = history.at(-1);
  assert(last !== undefined, 'a history has a timeline');
  return last;
}

export const withTimeline = (history: readonly Timeline[], timeline: Timeline): readonly Timeline[] =>
  [...history, timeline].slice(-TIMELINES_MAX);

/**
 * Whether a copy is a state that this history has passed through.
 *
 * @param head the newest WAL number of the history
 */
export function passedThrough(history: readonly Timeline[], head: number, timelineId: string, wal: number): boolean {
  const at = history.findLastIndex(({ id }) => id === timelineId);
  return at >= 0 && wal <= (history[at + 1]?.start ?? head);
}

/**
 * The Raft index of a WAL number on the site that wrote the newest timeline.
 *
 * @returns undefined if it lies before that site took over
 */
export function indexOf(history: readonly Timeline[], wal: number): number | undefined {
  const current = currentTimeline(history);
  const before = history.findLastIndex(({ siteId, offset }) => siteId !== current.siteId || offset !== current.offset);
  const first = history[before + 1] ?? current;
  return wal >= first.start ? wal - current.offset : undefined;
}

/**
 * The last WAL number that two histories share; undefined if they share none.
 *
 * @param head the newest WAL number of `own`
 */
export function forkOf(own: readonly Timeline[], head: number, other: readonly Timeline[]): number | undefined {
  const at = own.findLastIndex((timeline) => other.some(({ id }) => id === timeline.id));
  if (at < 0) return undefined;
  const next = other[other.findIndex(({ id }) => id === own[at]?.id) + 1];
  return Math.min(own[at + 1]?.start ?? head, next?.start ?? Infinity);
}

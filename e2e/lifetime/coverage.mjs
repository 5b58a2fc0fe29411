/** Coverage of ordered pairs: one event directly after another. */
import { EVENTS, UPGRADE, canOccur } from './order.mjs';

/** @param {string} first @param {string} second */
export const pairOf = (first, second) => `${first} > ${second}`;

/** The pairs that can occur, with both sites or with one lost. */
export const POSSIBLE_PAIRS = EVENTS.flatMap((first) =>
  EVENTS.filter((second) => canOccur([first, second]) || canOccur(['disaster', first, second])).map((second) =>
    pairOf(first, second),
  ),
);

/** Pairs that end before the upgrade test only the previous release, and do not count. @param {string[]} events */
export function pairsOf(events) {
  const counted = events.slice(Math.max(0, events.indexOf(UPGRADE) - 1));
  return counted.slice(1).map((event, at) => pairOf(counted[at], event));
}

/** @param {string[][]} sequences */
export function missingPairs(sequences) {
  const covered = new Set(sequences.flatMap(pairsOf));
  return POSSIBLE_PAIRS.filter((pair) => !covered.has(pair));
}

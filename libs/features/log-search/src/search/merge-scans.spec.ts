import { mergeScans } from './merge-scans.ts';
import type { NodeScan } from './merge-scans.ts';

const placeOf = (end: number, file: string) => ({ file, firstMs: 0, end });

/** @param reachedMs of a node with more to search; undefined: all was searched there */
function scanOf(nodeId: string, times: readonly number[], reachedMs?: number, file = nodeId): NodeScan {
  const found = times.map((timeMs) => ({ timeMs, outcome: 'fine' as const, text: '{}', here: placeOf(timeMs, file) }));
  const next = reachedMs === undefined ? undefined : placeOf(reachedMs, file);
  return { nodeId, scan: { found, next, reachedMs, damaged: 0, missed: 0, unread: 0 } };
}

const shown = (scans: readonly NodeScan[], limit = 10) => {
  const { found, places, reachedMs } = mergeScans(scans, limit);
  return { found: found.map(({ nodeId, timeMs }) => `${nodeId}${String(timeMs)}`), places, reachedMs };
};

it('puts the entries of all nodes in one order, and knows when nothing is left', () => {
  expect(shown([scanOf('a', [9, 5, 1]), scanOf('b', [8, 6]), scanOf('c', [])])).toEqual({
    found: ['a9', 'b8', 'b6', 'a5', 'a1'],
    places: { a: null, b: null, c: null },
    reachedMs: undefined,
  });
});

it('keeps entries for the next page that another node may still have newer ones than', () => {
  expect(shown([scanOf('a', [9, 5, 1]), scanOf('b', [8], 6)])).toEqual({
    found: ['a9', 'b8'],
    places: { a: placeOf(5, 'a'), b: placeOf(6, 'b') },
    reachedMs: 6,
  });
});

it('goes on behind the last entry of a full page', () => {
  expect(shown([scanOf('a', [9, 7]), scanOf('b', [8, 6])], 3)).toEqual({
    found: ['a9', 'b8', 'a7'],
    places: { a: null, b: placeOf(6, 'b') },
    reachedMs: 6,
  });
});

it('shows a line once that several nodes found in one file', () => {
  const scans = [scanOf('a', [9, 8, 7], undefined, 'f'), scanOf('b', [8, 7], undefined, 'f'), scanOf('c', [8])];
  expect(shown(scans).found).toEqual(['a9', 'a8', 'c8', 'a7']);
});

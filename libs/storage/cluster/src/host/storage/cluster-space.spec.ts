import { ClusterSpace } from './cluster-space.ts';
import { defaultReserveBytes, type SpaceReport } from './disk-space.ts';

const report = (freeBytes: number, isFilledByOthers = false) => ({ freeBytes, reserveBytes: 1000, isFilledByOthers });

function cluster(standbys: Record<string, SpaceReport | undefined>, own = report(1e6)) {
  const state = { nowMs: 0, writtenBytes: 0, pendingBytes: 0 };
  const heartbeats = new Map(
    Object.entries(standbys).map(([id, space]) => [id, { ...(space && { space }), appliedIndex: 1, atMs: 0 }]),
  );
  const space = new ClusterSpace({
    nodeId: 'a',
    clock: { nowMs: () => state.nowMs },
    own: () => own,
    voters: () => ['a', 'b', 'c'],
    heartbeats: () => heartbeats,
    log: () => ({ writtenBytes: state.writtenBytes, bytesAfter: () => 0 }),
    pendingBytes: () => state.pendingBytes,
  });
  const shortNode = (bytes = 0) => {
    space.tick();
    return space.shortage(bytes)?.nodeId;
  };
  return { state, shortNode };
}

it.each([
  ['the voter with the least space', { b: report(900), c: report(800) }, 'c'],
  ['no non-voter', { b: report(2000), d: report(0) }, undefined],
  ['no older release', { b: undefined, c: undefined }, undefined],
  ['no minority that other files have filled', { b: report(0, true), c: report(2000) }, undefined],
  ['such a node where the quorum needs it', { b: report(0, true) }, 'b'],
])('growth is stopped by %s', (_, standbys, expected) => {
  expect(cluster(standbys).shortNode()).toBe(expected);
});

it('counts the write itself, pending writes, and what was written since a report', () => {
  const { state, shortNode } = cluster({ b: report(1900) });
  expect([shortNode(300), shortNode(301)]).toEqual([undefined, 'b']);
  Object.assign(state, { writtenBytes: 100, pendingBytes: 100 });
  expect([shortNode(100), shortNode(101)]).toEqual([undefined, 'b']);
});

it('forgets a standby that is down', () => {
  const { state, shortNode } = cluster({ b: report(0) });
  state.nowMs = 10_000;
  expect(shortNode()).toBeUndefined();
});

it('lets a large volume grow that is 97% full', () => {
  const own = { ...report(3e9), reserveBytes: defaultReserveBytes(100e9) };
  expect(cluster({}, own).shortNode(32 << 20)).toBeUndefined();
});

it('keeps no reserve with min_free_space = 0', () => {
  expect(cluster({}, { ...report(0), reserveBytes: 0 }).shortNode(1)).toBeUndefined();
});

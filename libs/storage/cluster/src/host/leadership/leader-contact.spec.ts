import { silentLog, systemClock } from '@coffer/kernel';
import type { NodeAddress } from '@coffer/storage';
import { until } from '@coffer/testing';
import { ForwardError } from '../../cluster.ts';
import type { ForwardChannel } from '../../cluster.ts';
import type { Members } from '../../disk/members.ts';
import { LeaderContact } from './leader-contact.ts';
import { TestCluster, put } from '../test-cluster.fixture.ts';

const TICK_MS = 20;
type Handler = Parameters<ForwardChannel['serve']>[1];

/** Nodes 1 to `count` whose ticks, links and raft leaders the test sets. Node 1 leads at first. */
async function nodes(count: number, voters = count) {
  const peers = Array.from({ length: count }, (_, at) => at + 1);
  const members: Members = {
    membership: { voters: peers.slice(0, voters), votersOutgoing: [], learners: peers.slice(voters), learnersNext: [] },
    list: peers.map((peer) => ({ peer, nodeId: String(peer), apiAddress: '', clusterAddress: '', promote: false })),
    nextPeer: count + 1,
  };
  const leaders = new Map(peers.map((peer) => [peer, 1]));
  const handlers = new Map<number, Handler>();
  const cut = new Set<string>();
  const paused = new Set<number>();
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => nowMs };
  const contacts = peers.map((peer) => {
    const probe = ({ nodeId }: NodeAddress, _kind: string, payload: Uint8Array): Promise<Uint8Array> => {
      const to = Number(nodeId);
      if (cut.has([peer, to].sort().join()) || paused.has(to))
        return Promise.reject(new ForwardError('unreachable', ''));
      return (handlers.get(to) as Handler)(payload, String(peer), new AbortController().signal);
    };
    const host = {
      tickMs: TICK_MS,
      selfPeer: () => peer,
      leader: () => leaders.get(peer) ?? 0,
      members: () => members,
    };
    return new LeaderContact(
      host,
      { serve: (_, handler) => void handlers.set(peer, handler), probe },
      clock,
      silentLog,
    );
  });
  const cutOff = (): number[] => peers.filter((peer) => contacts[peer - 1]?.isCutOff);
  /** @returns who was cut off at any time meanwhile */
  const run = async (ms: number): Promise<number[]> => {
    const ever = new Set<number>();
    for (let left = ms; left > 0; left -= TICK_MS) {
      nowMs += TICK_MS;
      for (const peer of peers) if (!paused.has(peer)) contacts[peer - 1]?.tick();
      await new Promise((next) => setImmediate(next));
      for (const peer of cutOff()) ever.add(peer);
    }
    return [...ever].sort();
  };
  const split = (one: number, ...others: number[]): void => {
    for (const other of others) cut.add([one, other].sort().join());
  };
  const follow = (leader: number, ...who: number[]): void => {
    for (const peer of who) leaders.set(peer, leader);
  };
  await run(3000);
  return { contacts, run, cutOff, split, follow, cut, paused };
}

describe('a node is cut off after a second', () => {
  it.each([
    ['that reaches nobody', [1, 3], 0],
    ['that reaches only voters which have a leader', [1], 0],
    ['that hears the leader, and cannot send to it', [1], 1],
  ])('%s, until the partition ends', async (_, apart, leader) => {
    const { run, cutOff, split, follow, cut } = await nodes(3);
    split(2, ...apart);
    follow(leader, 2);
    expect(await run(700)).toEqual([]);
    expect(await run(400)).toEqual([2]);
    for (let count = 0; count < 100; count++) expect((await run(TICK_MS), cutOff())).toEqual([2]);
    cut.clear();
    follow(1, 2);
    await run(120);
    expect(cutOff()).toEqual([]);
  });

  it('that led, while the others elect another', async () => {
    const { run, split, follow } = await nodes(3);
    split(1, 2, 3);
    follow(0, 1, 2, 3);
    await run(400);
    follow(2, 2, 3);
    expect(await run(700)).toEqual([1]);
  });

  it('that is part of a minority without a leader', async () => {
    const { run, split, follow } = await nodes(5);
    for (const peer of [4, 5]) split(peer, 1, 2);
    follow(0, 4, 5);
    expect(await run(1100)).toEqual([4, 5]);
  });

  it('that has no vote, and reaches one voter of three', async () => {
    const { run, split, follow } = await nodes(4, 3);
    for (const peer of [3, 4]) split(peer, 1, 2);
    follow(0, 3, 4);
    expect(await run(1100)).toEqual([3, 4]);
  });
});

describe('no node is cut off', () => {
  it('during an election, however long it takes, nor right after it', async () => {
    const { run, follow, paused } = await nodes(4, 3);
    paused.add(1);
    expect(await run(600)).toEqual([]);
    follow(0, 2, 3, 4);
    expect(await run(10_000)).toEqual([]);
    follow(3, 3);
    expect(await run(600)).toEqual([]);
    follow(3, 2, 4);
    expect(await run(3000)).toEqual([]);
  });

  it('by a link between followers', async () => {
    const { run, split } = await nodes(3);
    split(2, 3);
    expect(await run(3000)).toEqual([]);
  });

  it('by time in which it did not run', async () => {
    const { run, paused } = await nodes(3);
    for (const peer of [1, 2, 3]) paused.add(peer);
    await run(5000);
    paused.clear();
    expect(await run(2000)).toEqual([]);
  });
});

it('a node is no longer cut off as soon as another one starts, before it has probed that one', async () => {
  const { contacts, run, cutOff, follow, paused } = await nodes(3);
  paused.add(1).add(3);
  follow(0, 2, 3);
  expect(await run(1100)).toEqual([2]);
  paused.delete(3);
  contacts[2]?.reset();
  contacts[2]?.tick();
  expect(cutOff()).toEqual([]);
});

it('a leader that is cut off fails what waits for the cluster, and serves again afterwards', async () => {
  const cluster = await TestCluster.create();
  try {
    await cluster.of('a', 'b', 'c');
    const leader = cluster.leader();
    cluster.network.isolate(leader.self.nodeId);
    const stateAt = async (waiting: unknown): Promise<unknown> =>
      Promise.resolve(waiting).catch((error: { code: string }) => [error.code, leader.state()]);
    const state = { role: 'standby', isCutOff: true };
    expect(await Promise.all([stateAt(put(leader, 'k', 'v')), stateAt(leader.readBarrier())])).toEqual([
      ['in-doubt', state],
      ['no-leader', state],
    ]);
    expect(leader.health().isCutOff).toBe(true);
    cluster.network.heal();
    await until(() => leader.health().isCutOff === undefined);
    await leader.readBarrier();
  } finally {
    await cluster.destroy();
  }
});

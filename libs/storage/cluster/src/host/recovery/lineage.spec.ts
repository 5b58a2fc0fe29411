import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { until } from '@coffer/testing';
import type { RaftNode } from '../../cluster.ts';
import { epochOf, put, read, TestCluster } from '../test-cluster.fixture.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.destroy();
});

/** Writes a `raft/peers.json` that names some nodes into the folder of each of others. */
async function place(
  named: readonly string[],
  on: readonly string[] = named,
  nonVoters: readonly string[] = [],
): Promise<void> {
  for (const name of on) {
    const folder = join(cluster.path(name), 'raft');
    await mkdir(folder, { recursive: true });
    // Each copy writes the own address in another way.
    const peers = named.map((id) => ({
      id,
      address: id === name ? `https://${id}:8201` : `${id}:8201`,
      non_voter: nonVoters.includes(id),
    }));
    await writeFile(join(folder, 'peers.json'), JSON.stringify(peers));
  }
}

async function closeAll(): Promise<void> {
  await Promise.all([...cluster.nodes.keys()].map((name) => cluster.close(name)));
}

async function restart(...names: readonly string[]): Promise<RaftNode[]> {
  return await Promise.all(names.map((name) => cluster.restart(name)));
}

const lineageOf = (name: string): string | undefined => cluster.nodes.get(name)?.transport.lineage;

describe('a second recovery with the same raft/peers.json', () => {
  it('divides the cluster again: who has the old list does not help to a majority', async () => {
    await cluster.of('a', 'b', 'c');
    await closeAll();
    await place(['a', 'b']);
    await cluster.elected(...(await restart('a', 'b')));
    for (const name of ['d', 'e', 'f']) await cluster.join(name);
    await put(cluster.leader(), 'k', 'v');
    await closeAll();
    await place(['a', 'b'], ['a']);
    const [a, b] = (await restart('a', 'b')) as [RaftNode, RaftNode];
    await until(() => a.health().leaderlessMs > 1500 && b.health().leaderlessMs > 1500);
    expect(lineageOf('a')).not.toBe(lineageOf('b'));
    // The others are a majority by the old list, with b or without it.
    const majority = [b, ...(await restart('d', 'e', 'f'))];
    await put(await cluster.elected(...majority), 'k2', 'v');
    expect(a.state().role).toBe('standby');
    // Once b follows the file as well, the two are a cluster.
    await closeAll();
    await place(['a', 'b'], ['b']);
    const two = await restart('a', 'b');
    const leader = await cluster.elected(...two);
    expect(lineageOf('a')).toBe(lineageOf('b'));
    await put(leader, 'k3', 'v');
    for (const node of two) {
      await node.readBarrier();
      expect(await read(node, 'k')).toBe('v');
    }
  });

  it('leaves nodes that joined between the two in a lineage of their own', async () => {
    await cluster.bootstrap('a');
    for (let time = 0; time < 2; time++) {
      await closeAll();
      await place(['a']);
      await cluster.elected(...(await restart('a')));
      if (time === 0) for (const name of ['b', 'c']) await cluster.join(name);
    }
    await restart('b', 'c');
    expect(lineageOf('b')).toBe(lineageOf('c'));
    expect(lineageOf('b')).not.toBe(lineageOf('a'));
  });
});

describe('survivors that follow the same raft/peers.json', () => {
  it('find each other, though one missed the last change of members', async () => {
    await cluster.of('a', 'b', 'c');
    const behind = cluster.leader().self.nodeId === 'b' ? 'a' : 'b';
    await cluster.close(behind);
    await cluster.join('d');
    await closeAll();
    await place(['a', 'b']);
    const nodes = await restart('a', 'b');
    await put(await cluster.elected(...nodes), 'k', 'v');
    expect(lineageOf('a')).toBe(lineageOf('b'));
  });

  it.each([
    ['named one too many', ['a', 'b', 'c']],
    ['named the wrong ones', ['a', 'c']],
    ['was the same', ['a', 'b']],
  ])('find each other, though a first attempt reached one of them alone and %s', async (_how, first) => {
    await cluster.of('a', 'b', 'c');
    await put(cluster.leader(), 'k', 'v');
    await closeAll();
    await place(first, ['a']);
    await restart('a');
    await closeAll();
    await place(['a', 'b']);
    const nodes = await restart('a', 'b');
    await put(await cluster.elected(...nodes), 'k2', 'v');
    expect(lineageOf('a')).toBe(lineageOf('b'));
  });

  it('elect nobody before all of them have it, and keep what a single one has of the lost majority', async () => {
    await cluster.of('a', 'b', 'c', 'd', 'e');
    await put(cluster.leader(), 'k', 'v');
    const ahead = cluster.leader().self.nodeId;
    const [first, second] = ['a', 'b', 'c'].filter((name) => name !== ahead) as [string, string];
    await until(() => cluster.nodes.get(first)?.node.get('k') !== undefined);
    for (const name of [first, second]) cluster.network.isolate(name);
    await put(cluster.leader(), 'k', 'of a majority of which one is left');
    await closeAll();
    cluster.network.heal();
    const left = [ahead, first, second];
    await place(left, [first, second]);
    const two = await restart(first, second);
    await until(() => two.every((node) => node.health().leaderlessMs > 1500));
    await place(left, [ahead]);
    const all = [...two, ...(await restart(ahead))];
    await put(await cluster.elected(...all), 'k2', 'v');
    for (const node of all) {
      await node.readBarrier();
      expect(await read(node, 'k')).toBe('of a majority of which one is left');
    }
    // From then on a majority is enough.
    await cluster.close(ahead);
    await put(await cluster.elected(...two), 'k3', 'v');
  });

  it('refuse each other where one has gone on without the other', async () => {
    await cluster.of('a', 'b', 'c', 'd');
    await closeAll();
    await place(['a', 'b', 'c'], ['a', 'b', 'c'], ['c']);
    // It is left sealed.
    await cluster.open('c');
    await put(await cluster.elected(...(await restart('a', 'b'))), 'k', 'without c');
    await closeAll();
    await place(['a', 'c']);
    await restart('a', 'c');
    expect(lineageOf('a')).not.toBe(lineageOf('c'));
    // The way out: the one that went on is named alone.
    await closeAll();
    await place(['a']);
    const [a] = (await restart('a')) as [RaftNode];
    await until(() => a.state().role === 'active');
    expect(await read(a, 'k')).toBe('without c');
  });

  it('begin with a term that no lost leader can have had', async () => {
    const a = await cluster.bootstrap('a');
    const before = epochOf(a);
    await closeAll();
    await place(['a']);
    expect(epochOf(await cluster.elected(...(await restart('a'))))).toBeGreaterThan(before + 1_000_000);
  });
});

/** A disk that went back, as after a snapshot of the machine was restored. */
import { cp, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { until } from '@coffer/testing';
import type { RaftNode } from '../../cluster.ts';
import { put, read, TestCluster } from '../test-cluster.fixture.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.destroy();
});

/** Lets a node's disk forget what is written from here to the end of `meanwhile`. */
async function goBack(name: string, meanwhile: () => Promise<void>): Promise<void> {
  const path = cluster.path(name);
  await cluster.close(name);
  await cp(path, `${path}-old`, { recursive: true });
  await cluster.restart(name);
  await meanwhile();
  await cluster.close(name);
  await rm(path, { recursive: true });
  await rename(`${path}-old`, path);
}

async function write(node: RaftNode, follower: RaftNode | undefined): Promise<void> {
  // Of two nodes, one alone does not stay active.
  await until(() => node.state().role === 'active' || follower?.state().role === 'active');
  const leader = node.state().role === 'active' ? node : (follower ?? node);
  for (let at = 0; at < 20; at++) await put(leader, `k/${at}`, 'acknowledged');
  await follower?.readBarrier();
}

const numberOf = (node: RaftNode): number | undefined => node.status().raft?.id;
const votersOf = (node: RaftNode): string | undefined => node.status().raft?.membership.voters.join();

describe('a voter whose disk went back', () => {
  it('takes no part as the one that it was, and comes back by itself under another number', async () => {
    const [a, b] = (await cluster.of('a', 'b', 'c')) as [RaftNode, RaftNode];
    await goBack('c', () => write(a, cluster.nodes.get('c')?.node));
    const c = await cluster.restart('c');
    expect(numberOf(c)).toBe(3);
    await until(() => c.health().disk === 'outdated');
    expect(c.health().diskError).toContain('the storage directory was rolled back');
    await until(() => c.health().disk === 'ok' && c.health().leaderKnown);
    expect(numberOf(c)).toBe(4);
    await c.readBarrier();
    expect(await read(c, 'k/19')).toBe('acknowledged');
    // Its former self is gone, and it has its vote again.
    await until(() => [a, b, c].every((node) => votersOf(node) === '1,2,4'));
    expect(a.peers().map(({ nodeId }) => nodeId)).toEqual(['a', 'b', 'c']);
    await cluster.close('b');
    await put(a, 'k', 'with the vote of c');
  });

  it('waits for most others, also over a restart, and under another leader', async () => {
    const [a] = (await cluster.of('a', 'b', 'c')) as [RaftNode];
    await goBack('c', () => write(a, cluster.nodes.get('c')?.node));
    await cluster.close('b');
    let c = await cluster.restart('c');
    await until(() => c.health().disk === 'outdated');
    await until(() => a.state().role === 'standby');
    await cluster.close('c');
    c = await cluster.restart('c');
    expect(c.health()).toMatchObject({ disk: 'outdated', leaderKnown: false });
    await cluster.restart('b');
    await until(() => c.health().disk === 'ok' && c.health().leaderKnown);
    await c.readBarrier();
    expect(await read(c, 'k/19')).toBe('acknowledged');
  });

  it('notices it though the leader changed meanwhile, and so does the former leader', async () => {
    const [a, b] = (await cluster.of('a', 'b', 'c')) as [RaftNode, RaftNode];
    await goBack('c', () => write(a, cluster.nodes.get('c')?.node));
    await a.stepDown();
    await cluster.elected(b);
    const c = await cluster.restart('c');
    await until(() => c.health().disk === 'outdated');
    await until(() => c.health().disk === 'ok' && c.health().leaderKnown);
    expect(numberOf(c)).toBe(4);
    // Without its vote there would be no majority while b is away.
    await until(() => [a, b, c].every((node) => votersOf(node) === '1,2,4'));
    await goBack('b', async () => write(await cluster.elected(a, c), cluster.nodes.get('b')?.node));
    const again = await cluster.restart('b');
    await until(() => again.health().disk === 'outdated');
    await until(() => again.health().disk === 'ok' && again.health().leaderKnown);
    await again.readBarrier();
    expect(await read(again, 'k/19')).toBe('acknowledged');
  });

  it('does not help a node to lead that lacks what both had acknowledged', async () => {
    const [a, b] = (await cluster.of('a', 'b', 'c')) as [RaftNode, RaftNode];
    await goBack('c', async () => {
      await write(a, b);
      // Until a heartbeat has told b what c holds.
      await new Promise((resolve) => setTimeout(resolve, 300));
      cluster.network.isolate('b');
      await put(a, 'k', 'without b');
    });
    await cluster.close('a');
    cluster.network.heal();
    const c = await cluster.restart('c');
    await until(() => c.health().disk === 'outdated');
    const elections = b.status().raft?.term;
    await new Promise((resolve) => setTimeout(resolve, 1500));
    expect([b.state().role, c.state().role, b.status().raft?.term]).toEqual(['standby', 'standby', elections]);
    await cluster.restart('a');
    await until(() => c.health().disk === 'ok' && c.health().leaderKnown);
    await c.readBarrier();
    expect(await read(c, 'k')).toBe('without b');
  });

  it('is counted on again, as it is, when a raft/peers.json says so: without it there is no majority', async () => {
    const [a] = (await cluster.of('a', 'b')) as [RaftNode];
    await goBack('b', () => write(a, cluster.nodes.get('b')?.node));
    const b = await cluster.restart('b');
    await until(() => b.health().disk === 'outdated' && a.state().role === 'standby');
    const peers = JSON.stringify(['a', 'b'].map((id) => ({ id, address: `${id}:8201` })));
    for (const name of ['a', 'b']) {
      await cluster.close(name);
      await mkdir(join(cluster.path(name), 'raft'));
      await writeFile(join(cluster.path(name), 'raft', 'peers.json'), peers);
    }
    const nodes = [await cluster.restart('a'), await cluster.restart('b')] as const;
    await cluster.elected(...nodes);
    for (const node of nodes) {
      await node.readBarrier();
      expect([node.health().disk, await read(node, 'k/19')]).toEqual(['ok', 'acknowledged']);
    }
  });
});

describe('a voter that all others were put back behind', () => {
  it('is no copy of what they acknowledge from then on, and says what happened', async () => {
    await cluster.of('a', 'b', 'c');
    const putBack = ['a', 'b'];
    for (const name of putBack) {
      await cluster.close(name);
      await cp(cluster.path(name), `${cluster.path(name)}-old`, { recursive: true });
      await cluster.restart(name);
    }
    const nodes = [...cluster.nodes.values()].map(({ node }) => node);
    const before = await cluster.elected(...nodes);
    for (let at = 0; at < 20; at++) await put(before, `k/${at}`, 'forgotten');
    await cluster.nodes.get('c')?.node.readBarrier();
    for (const name of ['a', 'b', 'c']) await cluster.close(name);
    for (const name of putBack) {
      await rm(cluster.path(name), { recursive: true });
      await rename(`${cluster.path(name)}-old`, cluster.path(name));
    }
    const [a, b] = [await cluster.restart('a'), await cluster.restart('b')];
    const leader = await cluster.elected(a, b);
    for (let at = 0; at < 60; at++) await put(leader, `n/${at}`, 'later');
    const c = await cluster.restart('c');
    await until(() => c.health().disk === 'diverged');
    expect(c.health().diskError).toContain('exist only on this node');
    // With one of the others away nothing is acknowledged.
    await cluster.close(leader === a ? 'b' : 'a');
    await until(() => leader.state().role === 'standby');
    await cluster.close('c');
    expect((await cluster.restart('c')).health()).toMatchObject({ disk: 'diverged', leaderKnown: false });
  });
});

import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { silentLog, systemClock, systemRandom } from '@coffer/kernel';
import { openRaftNode } from '../open-raft-node.ts';
import { TestCluster, put, read, tls } from './test-cluster.fixture.ts';

const GRANT = { clusterId: 'other', peerId: 2, tls, peers: [] };

let cluster: TestCluster;
beforeEach(async () => {
  cluster = await TestCluster.create();
});
afterEach(() => cluster.destroy());

/** Starts node `a` with a `raft/peers.json` that lists only itself, while node `b` leads. */
async function recover(force: unknown): Promise<void> {
  await cluster.close('a');
  const folder = join(cluster.path('a'), 'raft');
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'peers.json'), JSON.stringify([{ id: 'a', address: 'a:8201', force }]));
  const witnesses = [{ nodeId: 'b', clusterId: 'test-cluster', leaderId: 'b', logEnd: { term: 1, index: 1 } }];
  const transport = cluster.network.transport('a');
  const node = openRaftNode({
    config: cluster.config('a'),
    clock: systemClock,
    random: systemRandom,
    log: silentLog,
    transport,
    askMembers: () => Promise.resolve({ witnesses, unclear: [] }),
  });
  await node.open();
  cluster.nodes.set('a', { node, transport });
}

describe('a node without a cluster', () => {
  it('saves no snapshot', async () => {
    const node = await cluster.open('a');
    await expect(node.snapshot()).rejects.toThrow('this node has no data yet');
  });

  it('runs one join at a time', async () => {
    const node = await cluster.open('a');
    const signal = AbortSignal.abort(new Error('cancelled'));
    const [, second] = await Promise.allSettled([node.join(GRANT, signal), node.join(GRANT, signal)]);
    expect(second).toMatchObject({ reason: { message: 'this node is already joining' } });
  });

  it('applies no raft/peers.json', async () => {
    await cluster.open('a');
    await expect(recover(true)).rejects.toThrow('does not belong to a cluster yet');
  });
});

describe('a member of a cluster', () => {
  it('does not join another one', async () => {
    const node = await cluster.bootstrap('a');
    await put(node, 'key', 'value');
    await expect(node.join(GRANT, AbortSignal.abort())).rejects.toThrow('already has the data of a cluster');
    expect([node.clusterId(), await read(node, 'key')]).toEqual(['test-cluster', 'value']);
  });

  it.each([
    [false, 'acknowledged writes could be lost: "b" is the active node'],
    ['false', 'expected true or false as "force"'],
  ])('applies no raft/peers.json that omits a running leader, with force=%j', async (force, message) => {
    await cluster.bootstrap('a');
    await expect(recover(force)).rejects.toThrow(message);
    await recover(true);
  });
});

import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { AUTOPILOT_DEFAULTS } from '@coffer/storage';
import { until } from '@coffer/testing';
import type { RaftNode } from '../../cluster.ts';
import { put, read, TestCluster, tls } from '../test-cluster.fixture.ts';

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(async () => {
  await cluster.destroy();
});

const voters = (node: RaftNode): string[] =>
  node
    .peers()
    .filter(({ voter }) => voter)
    .map(({ nodeId }) => nodeId);

const others = (nodes: readonly RaftNode[], leader: RaftNode): RaftNode[] => nodes.filter((node) => node !== leader);

/** As all other members do at each attempt to connect. */
function tellRemoved(name: string): void {
  for (const by of [1, 2, 3]) cluster.nodes.get(name)?.transport.tellExcluded(by, 'removed');
}

async function readAt(node: RaftNode, key: string): Promise<string | undefined> {
  await node.readBarrier();
  return read(node, key);
}

describe('votes', () => {
  it('are given to members without one, and taken', async () => {
    const [a] = (await cluster.of('a', 'b', 'c')) as [RaftNode];
    await cluster.join('r', true);
    const { membership } = a;
    await membership.promote('r');
    await until(() => voters(a).includes('r'));
    await membership.demote('r');
    expect(voters(a)).toEqual(['a', 'b', 'c']);
    expect(membership.autopilot()?.nonVoters).toEqual(['r']);
    await expect(membership.demote('r')).rejects.toThrow('already a non-voter');
    await expect(membership.promote('b')).rejects.toThrow('not a non-voter');
    await expect(membership.promote('z')).rejects.toThrow('not found in raft configuration');
    await expect(membership.demote('z')).rejects.toThrow('not found in raft configuration');
  });

  it('of the active node are left to its successor, though a tick comes before it knows that it lost the lead', async () => {
    await cluster.of('a', 'b', 'c');
    cluster.network.lose = ({ kind, to }) => {
      const hold = new Int32Array(new SharedArrayBuffer(4));
      if (kind === 'vote' && to === 1) process.nextTick(() => Atomics.wait(hold, 0, 0, 50));
      return false;
    };
    await expect(cluster.leader().membership.demote('a')).rejects.toMatchObject({ code: 'not-active' });
  });

  it('of the active node are taken by its successor', async () => {
    const nodes = await cluster.of('a', 'b', 'c');
    const old = cluster.leader();
    const name = old.self.nodeId;
    await expect(old.membership.demote(name)).rejects.toMatchObject({ code: 'not-active' });
    const next = await cluster.elected(...others(nodes, old));
    await next.membership.demote(name);
    expect(voters(next)).toHaveLength(2);
    await put(next, 'k', 'v');
    expect(await readAt(old, 'k')).toBe('v');
  });

  it('of the only voter cannot be taken', async () => {
    const a = await cluster.bootstrap('a');
    await cluster.join('r', true);
    await expect(a.membership.demote('a')).rejects.toThrow('the only voter');
    await expect(a.removePeer('a')).rejects.toThrow('the only voter');
    await put(a, 'k', 'v');
  });
});

describe('a removed node', () => {
  it('takes no further part, and knows why after a restart', async () => {
    const nodes = await cluster.of('a', 'b', 'c');
    const leader = cluster.leader();
    const [gone] = others(nodes, leader) as [RaftNode];
    const name = gone.self.nodeId;
    const told = new Promise<void>((resolve) => gone.onRemoved(resolve));
    await leader.removePeer(name);
    // What the removal's entry did not reach is told at the cluster port, at each attempt to connect.
    const telling = setInterval(() => tellRemoved(name), 20);
    await told;
    clearInterval(telling);
    expect(gone.health()).toMatchObject({ removed: true, running: false });
    await cluster.close(name);
    const again = await cluster.open(name);
    expect(again.health().removed).toBe(true);
    await expect(again.connect({ caCertificate: '', caKey: undefined as never })).rejects.toThrow(
      'removed from its cluster',
    );
  });

  it('is told once, and comes back with an empty disk', async () => {
    await cluster.of('a', 'b', 'c');
    const [gone, leader] = [cluster.nodes.get('c')?.node as RaftNode, cluster.leader()];
    let count = 0;
    gone.onRemoved(() => count++);
    await leader.removePeer('c');
    const telling = setInterval(() => tellRemoved('c'), 20);
    await until(() => count > 0);
    await put(leader, 'j', 'v');
    clearInterval(telling);
    await cluster.close('c');
    await rm(cluster.path('c'), { recursive: true });
    await put(leader, 'k', 'v');
    const back = await cluster.join('c');
    expect(await readAt(back, 'k')).toBe('v');
    expect(count).toBe(1);
  });
});

describe('a member that says that another is none', () => {
  it('is not believed while there is a leader', async () => {
    const nodes = await cluster.of('a', 'b', 'c');
    for (const why of ['removed', 'lineage'] as const)
      for (const { transport } of cluster.nodes.values()) transport.tellExcluded(1, why);
    await put(cluster.leader(), 'k', 'v');
    for (const node of nodes) {
      expect(node.health()).toMatchObject({ removed: false, running: true });
      expect(await readAt(node, 'k')).toBe('v');
    }
  });

  it('is not believed alone, without a leader either', async () => {
    const nodes = await cluster.of('a', 'b', 'c');
    const [stray] = nodes as [RaftNode];
    for (const name of ['a', 'b', 'c']) cluster.isolate(name);
    await until(() => nodes.every((node) => node.health().leaderlessMs > 2000));
    for (const node of others(nodes, stray)) {
      for (let again = 0; again < 3; again++) cluster.nodes.get(node.self.nodeId)?.transport.tellExcluded(1, 'removed');
      expect(node.health()).toMatchObject({ removed: true, running: true });
    }
    cluster.heal();
    await cluster.elected(...nodes);
    await until(() => nodes.every((node) => !node.health().removed));
  });

  it('for another raft/peers.json is believed for as long as there is no leader, and nothing is written down', async () => {
    const [a, b] = (await cluster.of('a', 'b')) as [RaftNode, RaftNode];
    cluster.isolate('a');
    await until(() => b.health().leaderlessMs > 2000);
    cluster.nodes.get('b')?.transport.tellExcluded(1, 'lineage');
    expect(b.health()).toMatchObject({ removed: true, running: true });
    cluster.heal();
    await cluster.elected(a, b);
    await until(() => !b.health().removed);
  });
});

describe('dead members', () => {
  it('are removed when autopilot is told to, and it keeps the minimum', async () => {
    await cluster.of('a', 'b', 'c', 'd');
    const leader = cluster.leader();
    const dying = ['d', 'c', 'b', 'a'].filter((name) => name !== leader.self.nodeId);
    const [first, second] = dying as [string, string];
    const { membership } = leader;
    membership.configure({
      ...AUTOPILOT_DEFAULTS,
      cleanupDeadServers: true,
      deadServerLastContactThresholdSeconds: 1,
      minQuorum: 3,
    });
    await cluster.close(first);
    await until(() => leader.peers().every(({ nodeId }) => nodeId !== first));
    await cluster.close(second);
    await until(() => membership.autopilot()?.servers.some(({ alive }) => !alive) === true);
    expect(leader.peers().some(({ nodeId }) => nodeId === second)).toBe(true);
    await put(leader, 'k', 'v');
  });
});

describe('echoes', () => {
  it('tell the active node of each standby, and only of members', async () => {
    const nodes = await cluster.of('a', 'b', 'c');
    for (const node of nodes) {
      node.membership.introduce({ version: '1' });
      node.membership.echoing(() => ({ hostname: node.self.nodeId, trusts: ['x'], signedBy: 'x', format: 7 }));
    }
    const leader = cluster.leader();
    await until(() => leader.membership.echoes().size === 2);
    for (const node of others(nodes, leader)) {
      const echo = leader.membership.echoes().get(node.self.nodeId);
      expect(echo).toMatchObject({ version: '1', hostname: node.self.nodeId, trusts: ['x'], signedBy: 'x', format: 7 });
      expect(node.membership.echoes().size).toBe(0);
    }
    expect(leader.membership.autopilot()?.servers.filter(({ version }) => version === '1')).toHaveLength(3);
  });

  it.each(['', '{', 'null', '[]', '{"version":1}', JSON.stringify({ version: 'x'.repeat(300), hostname: '' })])(
    'that are none (%j) are passed over',
    async (payload) => {
      const leader = await cluster.bootstrap('a');
      const stranger = cluster.network.transport('b');
      const signal = new AbortController().signal;
      await stranger.forward.call(leader.self, 'cluster/echo', Buffer.from(payload), signal);
      expect(leader.membership.echoes().size).toBe(0);
    },
  );
});

describe('a node that would refuse all requests', () => {
  it('gives the lead to one that serves', async () => {
    const nodes = await cluster.of('a', 'b', 'c');
    const unfit = new Set<RaftNode>();
    for (const node of nodes) {
      node.membership.introduce({ version: '1' });
      node.membership.echoing(() => ({ hostname: node.self.nodeId, trusts: [], signedBy: '' }));
      node.unfitWhile?.(() => (unfit.has(node) ? 'it has no audit device' : undefined));
    }
    const [first, second] = [cluster.leader(), others(nodes, cluster.leader())[0] as RaftNode];
    unfit.add(first).add(second);
    const [third] = nodes.filter((node) => !unfit.has(node)) as [RaftNode];
    await until(() => third.state().role === 'active');
  });

  it('does not get the lead while it has joined only, and is still sealed', async () => {
    const leader = await cluster.bootstrap('a');
    const guest = await cluster.joinSealed('b');
    for (const node of [leader, guest]) {
      node.membership.introduce({ version: '1' });
      node.membership.echoing(() => ({ hostname: node.self.nodeId, trusts: [], signedBy: '' }));
      node.unfitWhile?.(() => undefined);
    }
    await until(() => leader.membership.echoes().get('b')?.unfit === true);
    await leader.stepDown();
    expect(leader.state().role).toBe('active');
    await guest.connect(tls);
    // It says so with its next echo, and on a busy machine a hand-over may come to nothing.
    while (guest.state().role !== 'active') {
      await leader.stepDown();
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  });
});

describe('raft/peers.json', () => {
  const place = async (name: string, contents: unknown): Promise<string> => {
    const file = join(cluster.path(name), 'raft', 'peers.json');
    await mkdir(join(cluster.path(name), 'raft'), { recursive: true });
    await writeFile(file, typeof contents === 'string' ? contents : JSON.stringify(contents));
    return file;
  };
  const isThere = (file: string): Promise<boolean> =>
    readFile(file).then(
      () => true,
      () => false,
    );

  it('lets two of four go on, with what was acknowledged', async () => {
    await cluster.of('a', 'b', 'c', 'd');
    await put(cluster.leader(), 'k', 'v');
    for (const name of ['a', 'b', 'c', 'd']) await cluster.close(name);
    const peers = [
      { id: 'a', address: 'elsewhere:1' },
      { id: 'b', address: 'b:8201', non_voter: false },
    ];
    const files = [await place('a', peers), await place('b', peers)];
    const nodes = [await cluster.restart('a'), await cluster.restart('b')];
    const leader = await cluster.elected(...nodes);
    expect(voters(leader)).toEqual(['a', 'b']);
    await put(leader, 'k2', 'v');
    for (const node of nodes) expect([await readAt(node, 'k'), await readAt(node, 'k2')]).toEqual(['v', 'v']);
    expect(await Promise.all(files.map(isThere))).toEqual([false, false]);
    // No other node is mistaken for the one that was lost, nor gets its number.
    const back = await cluster.join('e');
    expect(back.status().raft?.id).toBeGreaterThan(5);
  });

  it('begins a lineage, the same for all who have the same file', async () => {
    await cluster.of('a', 'b', 'c');
    for (const name of ['a', 'b', 'c']) await cluster.close(name);
    const peers = ['a', 'b'].map((id) => ({ id, address: `${id}:8201` }));
    await place('a', peers);
    await place('b', peers.toReversed());
    for (const name of ['a', 'b', 'c']) await cluster.restart(name);
    const lineages = ['a', 'b', 'c'].map((name) => cluster.nodes.get(name)?.transport.lineage);
    expect(lineages).toEqual([expect.stringMatching(/^.{32}$/), lineages[0], '']);
    // A node that joins has the lineage from then on.
    await cluster.elected(...['a', 'b'].map((name) => cluster.nodes.get(name)?.node as RaftNode));
    await cluster.join('d');
    expect(cluster.nodes.get('d')?.transport.lineage).toBe(lineages[0]);
    // Also when a member says where it lives now, which rewrites the list.
    await cluster.close('b');
    const moved = await cluster.restart('b', { apiAddress: 'http://elsewhere:8200' });
    await until(() => moved.peers().some(({ apiAddress }) => apiAddress === 'http://elsewhere:8200'));
    expect(cluster.nodes.get('b')?.transport.lineage).toBe(lineages[0]);
  });

  it('takes back the removal of a node', async () => {
    await cluster.of('a', 'b');
    await put(cluster.leader(), 'k', 'v');
    const gone = cluster.leader().self.nodeId === 'a' ? 'b' : 'a';
    const removed = new Promise<void>((resolve) => cluster.nodes.get(gone)?.node.onRemoved(resolve));
    await cluster.leader().removePeer(gone);
    const telling = setInterval(() => tellRemoved(gone), 20);
    await removed;
    clearInterval(telling);
    await cluster.close(gone);
    await place(gone, [{ id: gone, address: `${gone}:8201` }]);
    const back = await cluster.restart(gone);
    await until(() => back.state().role === 'active');
    expect([await readAt(back, 'k'), back.health().removed]).toEqual(['v', false]);
  });

  it('makes a member without a vote of one that is listed so', async () => {
    await cluster.of('a', 'b', 'c');
    // The leader last: its successor would commit an entry that the only voter may lack.
    for (const name of ['b', 'c', 'a']) await cluster.close(name);
    const peers = [
      { id: 'a', address: 'a:8201' },
      { id: 'b', address: 'b:8201', non_voter: true },
    ];
    for (const name of ['a', 'b']) await place(name, peers);
    const a = await cluster.restart('a');
    const b = await cluster.restart('b');
    await until(() => a.state().role === 'active');
    expect(voters(a)).toEqual(['a']);
    await put(a, 'k', 'v');
    await until(() => b.get('k') !== undefined);
  });

  it('keeps out a member without a vote that has committed more than the voters', async () => {
    const [, ...others] = await cluster.of('a', 'b', 'c');
    await cluster.close('a');
    await put(await cluster.elected(...others), 'k', 'only here');
    await others[0]?.readBarrier();
    for (const name of ['b', 'c']) await cluster.close(name);
    const peers = ['a', 'b'].map((id) => ({ id, address: `${id}:8201`, non_voter: id === 'b' }));
    for (const name of ['a', 'b']) await place(name, peers);
    const a = await cluster.restart('a');
    const b = await cluster.restart('b');
    await until(() => b.health().disk === 'diverged');
    expect([await readAt(a, 'k'), String(await b.get('k'))]).toEqual([undefined, 'only here']);
  });

  it('holds on a survivor that had not received the last change of members', async () => {
    await cluster.of('a', 'b', 'c');
    cluster.network.isolate('b');
    await cluster.elected(...['a', 'c'].map((name) => cluster.nodes.get(name)?.node as RaftNode));
    await cluster.join('d');
    for (const name of ['a', 'b', 'c', 'd']) await cluster.close(name);
    cluster.network.heal();
    const peers = ['a', 'b'].map((id) => ({ id, address: `${id}:8201` }));
    for (const name of ['a', 'b']) await place(name, peers);
    const [a, b] = [await cluster.restart('a'), await cluster.restart('b')];
    const { logLastIndex } = a.status();
    await until(() => b.appliedIndex() >= logLastIndex);
    expect(voters(b)).toEqual(['a', 'b']);
    await put(await cluster.elected(a, b), 'k', 'v');
    expect(await readAt(b, 'k')).toBe('v');
  });

  it('takes effect over a change of members that was not committed', async () => {
    await cluster.of('a', 'b', 'c');
    const leader = cluster.leader();
    const name = leader.self.nodeId;
    for (const each of ['a', 'b', 'c'].filter((node) => node !== name)) cluster.network.isolate(each);
    const { logLastIndex } = leader.status();
    // In its log only, and never agreed on.
    const other = name === 'a' ? 'b' : 'a';
    const joiner = { nodeId: 'd', apiAddress: 'http://d:8200', clusterAddress: 'https://d:8201' };
    const doomed = leader.admit(joiner, { nonVoter: false }).catch((error: { code: string }) => error.code);
    await until(() => leader.status().logLastIndex > logLastIndex);
    await until(() => leader.state().role === 'standby');
    for (const each of ['a', 'b', 'c']) await cluster.close(each);
    await doomed;
    cluster.network.heal();
    // Both are needed, so the one with the longer log leads, and commits what is in it.
    const left = [name, other].sort();
    for (const each of left) await place(each, left.map((id) => ({ id, address: `${id}:8201` }))); // prettier-ignore
    const nodes = await Promise.all(left.map((each) => cluster.restart(each)));
    const next = await cluster.elected(...nodes);
    expect(next.self.nodeId).toBe(name);
    await put(next, 'k', 'v');
    for (const node of nodes) {
      expect(await readAt(node, 'k')).toBe('v');
      expect(voters(node)).toEqual(left);
      expect(node.peers()).toHaveLength(2);
    }
  });

  it.each([
    ['{', 'not valid JSON at line 1'],
    ['{}', 'expected a list'],
    ['[]', 'expected a list'],
    [[{ id: 'a' }], 'entry 1: expected "address"'],
    [[{ id: 'a', address: 'nowhere' }], 'entry 1: expected "address"'],
    [[{ id: '', address: 'a:1' }], 'entry 1: expected "id"'],
    [[{ id: 'a', address: 'a:1', non_voter: 'no' }], 'true or false as "non_voter"'],
    [[{ id: 'a', address: 'a:1', non_voter: true }], 'at least one voter'],
    [[{ id: 'b', address: 'b:1' }], 'the id of this node, "a"'],
    [['a:1', null], 'entry 1: expected "id"'],
    [
      [
        { id: 'a', address: 'a:1' },
        { id: 'a', address: 'b:1' },
      ],
      'duplicate id',
    ],
    [
      [
        { id: 'a', address: 'a:1' },
        { id: 'z', address: 'z:1' },
      ],
      '"z" is not a cluster member (members: a, b)',
    ],
  ])('that is wrong (%j) is refused and changes nothing', async (contents, complaint) => {
    await cluster.of('a', 'b');
    await put(cluster.leader(), 'k', 'v');
    for (const name of ['a', 'b']) await cluster.close(name);
    const file = await place('a', contents);
    await expect(cluster.open('a')).rejects.toThrow(complaint);
    expect(await isThere(file)).toBe(true);
    await rm(file);
    const nodes = [await cluster.restart('a'), await cluster.restart('b')];
    expect(voters(await cluster.elected(...nodes))).toEqual(['a', 'b']);
    for (const node of nodes) expect(await readAt(node, 'k')).toBe('v');
  });
});

import { silentLog } from '@coffer/kernel';
import { ManualClock } from '@coffer/testing';
import type { Members } from '../../disk/members.ts';
import { FakeNetwork } from '../fake-network.fixture.ts';
import { Announcer } from './announcer.ts';
import { Renumbering } from './renumbering.ts';

const addressOf = (nodeId: string) => ({
  nodeId,
  apiAddress: `http://${nodeId}`,
  clusterAddress: `https://${nodeId}:1`,
});

/** Node `a` of the members `a`, `b` and `c`, and the peers whose entries it changes. */
async function world(isActive = true) {
  const network = new FakeNetwork();
  const transport = network.transport('a');
  await transport.open();
  const members: Members = {
    membership: { voters: [1, 2, 3], votersOutgoing: [], learners: [], learnersNext: [] },
    list: ['a', 'b', 'c'].map((nodeId, at) => ({ ...addressOf(nodeId), peer: at + 1, promote: false })),
    nextPeer: 4,
  };
  const changed: number[] = [];
  const host = {
    self: addressOf('a'),
    selfPeer: () => 1,
    members: () => members,
    active: () => isActive,
    leaderAddress: () => undefined,
    disk: () => undefined,
    adopt: () => Promise.resolve(),
    announce: (peer: number) => Promise.resolve(void changed.push(peer)),
    give: (_: unknown, peer: number) => {
      changed.push(peer);
      return Promise.resolve(members.nextPeer);
    },
  };
  new Announcer(host, transport.forward, new ManualClock());
  new Renumbering(host, transport.forward, new ManualClock(), silentLog);
  const call = (kind: string, from: string, nodeId: string) => {
    const payload = Buffer.from(JSON.stringify({ ...addressOf(nodeId), peer: 2 }));
    return network.transport(from).forward.call(host.self, kind, payload, new AbortController().signal);
  };
  return { call, changed };
}

describe('a request to change a member', () => {
  it.each([
    ['cluster/announce', 'c', 'b', 'can announce only itself'],
    ['cluster/announce', 'd', 'd', 'not a cluster member'],
    ['cluster/renumber', 'c', 'b', 'only for itself'],
  ])('by %s is rejected from %s for %s', async (kind, from, nodeId, message) => {
    const { call, changed } = await world();
    await expect(call(kind, from, nodeId)).rejects.toThrow(message);
    await call(kind, 'b', 'b');
    expect(changed).toEqual([2]);
  });

  it('is rejected by a standby', async () => {
    const { call } = await world(false);
    await expect(call('cluster/announce', 'b', 'b')).rejects.toMatchObject({ code: 'not-active' });
  });
});

import { jest } from '@jest/globals';
import type { RaftJoinRequest } from '@coffer/core-system';
import { silentLog, systemRandom } from '@coffer/kernel';
import { ManualClock } from '@coffer/testing';
import { ClusterMember } from './cluster-member.ts';

const LEADER = 'https://b.invalid';

/** A member without a leader. It has `retry_join`, so a join request makes it contact no node. */
function world() {
  const raft = {
    self: { nodeId: 'a' },
    clusterId: () => 'c',
    health: () => ({ leaderKnown: false, removed: false }),
    peers: () => [{ nodeId: 'a' }, { nodeId: 'b' }],
    membership: { introduce: () => undefined, echoing: () => undefined, echoes: () => new Map() },
  };
  const retryJoin = [{ kind: 'address', target: { leaderApiAddress: LEADER } }];
  const member = new ClusterMember({
    raft,
    retryJoin,
    clock: new ManualClock(),
    random: systemRandom,
    log: silentLog,
  } as never);
  const join = (nonVoter = false) => member.join({ leaderApiAddress: LEADER, nonVoter } as RaftJoinRequest, 'client');
  return { member, join };
}

it('a node with peers does not lead alone in recovery mode', async () => {
  await expect(world().member.leadAlone()).rejects.toThrow('need a single-node cluster, but this one also has b');
});

describe('an unauthenticated join request is rejected', () => {
  it('by a removed node', async () => {
    const { member, join } = world();
    await join();
    jest.spyOn(member, 'removed').mockReturnValue(true);
    await expect(join()).rejects.toThrow('this node was removed from its cluster');
  });

  it('with a non_voter that the configuration does not set', async () => {
    await expect(world().join(true)).rejects.toThrow('set retry_join_as_non_voter');
  });

  it('after eight others within a second', async () => {
    const { join } = world();
    for (let count = 0; count < 8; count++) await join();
    await expect(join()).rejects.toThrow('too many joins are in progress');
  });
});

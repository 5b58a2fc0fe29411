/** What is done about the members, and what is let be, on a leader that sees what the test says. */
import { silentLog, type Clock } from '@coffer/kernel';
import type { MembershipStep, PeerProgress, RaftStatus } from 'raft-ts';
import type { ForwardChannel } from '../../cluster.ts';
import { decodeMemberContext, type Member, type MemberTraits } from '../../disk/members.ts';
import { MembershipManager } from './membership-manager.ts';

const LAST_INDEX = 100;

interface Change {
  readonly steps: readonly MembershipStep[];
  readonly member: Member | undefined;
}

class World {
  nowMs = 1_000_000;
  voters = [1, 2, 3];
  learners: number[] = [];
  list: Member[];
  /** Another change is under way: none is taken. */
  busy = false;
  /** For how long the others said nothing. */
  silentTicks = 0;
  /** Those alone that say nothing any more; until a moment ago they did. */
  readonly dead = new Set<number>();
  #ticks = 0;
  readonly proposed: Change[] = [];
  readonly handedTo: number[] = [];
  readonly manager: MembershipManager;

  constructor(members: readonly (Partial<Member> & { readonly peer: number })[]) {
    this.list = members.map((member) => this.member(member));
    const clock = {
      monotonicMs: () => this.nowMs,
      nowMs: () => this.nowMs,
      after: (_ms: number, run: () => void) => {
        const timer = setImmediate(run);
        return () => clearImmediate(timer);
      },
    } as Clock;
    const forward: ForwardChannel = {
      serve: () => undefined,
      call: () => Promise.reject(new Error('nobody is there')),
      probe: () => Promise.reject(new Error('nobody is there')),
      turnTo: () => undefined,
      meet: () => Promise.reject(new Error('nobody is there')),
    };
    this.manager = new MembershipManager(
      {
        self: this.member({ peer: 1 }),
        tickMs: 20,
        selfPeer: () => 1,
        members: () => ({
          membership: { voters: this.voters, votersOutgoing: [], learners: this.learners, learnersNext: [] },
          list: this.list,
          nextPeer: Math.max(9, ...this.list.map(({ peer }) => peer + 1)),
        }),
        appliedIndex: () => LAST_INDEX,
        raftStatus: () => this.#status(),
        active: () => true,
        leaderAddress: () => undefined,
        change: (steps, context) => {
          if (this.busy) return Promise.resolve(false);
          this.proposed.push({ steps, member: decodeMemberContext(context) });
          const removed = steps.flatMap(({ kind, peer }) => (kind === 'remove' ? [peer] : []));
          this.list = this.list.filter(({ peer }) => !removed.includes(peer));
          return Promise.resolve(true);
        },
        announce: () => Promise.resolve(),
        stepDown: () => Promise.resolve(),
        handOver: (to) => {
          this.handedTo.push(to);
          return Promise.resolve();
        },
      },
      forward,
      clock,
      silentLog,
    );
  }

  member({ peer, ...rest }: Partial<Member> & { readonly peer: number }): Member {
    const nodeId = `n${peer}`;
    return {
      peer,
      nodeId,
      apiAddress: `http://${nodeId}`,
      clusterAddress: `https://${nodeId}:1`,
      promote: false,
      ...rest,
    };
  }

  async tick(): Promise<void> {
    this.#ticks++;
    this.manager.tend();
    await new Promise(setImmediate);
    this.nowMs += 20;
  }

  /** Lets time pass until it is done. */
  async meanwhile(work: Promise<void>): Promise<void> {
    let isOver = false;
    const end = (): void => void (isOver = true);
    work.then(end, end);
    while (!isOver) await this.tick();
    await work;
  }

  #status(): RaftStatus {
    const members = [...this.voters, ...this.learners];
    const progress = members.map((peer): PeerProgress => ({
      peer,
      match: LAST_INDEX,
      next: LAST_INDEX + 1,
      state: 'replicate',
      inflight: 0,
      recentlyActive: true,
      learner: this.learners.includes(peer),
      silentTicks: this.dead.has(peer) ? this.#ticks : this.silentTicks,
    }));
    const membership = { voters: this.voters, votersOutgoing: [], learners: this.learners, learnersNext: [] };
    const at = { commit: LAST_INDEX, applied: LAST_INDEX, lastIndex: LAST_INDEX };
    return { id: 1, role: 'leader', term: 2, vote: 1, leader: 1, transferee: 0, membership, progress, ...at };
  }
}

const v1: MemberTraits = { version: '1.0.0' };
const v2: MemberTraits = { version: '2.0.0' };
const zoned = (zone: string): MemberTraits => ({ ...v1, zone });

describe('a roster', () => {
  it('judges anew where another change was under way, and does not insist', async () => {
    const world = new World([1, 2, 3].map((peer) => ({ peer, traits: v1 })));
    world.learners = [4];
    world.list = [...world.list, world.member({ peer: 4, promote: true, traits: v1 })];
    world.busy = true;
    await world.tick();
    // The change that was under way was an operator's, who took the vote for good.
    world.list = world.list.map((member) => ({ ...member, promote: false }));
    world.busy = false;
    for (let tick = 0; tick < 5; tick++) await world.tick();
    expect(world.proposed).toEqual([]);
  });

  it('gives a vote with what the member told, and takes one so that it may come back', async () => {
    const world = new World([
      { peer: 1, traits: zoned('a') },
      { peer: 2, traits: zoned('b') },
      { peer: 3, traits: zoned('a') },
      { peer: 4, promote: true, traits: zoned('c') },
    ]);
    world.learners = [4];
    await world.tick();
    expect(world.proposed).toEqual([
      { steps: [{ kind: 'add-voter', peer: 4 }], member: world.member({ peer: 4, traits: zoned('c') }) },
    ]);
    world.voters = [1, 2, 3, 4];
    world.learners = [];
    world.list = world.list.map((member) => ({ ...member, promote: false }));
    await world.tick();
    expect(world.proposed[1]).toEqual({
      steps: [{ kind: 'add-learner', peer: 3 }],
      member: world.member({ peer: 3, promote: true, traits: zoned('a') }),
    });
  });

  it('takes no vote that the cluster needs while others are down, and always those of the others', async () => {
    const world = new World([1, 2, 3].map((peer) => ({ peer })));
    world.dead.add(3);
    const refusal = /n2: .* of the 2 remaining voters, no response from n3; .* remove the failed nodes first/;
    await expect(world.meanwhile(world.manager.remove('n2'))).rejects.toThrow(refusal);
    await expect(world.meanwhile(world.manager.demote('n2'))).rejects.toThrow(refusal);
    await expect(world.meanwhile(world.manager.remove('n1'))).rejects.toThrow(
      'cannot remove n1: the cluster would lose quorum: of the 2',
    );
    expect(world.proposed).toEqual([]);
    await world.meanwhile(world.manager.demote('n3'));
    await world.meanwhile(world.manager.remove('n3'));
    expect(world.proposed.map(({ steps }) => steps)).toEqual([
      [{ kind: 'add-learner', peer: 3 }],
      [{ kind: 'remove', peer: 3 }],
    ]);
  });

  it('lets members without a vote go, whoever is down, and voters that are not needed', async () => {
    const world = new World([1, 2, 3, 4, 5, 6].map((peer) => ({ peer })));
    world.voters = [1, 2, 3, 4, 5];
    world.learners = [6];
    world.dead.add(5);
    await world.meanwhile(world.manager.remove('n4'));
    world.dead.add(2);
    await expect(world.meanwhile(world.manager.remove('n3'))).rejects.toThrow('no response from n2, n5');
    await world.meanwhile(world.manager.remove('n6'));
    expect(world.proposed).toHaveLength(2);
  });

  it('replaces a member that lost its disk in one change, so that no failure between leaves the node out', async () => {
    const world = new World([{ peer: 1 }, { peer: 2 }, { peer: 3 }]);
    world.silentTicks = 110;
    const { nodeId, apiAddress, clusterAddress } = world.member({ peer: 3 });
    await world.manager.admit({ nodeId, apiAddress, clusterAddress }, false);
    expect(world.proposed).toEqual([
      {
        steps: [
          { kind: 'remove', peer: 3 },
          { kind: 'add-learner', peer: 9 },
        ],
        member: { ...world.member({ peer: 3, promote: true }), peer: 9 },
      },
    ]);
  });

  it('does not take a dead member for a living one while the machine is busy, and ticks come late', async () => {
    const world = new World([{ peer: 1 }, { peer: 2 }, { peer: 3 }]);
    const admission = expect(world.manager.admit(world.member({ peer: 3 }), false)).resolves.toMatchObject({
      peerId: 9,
    });
    await new Promise(setImmediate);
    world.nowMs += 60_000;
    for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate);
    world.silentTicks = 110;
    await admission;
  });

  it('takes the former number of a member whose disk went back when that is heard under the new one', async () => {
    const world = new World([1, 2, 3].map((peer) => ({ peer, traits: v1 })));
    const again = world.member({ peer: 3 });
    expect(await world.manager.renumber(again, 3)).toBe(9);
    expect(world.proposed).toEqual([
      { steps: [{ kind: 'add-learner', peer: 9 }], member: { ...again, peer: 9, promote: true, traits: v1 } },
    ]);
    world.list = [...world.list, { ...again, peer: 9, promote: true, traits: v1 }];
    // Asked again, since the answer was lost.
    expect(await world.manager.renumber(again, 3)).toBe(9);
    await world.tick();
    expect(world.proposed).toHaveLength(1);
    world.learners = [9];
    await world.tick();
    expect(world.proposed[1]).toEqual({ steps: [{ kind: 'remove', peer: 3 }], member: undefined });
  });

  it('leaves a member two numbers at most, however often its disk goes back', async () => {
    const world = new World([1, 2, 3].map((peer) => ({ peer, traits: v1 })));
    const again = { ...world.member({ peer: 3 }), peer: 9, promote: true };
    world.list = [...world.list, again];
    expect(await world.manager.renumber(world.member({ peer: 3 }), 9)).toBe(10);
    expect(world.proposed[0]?.steps).toEqual([
      { kind: 'remove', peer: 3 },
      { kind: 'add-learner', peer: 10 },
    ]);
  });

  it('hands the lead to a member of the newest version, and gives it time before it asks again', async () => {
    const world = new World([
      { peer: 1, traits: v1 },
      { peer: 2, traits: v2 },
      { peer: 3, traits: v2 },
    ]);
    for (let tick = 0; tick < 100; tick++) await world.tick();
    expect(world.handedTo).toEqual([2]);
    world.nowMs += 10_000;
    await world.tick();
    expect(world.handedTo).toEqual([2, 2]);
  });

  it('keeps what a member tells of itself, its vote as it is', async () => {
    const world = new World([{ peer: 1 }, { peer: 2 }, { peer: 3 }]);
    world.manager.introduce(zoned('a'));
    await world.tick();
    expect(world.proposed).toEqual([
      { steps: [{ kind: 'add-voter', peer: 1 }], member: world.member({ peer: 1, traits: zoned('a') }) },
    ]);
  });
});

describe('the leader rejects', () => {
  const ofThree = (): World => new World([{ peer: 1 }, { peer: 2 }, { peer: 3 }]);

  it('a new peer ID in exchange for that of another member', async () => {
    const world = ofThree();
    await expect(world.manager.renumber(world.member({ peer: 2 }), 3)).rejects.toThrow('a different Raft peer ID');
    expect(world.proposed).toEqual([]);
  });

  it('a joining node with its own node ID', async () => {
    const world = ofThree();
    world.silentTicks = 10_000;
    await expect(world.manager.admit(world.member({ peer: 1 }), false)).rejects.toThrow(
      'a running node already has the ID n1',
    );
    expect(world.proposed).toEqual([]);
  });

  it('its own removal while no other node takes over', async () => {
    const world = ofThree();
    await expect(world.meanwhile(world.manager.remove('n1'))).rejects.toThrow('no other node can take over now');
    expect(world.proposed).toEqual([]);
  });
});

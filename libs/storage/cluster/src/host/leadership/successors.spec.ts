import { silentLog, type Clock } from '@coffer/kernel';
import type { Member } from '../../disk/members.ts';
import type { Echo } from '../members/echoes.ts';
import { Successors } from './successors.ts';

const member = (peer: number): Member => ({
  peer,
  nodeId: `n${peer}`,
  apiAddress: '',
  clusterAddress: '',
  promote: false,
});
const echo = (unfit?: true): Echo => ({
  version: '1',
  hostname: '',
  trusts: [],
  signedBy: '',
  appliedIndex: 0,
  atMs: 0,
  ...(unfit && { unfit }),
});

function world() {
  const state = { active: true, nowMs: 0, unfit: undefined as string | undefined, handOvers: 0 };
  const echoes = new Map<string, Echo>();
  const successors = new Successors(
    {
      active: () => state.active,
      otherVoters: () => [2, 3].map(member),
      stepDown: () => {
        state.handOvers++;
        return Promise.resolve();
      },
    },
    { received: () => echoes },
    { monotonicMs: () => state.nowMs } as Clock,
    silentLog,
  );
  successors.unfitWhile(() => state.unfit);
  return { state, echoes, successors };
}

describe('the lead', () => {
  it('may go to voters that would serve, or have not said anything yet', () => {
    const { echoes, successors } = world();
    echoes.set('n2', echo(true));
    expect([2, 3, 4].map((peer) => successors.mayLead(peer))).toEqual([false, true, false]);
    echoes.set('n2', echo());
    expect(successors.mayLead(2)).toBe(true);
  });

  it('is given away by a node that would refuse everything, once another says that it would not', async () => {
    const { state, echoes, successors } = world();
    echoes.set('n3', echo());
    await successors.due();
    expect(state.handOvers).toBe(0);
    state.unfit = 'it has no audit device';
    echoes.set('n3', echo(true));
    await successors.due();
    expect(state.handOvers).toBe(0);
    echoes.set('n2', echo());
    await successors.due();
    expect(state.handOvers).toBe(1);
  });

  it('is offered again after a while where nobody took it, and at once by a node that got it back', async () => {
    const { state, echoes, successors } = world();
    state.unfit = 'it has no audit device';
    echoes.set('n2', echo());
    await successors.due();
    state.nowMs += 9_999;
    await successors.due();
    expect(state.handOvers).toBe(1);
    state.nowMs += 1;
    await successors.due();
    expect(state.handOvers).toBe(2);
    state.active = false;
    await successors.due();
    state.active = true;
    await successors.due();
    expect(state.handOvers).toBe(3);
  });
});

import { silentLog, type Clock } from '@coffer/kernel';
import type { AutopilotState } from '@coffer/storage';
import { QuorumWatch } from './quorum-watch.ts';

function world() {
  const state = { nowMs: 0, leaderlessMs: 0, leads: true, unwell: [] as readonly string[], voters: ['a', 'b', 'c'] };
  const lines: string[] = [];
  const at =
    (level: string) =>
    (text: string, fields?: unknown): void =>
      void lines.push(`${level} ${text} ${JSON.stringify(fields ?? {})}`);
  const autopilot = (): AutopilotState | undefined => {
    if (!state.leads) return undefined;
    const servers = state.voters.map((nodeId) => ({ nodeId, voter: true, healthy: !state.unwell.includes(nodeId) }));
    const healthy = servers.filter((server) => server.healthy).length;
    const failureTolerance = Math.max(0, healthy - Math.floor(state.voters.length / 2) - 1);
    return { voters: state.voters, servers, failureTolerance } as unknown as AutopilotState;
  };
  const log = { ...silentLog, error: at('error'), warn: at('warn'), info: at('info') };
  const clock = { monotonicMs: () => state.nowMs } as Clock;
  const watch = new QuorumWatch({ leaderlessMs: () => state.leaderlessMs, autopilot }, clock, log);
  const pass = (ms: number): string[] => {
    for (let past = 0; past < ms; past += 20) {
      state.nowMs += 20;
      if (state.leaderlessMs > 0) state.leaderlessMs += 20;
      watch.tend();
    }
    return lines.splice(0);
  };
  return { state, pass };
}

describe('the log of a cluster', () => {
  it('says once that it can lose no more voters, names who is unwell, and says when that is over', () => {
    const { state, pass } = world();
    expect(pass(60_000)).toEqual([]);
    state.unwell = ['c'];
    expect(pass(2000)).toEqual([]);
    expect(pass(60_000)).toEqual([expect.stringMatching(/^warn .*failure tolerance is 0.*\["c"\]/)]);
    state.unwell = [];
    expect(pass(60_000)).toEqual([expect.stringMatching(/^info .*can tolerate a voter failure again/)]);
  });

  it('does not say so while the lost voter is replaced', () => {
    const { state, pass } = world();
    state.unwell = ['c'];
    expect(pass(60_000)).toHaveLength(1);
    state.voters = ['a', 'b'];
    state.unwell = [];
    expect(pass(60_000)).toEqual([]);
    state.voters = ['a', 'b', 'd'];
    expect(pass(60_000)).toEqual([expect.stringMatching(/^info .*can tolerate a voter failure again/)]);
  });

  it('says nothing of clusters that never bear a loss, nor on nodes that do not lead', () => {
    const { state, pass } = world();
    state.unwell = ['b'];
    state.voters = ['a', 'b'];
    expect(pass(60_000)).toEqual([]);
    state.voters = ['a', 'b', 'c'];
    state.leads = false;
    expect(pass(60_000)).toEqual([]);
  });

  it('says once that nobody leads, not during an election, and when somebody does again', () => {
    const { state, pass } = world();
    state.leads = false;
    state.leaderlessMs = 1;
    expect(pass(4000)).toEqual([]);
    state.leaderlessMs = 0;
    expect(pass(1000)).toEqual([]);
    state.leaderlessMs = 1;
    expect(pass(60_000)).toEqual([expect.stringMatching(/^error no leader: too few voters/)]);
    state.leaderlessMs = 0;
    expect(pass(60_000)).toEqual([expect.stringMatching(/^info the cluster has a leader again/)]);
  });
});

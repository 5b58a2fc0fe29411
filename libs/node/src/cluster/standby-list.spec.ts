import type { ForwardChannel } from '@coffer/cluster';
import { silentLog } from '@coffer/kernel';
import type { HaCoordinator, HaState } from '@coffer/storage';
import { ManualClock } from '@coffer/testing';
import { StandbyList } from './standby-list.ts';

const address = (name: string) => ({
  nodeId: name,
  apiAddress: `http://${name}`,
  clusterAddress: `https://${name}:1`,
});

/** Nodes that reach each other at once. */
class Nodes {
  readonly clock = new ManualClock();
  leader = 'a';
  readonly handlers = new Map<string, Parameters<ForwardChannel['serve']>[1]>();

  open(name: string, at = name): StandbyList {
    const state = (): HaState =>
      this.leader === name
        ? { role: 'active', epoch: 1, sinceMs: 0 }
        : { role: 'standby', leader: address(this.leader) };
    const forward = {
      serve: (_kind: string, handler: Parameters<ForwardChannel['serve']>[1]) => void this.handlers.set(name, handler),
      call: (to: { nodeId: string }, _kind: string, payload: Uint8Array, signal: AbortSignal) =>
        this.handlers.get(to.nodeId)?.(payload, name, signal) ?? Promise.reject(new Error('nobody is there')),
    } as unknown as ForwardChannel;
    const { apiAddress, clusterAddress } = address(at);
    const own = { apiAddress, clusterAddress, hostname: at, version: '1', format: 7 };
    return new StandbyList({ state } as HaCoordinator, forward, own, this.clock, silentLog);
  }
}

describe('the standbys of nodes that share a database', () => {
  const names = (list: StandbyList): readonly string[] => list.list().map(({ nodeId }) => nodeId);

  it('are known to the active node while they tell of themselves', async () => {
    const nodes = new Nodes();
    const [a, b, c] = ['a', 'b', 'c'].map((name) => nodes.open(name)) as [StandbyList, StandbyList, StandbyList];
    for (const node of [a, b, c]) node.tend();
    expect([names(a), names(b)]).toEqual([['b', 'c'], []]);
    expect(a.list().map(({ format }) => format)).toEqual([7, 7]);
    await nodes.clock.advance(9000);
    b.tend();
    await nodes.clock.advance(2000);
    expect(names(a)).toEqual(['b']);
    nodes.leader = 'b';
    expect(names(a)).toEqual([]);
  });

  it('are missed for an hour, or until they return, and so is the former leader', async () => {
    const nodes = new Nodes();
    const b = nodes.open('b');
    b.tend();
    nodes.leader = 'b';
    nodes.open('c').tend();
    expect(b.missing()).toEqual([]);
    await nodes.clock.leap(31_000);
    expect(b.missing()).toEqual(['https://a:1', 'https://c:1']);
    nodes.open('c-2', 'c').tend();
    expect(b.missing()).toEqual(['https://a:1']);
    await nodes.clock.leap(3_601_000);
    expect(b.missing()).toEqual([]);
  });

  it('are listed once after a restart, which gives them another name', () => {
    const nodes = new Nodes();
    const a = nodes.open('a');
    nodes.open('b-1', 'b').tend();
    nodes.open('b-2', 'b').tend();
    expect(names(a)).toEqual(['b-2']);
  });

  it('are not made of what is no word of one', async () => {
    const nodes = new Nodes();
    const a = nodes.open('a');
    for (const text of ['', 'null', '[]', '{"apiAddress":1}', `{"apiAddress":"${'x'.repeat(300)}"}`])
      await nodes.handlers.get('a')?.(Buffer.from(text), 'x', new AbortController().signal);
    expect(names(a)).toEqual([]);
  });
});

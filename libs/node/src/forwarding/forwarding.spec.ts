import { ForwardError } from '@coffer/cluster';
import type { ForwardChannel } from '@coffer/cluster';
import { systemClock } from '@coffer/kernel';
import { GatewayLimits, encodeAnswer, encodeRequest } from '@coffer/gateway';
import { NEVER_ABORTED, ROOT_NAMESPACE } from '@coffer/sdk';
import type { ForwardSlot, Request } from '@coffer/sdk';
import type { HaCoordinator, HaState, NodeAddress } from '@coffer/storage';
import type { BodyStreams } from './body-streams.ts';
import { ClusterForwarder, serveForwarded } from './forwarding.ts';

const nodeAt = (nodeId: string): NodeAddress => ({ nodeId, apiAddress: '', clusterAddress: '' });

/** A standby whose active node serves some kinds of calls. */
function standby(...served: readonly string[]) {
  const calls: string[] = [];
  const state = { ha: { role: 'standby', leader: nodeAt('n1') } as HaState, failure: undefined as Error | undefined };
  const followers: ((state: HaState) => void)[] = [];
  const ha = {
    self: nodeAt('n2'),
    state: () => state.ha,
    onChange: (listener: (state: HaState) => void) => followers.push(listener),
  } as unknown as HaCoordinator;
  const channel = {
    call: (to: NodeAddress, kind: string) => {
      calls.push(`${kind} to ${to.nodeId}`);
      if (!served.includes(kind)) return Promise.reject(new ForwardError('unserved', 'of an older version'));
      if (state.failure) return Promise.reject(state.failure);
      return Promise.resolve(encodeAnswer({ status: 204, headers: {}, body: undefined }));
    },
    turnTo: (nodeId: string, kind: string) => void calls.push(`no ${kind} but to ${nodeId}`),
  } as unknown as ForwardChannel;
  const forwarder = new ClusterForwarder(ha, channel, systemClock, undefined);
  const lead = (now: HaState): void => {
    state.ha = now;
    for (const follow of followers) follow(now);
  };
  return { calls, state, lead, forward: (slot?: ForwardSlot) => forwarder.forward(requestWith(slot)) };
}

const requestWith = (slot: ForwardSlot | undefined): Request => ({
  id: 'r1',
  operation: 'update',
  namespace: ROOT_NAMESPACE,
  path: 'kv/a',
  data: {},
  headers: {},
  connection: { remoteAddress: '10.0.0.1', remotePort: 1 },
  deadlineMs: Infinity,
  signal: NEVER_ABORTED,
  noForwarding: false,
  allowStale: false,
  slot,
});

const SLOT: ForwardSlot = { node: 'n2', place: 0, session: 's', number: 1 };

it('a standby that is cut off gives up all requests that it has forwarded', () => {
  const { calls, lead } = standby();
  lead({ role: 'standby' });
  expect(calls).toEqual([]);
  lead({ role: 'standby', isCutOff: true });
  expect(calls).toEqual(['no request/again but to undefined', 'no request but to undefined']);
});

describe('a request that can be sent again', () => {
  it('says so to the active node, and others do not', async () => {
    const { calls, forward } = standby('request', 'request/again');
    expect(await forward(SLOT)).toMatchObject({ status: 204 });
    await forward();
    expect(calls).toEqual(['request/again to n1', 'request to n1']);
  });

  it.each([
    ['unanswered', 'unanswered'],
    ['interrupted', 'interrupted'],
    ['unreachable', 'unsent'],
  ] as const)('that is %s is %s', async (code, kind) => {
    const { state, forward } = standby('request', 'request/again');
    state.failure = new ForwardError(code, 'no answer');
    await expect(forward(SLOT)).rejects.toMatchObject({ kind });
    // One that cannot be is never known to be undone.
    await expect(forward()).rejects.toMatchObject({ kind: kind === 'unanswered' ? 'interrupted' : kind });
  });

  it('goes to an active node of before in the old form, which is remembered while that leads', async () => {
    const { calls, forward, lead } = standby('request');
    await forward(SLOT);
    await forward(SLOT);
    expect(calls.splice(0)).toEqual(['request/again to n1', 'request to n1', 'request to n1']);
    lead({ role: 'standby', leader: nodeAt('n3') });
    await forward(SLOT);
    expect(calls).toEqual(['no request/again but to n3', 'request/again to n3', 'request to n3']);
  });

  it('never goes there a second time: it would be done twice', async () => {
    const { calls, forward } = standby('request');
    await expect(forward({ ...SLOT, again: true })).rejects.toMatchObject({ kind: 'interrupted' });
    expect(calls).toEqual(['request/again to n1']);
  });

  it('is not waited for once this node leads', () => {
    const { calls, lead } = standby();
    lead({ role: 'standby' });
    lead({ role: 'active', epoch: 2, sinceMs: 0 });
    expect(calls).toEqual(['no request/again but to n2']);
  });
});

describe('requests that standbys send here', () => {
  it('of strangers take turns, and others do not wait for them', async () => {
    const serve = new Map<string, (payload: Uint8Array, from: string, signal: AbortSignal) => Promise<Uint8Array>>();
    const channel = { serve: serve.set.bind(serve) } as unknown as ForwardChannel;
    const begun: string[] = [];
    const handleForwarded = ({ id }: Request) => {
      begun.push(id);
      return Promise.resolve({ status: 204, headers: {}, body: undefined });
    };
    serveForwarded(channel, { handleForwarded }, systemClock, {} as BodyStreams, new GatewayLimits());
    const ask = (id: string, isStranger: boolean, signal = NEVER_ABORTED): Promise<unknown> => {
      const connection = { remoteAddress: '10.0.0.1', remotePort: 1, isStranger };
      const payload = encodeRequest({ ...requestWith(undefined), id, connection }, systemClock.monotonicMs());
      return serve.get('request')?.(payload, 'n2', signal) ?? Promise.reject(new Error('no such kind'));
    };
    const leaving = new AbortController();
    const flood = Array.from({ length: 50 }, () => ask('stranger', true));
    const gone = ask('gone', true, leaving.signal);
    const others = Array.from({ length: 50 }, () => ask('known', false));
    leaving.abort();
    const refused = expect(gone).rejects.toThrow('aborted');
    // The body is parsed first, within the same turn of the event loop.
    await Promise.resolve();
    expect(begun.filter((id) => id === 'stranger')).toHaveLength(2);
    await new Promise(setImmediate);
    // The first batch.
    expect(begun.filter((id) => id === 'known')).toHaveLength(32);
    await Promise.all([refused, ...flood, ...others]);
    expect(begun.lastIndexOf('known')).toBeLessThan(begun.lastIndexOf('stranger'));
    expect(begun.filter((id) => id === 'known')).toHaveLength(50);
    expect(begun.filter((id) => id === 'stranger')).toHaveLength(50);
    expect(begun).not.toContain('gone');
  });
});

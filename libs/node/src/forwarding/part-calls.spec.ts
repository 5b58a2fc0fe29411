import { ForwardError } from '@coffer/cluster';
import type { ForwardChannel } from '@coffer/cluster';
import { systemClock } from '@coffer/kernel';
import { NEVER_ABORTED } from '@coffer/sdk';
import type { HaCoordinator, HaState, NodeAddress } from '@coffer/storage';
import { PartCalls } from './part-calls.ts';

const leader: NodeAddress = { nodeId: 'n1', apiAddress: '', clusterAddress: '' };
const cluster = {
  standbys: () => [{ peer: { nodeId: 'n2', apiAddress: 'http://b', address: 'b:1' }, echo: undefined }],
};

/** The calls of a node, and what came of them. */
function callsOf(state: HaState, failure?: ForwardError) {
  const done: string[] = [];
  const ha = { state: () => state } as unknown as HaCoordinator;
  const served = new Map<string, () => Promise<Uint8Array>>();
  const channel = {
    serve: (kind: string, handler: () => Promise<Uint8Array>) => {
      if (served.has(kind)) throw new Error('served twice');
      served.set(kind, handler);
    },
    call: (to: NodeAddress, kind: string) => {
      done.push(`${kind} at ${to.nodeId}`);
      return failure ? Promise.reject(failure) : Promise.resolve(new Uint8Array(0));
    },
  } as unknown as ForwardChannel;
  return { calls: new PartCalls(ha, channel, cluster, systemClock), done, served };
}

describe('calls of a part on any other node', () => {
  it('go to those that the cluster knows, and come back with an answer', async () => {
    const { calls, done, served } = callsOf({ role: 'active', epoch: 1, sinceMs: 0 });
    const [node] = calls.list();
    expect(node).toEqual({ nodeId: 'n2', apiAddress: 'http://b', clusterAddress: 'https://b:1' });
    if (node) await calls.askNode(node, 'search', new Uint8Array(0), NEVER_ABORTED);
    expect(done).toEqual(['part/search at n2']);
    calls.answer('search', () => Promise.resolve(Buffer.from('found')));
    expect(await served.get('part/search')?.()).toEqual(Buffer.from('found'));
  });
});

describe('calls of a part on the active node', () => {
  it('go there from a standby, and nowhere from that node itself', async () => {
    const standby = callsOf({ role: 'standby', leader });
    await standby.calls.ask('listen', NEVER_ABORTED);
    expect(standby.done).toEqual(['part/listen at n1']);
    const active = callsOf({ role: 'active', epoch: 1, sinceMs: 0 });
    active.calls.serve('listen', () => Promise.resolve(void active.done.push('here')));
    await active.calls.ask('listen', NEVER_ABORTED);
    expect(active.done).toEqual(['here']);
  });

  it('are answered by the services of the newest unsealing', async () => {
    const { calls, done, served } = callsOf({ role: 'active', epoch: 1, sinceMs: 0 });
    for (const name of ['former', 'newest']) calls.serve('listen', () => Promise.resolve(void done.push(name)));
    await served.get('part/listen')?.();
    expect(done).toEqual(['newest']);
  });

  it.each([
    [{ role: 'standby' } as const, undefined, 'no active node can serve the request'],
    [{ role: 'standby', leader } as const, new ForwardError('unserved', ''), 'the active node runs an older version'],
    [{ role: 'standby', leader } as const, new ForwardError('unreachable', ''), 'no active node can serve the request'],
  ])('fail with 503: %j, %s', async (state, failure, text) => {
    const asked = callsOf(state, failure).calls.ask('listen', NEVER_ABORTED);
    await expect(asked).rejects.toMatchObject({ status: 503, message: expect.stringContaining(text) });
  });
});

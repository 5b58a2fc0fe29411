import { Secret, silentLog } from '@coffer/kernel';
import type { TokenEntry } from '@coffer/core-api';
import type { RequestError } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { HaState } from '@coffer/storage';
import type { NodeStatus } from './node-status.ts';
import { isKnown, saltedIdAtOnce, vouchFor } from './vouching.ts';

/** A node that hears of the token `new` when it asks for the newest state. */
function nodeOf(role: HaState['role'], barred = false, askingFails = false) {
  const known = new Map([
    ['good', { boundCidrs: [], entityId: 'e' }],
    ['bound', { boundCidrs: ['10.0.0.0/8'], entityId: '' }],
    ['wrapping', { boundCidrs: [], entityId: '', wrapping: true }],
  ]);
  const services = {
    tokens: { lookup: (token: Secret<string>) => known.get(token.reveal()) as TokenEntry | undefined },
    identity: { isBarred: () => barred },
    barrier: {
      readBarrier: () => {
        if (askingFails) throw new StorageError('no-leader', 'nobody leads');
        known.set('new', { boundCidrs: [], entityId: '' });
      },
    },
  };
  return { services: () => services, ha: () => ({ role }) } as unknown as NodeStatus;
}
/** @returns the status of the refusal */
const ask = (node: NodeStatus, token: string, address = '10.1.1.1'): Promise<number | undefined> =>
  vouchFor(node, new Secret(token), address).then(
    () => undefined,
    (error: unknown) => (error as RequestError).status,
  );

it.each([
  ['knows', () => ({ saltedId: 'h1' }), 'h1'],
  ['does not know', () => undefined, undefined],
  ['has to ask for', () => Promise.resolve({ saltedId: 'h1' }), undefined],
  ['asks in vain for', () => Promise.reject(new StorageError('disk', 'away')), undefined],
  ['cannot read', () => JSON.parse('damaged') as unknown, undefined],
])('a token that a node %s has its salted id at once, or none', (_, lookup, saltedId) => {
  const node = { services: () => ({ tokens: { lookup } }) } as unknown as NodeStatus;
  expect(saltedIdAtOnce({ node, log: silentLog }, new Secret('t'))).toBe(saltedId);
});

describe('who vouches for a token', () => {
  it('takes a good one from where it may come', async () => {
    const node = nodeOf('active');
    expect(await Promise.all(['good', 'bound', 'invented', 'wrapping'].map((token) => ask(node, token)))).toEqual([
      undefined,
      undefined,
      403,
      403,
    ]);
    expect(await ask(node, 'bound', '192.168.0.1')).toBe(403);
    expect(await ask(nodeOf('active', true), 'good')).toBe(403);
    expect(await isKnown(undefined, new Secret('good'), '10.1.1.1')).toBe(false);
  });

  it('asks on a standby before it says no, and tells where it cannot', async () => {
    expect(await ask(nodeOf('standby'), 'new')).toBeUndefined();
    expect(await ask(nodeOf('active'), 'new')).toBe(403);
    const alone = nodeOf('standby', false, true);
    expect(await ask(alone, 'good')).toBeUndefined();
    expect(await ask(alone, 'new')).toBe(503);
  });

  it('calls no token bad while the node is sealed, or does not know the time', async () => {
    expect(await ask({ ...nodeOf('active'), services: () => undefined }, 'good')).toBe(503);
    expect(await ask({ ...nodeOf('active'), knowsTime: () => false }, 'ended')).toBe(503);
  });
});

import { Secret, silentLog } from '@coffer/kernel';
import { PolicyAuthorizer } from '@coffer/core-authorizer';
import type { Access, TokenEntry } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { RequestError } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { HaState } from '@coffer/storage';
import type { NodeStatus } from './node-status.ts';
import { isKnown, saltedIdAtOnce, preauthorize } from './preauthorize.ts';

/** A node that hears of the token `new`, and of a right to `granted`, when it asks for the newest state. */
function nodeOf(role: HaState['role'], barred = false, askingFails = false) {
  const known = new Map<string, Partial<TokenEntry>>([
    ['good', { boundCidrs: [], entityId: 'e' }],
    ['bound', { boundCidrs: ['10.0.0.0/8'], entityId: '' }],
    ['wrapping', { boundCidrs: [], entityId: '', wrapping: true }],
  ]);
  const rights = new Map([
    ['kv/a', ['update']],
    ['kv/new', ['create']],
    ['kv/read', ['read', 'list', 'delete']],
  ]);
  const lookup = (token: Secret<string>) => {
    const entry = known.get(token.reveal());
    return entry && { ...entry, namespace: ROOT_NAMESPACE };
  };
  const acl = {
    decide: ({ path, operation }: Access) => ({
      effect: !barred && rights.get(path)?.includes(operation) ? 'permit' : 'deny',
    }),
  };
  const services = {
    authorizer: new PolicyAuthorizer({
      tokens: () => ({ lookup }),
      policies: () => ({ aclFor: () => acl }),
      identity: () => ({ resolve: () => ({}) }),
      router: () => ({}),
    } as never),
    namespaces: { resolve: (_: string, path: string) => ({ namespace: ROOT_NAMESPACE, path }) },
    router: { route: () => undefined },
    barrier: {
      readBarrier: () => {
        if (askingFails) throw new StorageError('no-leader', 'nobody leads');
        known.set('new', { boundCidrs: [], entityId: '' });
        rights.set('kv/granted', ['patch']);
      },
    },
  };
  return { services: () => services, ha: () => ({ role }) } as unknown as NodeStatus;
}
/** @returns the status of the refusal */
const ask = (node: NodeStatus, token: string, remoteAddress = '10.1.1.1', path = 'kv/a'): Promise<number | undefined> =>
  preauthorize(node, {
    token: new Secret(token),
    namespace: ROOT_NAMESPACE,
    path,
    connection: { remoteAddress },
  } as never).then(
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

  it('wants a right to write at the path', async () => {
    const at = (role: HaState['role'], path: string) => ask(nodeOf(role), 'good', '10.1.1.1', path);
    const paths = ['kv/new', 'kv/a/', 'kv/read', 'kv/other', 'kv/granted'];
    expect(await Promise.all(paths.map((path) => at('active', path)))).toEqual([undefined, undefined, 403, 403, 403]);
    expect(await at('standby', 'kv/granted')).toBeUndefined();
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

it.each([
  [true, 403],
  [false, 503],
])(
  'a performance secondary that has caught up (%s) responds to an unknown token with %d',
  async (isCurrent, status) => {
    const performance = { catchUp: () => Promise.resolve(isCurrent) };
    const node = { ...nodeOf('active'), replicationGate: () => ({ performance }) } as unknown as NodeStatus;
    expect(await ask(node, 'invented')).toBe(status);
  },
);

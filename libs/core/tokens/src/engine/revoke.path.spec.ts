import { silentLog } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import { servedPaths } from '@coffer/core-define-part';
import type { CoreRequestContext } from '@coffer/core-api';
import { askPaths, outcomeOf } from '@coffer/testing';
import { revokePaths } from './revoke.path.ts';
import { world } from '../world.fixture.ts';

function revoking() {
  const { tokens, identity, router, transactor, create } = world();
  const paths = revokePaths({
    tokens: () => tokens,
    leases: () => ({ confirmRevocation: (_, revoke) => revoke() }),
    activity: () => ({ lastUseMs: () => undefined }),
    policies: () => ({
      narrows: () => Promise.resolve(false),
      snapshotOf: () => Promise.resolve(undefined),
      get: () => undefined,
    }),
    identity: () => identity,
    router: () => router,
    wrapping: () => ({ adopt: () => undefined }),
    log: silentLog,
  });
  const { ask } = askPaths(
    servedPaths(paths, () => null),
    transactor,
  );
  const revoke = (token: string, namespace: NamespaceRef) =>
    outcomeOf(ask('update', 'revoke', { token }, { request: { namespace } } as unknown as CoreRequestContext));
  return { create, identity, revoke, ask, tokens, transactor };
}

const REFUSAL = [400, 'batch tokens cannot be revoked'];

it('says of a batch token that it cannot be revoked, in each namespace', async () => {
  const { create, revoke } = revoking();
  for (const namespace of [ROOT_NAMESPACE, { id: 'abcdef', path: 'team/' }]) {
    const { token } = await create({ namespace, type: 'batch' });
    expect(await revoke(token.reveal(), namespace)).toEqual(REFUSAL);
  }
});

it('says the same of the token of an agent, which its issuer made', async () => {
  const { create, identity, revoke } = revoking();
  const { entry } = await create({ type: 'batch' });
  identity.agentToken = () => Promise.resolve(entry);
  expect(await revoke('eyJhbGciOiJFUzI1NiJ9.e30.x', ROOT_NAMESPACE)).toEqual(REFUSAL);
});

it.each([
  ['in doubt where its token is good no more: another try would be refused', true, 'in-doubt'],
  ['to be tried again where its token is still good', false, 'epoch-lost'],
])('an own revocation that loses the lead is %s', async (_, hasBegun, code) => {
  const { create, ask, tokens } = revoking();
  const { token, entry } = await create();
  if (hasBegun) await tokens.revokeTree(entry.saltedId);
  tokens.revokeTree = () => Promise.reject(new StorageError('epoch-lost', 'another node leads'));
  const context = { token: entry, request: { namespace: entry.namespace, token } } as unknown as CoreRequestContext;
  await expect(ask('update', 'revoke-self', {}, context)).rejects.toMatchObject({ code });
});

it('finishes by an accessor the revocation of a token that is good no more, in its own namespace', async () => {
  const { create, ask, tokens, transactor } = revoking();
  const { entry } = await create();
  const child = await create({ parent: entry });
  await transactor.run((tx) => tokens.consume(tx, entry));
  const isGoodAfter = async (namespace: NamespaceRef): Promise<boolean> => {
    const context = { request: { namespace } } as unknown as CoreRequestContext;
    await outcomeOf(ask('update', 'revoke-accessor', { accessor: entry.accessor }, context));
    return (await tokens.lookup(child.token)) !== undefined;
  };
  expect([await isGoodAfter({ id: 'Ab12Cd', path: 'team/' }), await isGoodAfter(ROOT_NAMESPACE)]).toEqual([
    true,
    false,
  ]);
});

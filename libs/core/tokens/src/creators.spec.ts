import type { NewToken, TokenEntry } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { findCreators, withCreators } from './creators.ts';

const token = (policies: string, more: object = {}) =>
  ({
    namespace: ROOT_NAMESPACE,
    policies: policies.split(' '),
    entityId: 'ann',
    noIdentityPolicies: false,
    role: '',
    parent: '',
    ...more,
  }) as unknown as TokenEntry;
const stored: Record<string, TokenEntry> = { login: token('base guard'), child: token('base', { parent: 'login' }) };
const tokens = { bySaltedId: (id: string) => stored[id] };

it.each([
  ['a narrowed grandchild', token('base', { parent: 'child' }), ['base,guard']],
  ['a narrowed orphan', token('base', { creator: 'login', entityId: '' }), ['base,guard']],
  ["an application's token", token('app', { parent: 'login' }), []],
  ['a token of a role', token('base', { parent: 'login', role: 'app' }), []],
])('finds the creators of %s that has none recorded', async (_, entry, expected) => {
  expect((await findCreators(tokens, entry)).map(({ policies }) => policies.join())).toEqual(expected);
});

it('records a creator once, and at most 64', async () => {
  const chain = async (policiesAt: (depth: number) => string) => {
    let last = token('first');
    for (let depth = 0; depth < 65; depth++) {
      const next = token(policiesAt(depth), { role: 'app' }) as unknown as NewToken;
      last = (await withCreators(
        tokens,
        { snapshotOf: () => Promise.resolve(undefined) },
        next,
        last,
        {},
      )) as unknown as TokenEntry;
    }
    return last.creators;
  };
  expect(await chain(() => 'same')).toHaveLength(2);
  await expect(chain(String)).rejects.toThrow('at most 64 sets');
});

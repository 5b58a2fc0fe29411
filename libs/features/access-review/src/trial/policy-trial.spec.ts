import { Readable } from 'node:stream';
import type { TokenEntry } from '@coffer/core-api';
import { servedPaths } from '@coffer/core-define-part';
import { PolicyService } from '@coffer/core-policies/analysis';
import { principalWith } from '@coffer/core-policies/principal.fixture';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { EntityView } from '@coffer/sdk';
import { TestStore, askPaths, outcomeOf } from '@coffer/testing';
import { policyTrialPaths } from './policy-trial.path.ts';
import { PolicyTrial } from './policy-trial.ts';

const DEV = 'path "kv/dev/*" { capabilities = ["read", "list"] }';

const token = (displayName: string, policies: readonly string[], entityId = ''): TokenEntry =>
  ({ displayName, policies, entityId, namespace: ROOT_NAMESPACE }) as unknown as TokenEntry;

/** Ann has `dev` by her entity, two tokens of a job by themselves, and one of these reads by another policy, too. */
const TOKENS = [
  token('userpass-ann', ['default'], 'e1'),
  token('job', ['dev']),
  token('job', ['dev']),
  token('job', ['dev', 'reader']),
  token('other', ['reader']),
  token('root', ['root', 'dev']),
];

async function world(tokens: readonly TokenEntry[] = TOKENS) {
  const store = new TestStore();
  const transactor = store.transactor();
  const clock = {
    nowMs: () => 1_700_000_000_000,
    monotonicMs: () => 0,
    after: () => () => undefined,
    every: () => () => undefined,
  };
  const router = { route: () => undefined, foldsNames: () => false };
  const identity = {
    entityOf: () => undefined,
    entity: () => ({ name: 'entity_1b6d09af', aliases: [{ name: 'ann', metadata: {} }] }) as unknown as EntityView,
    resolve: ({ entityId: id }: { entityId: string }) => ({
      id,
      isDisabled: false,
      policies: ['dev'],
      descendantPolicies: [],
    }),
    isAgentCeiling: () => false,
    memberNamespaces: () => [],
    hasApproverGroup: () => true,
    versionOf: () => '1',
  };
  const policies = new PolicyService({
    tokens: () => ({ creatorsOf: () => [] }),
    backend: store,
    transactor,
    identity,
    clock,
    router,
  });
  const write = (name: string, text: string) =>
    transactor.run((tx) => policies.write(tx, ROOT_NAMESPACE, name, { text }));
  await write('dev', DEV);
  await write('reader', 'path "kv/dev/*" { capabilities = ["read"] }');
  for (const name of new Set(tokens.flatMap((one) => one.policies)))
    if (name.startsWith('other-')) await write(name, 'path "other" { capabilities = ["read"] }');
  await write('author', 'path "sys/policies/acl/dev" { capabilities = ["update"] }');
  const all = async function* (): AsyncGenerator<TokenEntry> {
    yield* tokens;
    await Promise.resolve();
  };
  const { ask } = askPaths(
    servedPaths(
      policyTrialPaths,
      () =>
        new PolicyTrial({
          authorizer: { storedPathsOf: () => Promise.resolve(undefined) },
          idleLogins: () => Promise.resolve([]),
          mfa: () => ({ hasMethod: () => true }),
          policies,
          tokens: { all, creatorsOf: () => [] },
          identity,
          router,
          clock,
          namespaces: { below: () => Readable.from([]) },
        }),
    ),
    transactor,
  );
  return async (data: Readonly<Record<string, unknown>>, author = 'author', name = 'Dev') => {
    const acl = await policies.aclFor(token('', [author]));
    const told = await outcomeOf(ask('update', `policies/trial/acl/${name}`, data, { principal: principalWith(acl) }));
    expect((await policies.get(ROOT_NAMESPACE, 'dev'))?.text).toBe(DEV);
    return told;
  };
}

describe('sys/policies/trial/acl', () => {
  it('says who gains and who loses, with all that they have', async () => {
    const change = { path: 'kv/dev/*', gained: ['update'], lost: ['list', 'read'] };
    const stays = { path: 'kv/dev/*', gained: ['update'], lost: ['list'] };
    const attempt = await world();
    expect(await attempt({ policy: 'path "kv/dev/*" { capabilities = ["update"] }' })).toEqual({
      warnings: [],
      changes: [change],
      idle: [],
      holders: [
        { name: 'ann', client_name: 'ann (userpass)', tokens: 1, changes: [change] },
        { name: 'job', client_name: 'job', tokens: 2, changes: [change] },
        { name: 'job', client_name: 'job', tokens: 1, changes: [stays] },
      ],
      tokens: 5,
      complete: true,
      unknown: [],
    });
  });

  it('tries a deletion, paths of its own, restrictions, and what changes nothing', async () => {
    const attempt = await world();
    const lost = { path: 'kv/dev/*', gained: [], lost: ['list', 'read'] };
    expect(await attempt({ policy: '' })).toMatchObject({ changes: [lost] });
    expect(await attempt({ policy: '', paths: 'kv/dev/a,kv/b' })).toMatchObject({
      changes: [lost, { ...lost, path: 'kv/dev/a' }],
    });
    expect(await attempt({ policy: DEV })).toMatchObject({ changes: [], holders: [], tokens: 5 });
    expect(await attempt({ policy: DEV.replace(' }', ' min_wrapping_ttl = "5s" }') })).toMatchObject({
      changes: [{ path: 'kv/dev/*', gained: [], lost: [], restrictions: true }],
    });
  });

  it('says what it left out: of many paths for many sets of policies, and of many changes', async () => {
    const paths = Array.from({ length: 1000 }, (_, at) => `kv/dev/${String(at)}`);
    const namedApart = await world(Array.from({ length: 11 }, (_, at) => token(`job-${String(at)}`, ['dev'])));
    const told = await namedApart({ policy: '', paths });
    expect(told).toMatchObject({ complete: false, tokens: 10, holders: { length: 9 } });
    const sets = Array.from({ length: 101 }, (_, at) => token('job', ['dev', `other-${String(at)}`]));
    const setApart = await world(sets);
    expect(await setApart({ policy: DEV, paths })).toMatchObject({ complete: false, tokens: 99, holders: [] });
  });

  it('is for policies that can be read', async () => {
    const attempt = await world();
    expect(await attempt({ policy: 'path "a" {' })).toEqual([400, expect.stringContaining('policy:1:11')]);
    expect(await attempt({ policy: DEV, paths: Array.from({ length: 1001 }, String) })).toEqual([
      400,
      'paths: at most 1000 can be checked per request',
    ]);
    expect(await attempt({})).toEqual([400, expect.stringContaining('expected the rules')]);
    expect(await attempt({ policy: DEV }, 'root', 'root')).toEqual([400, 'cannot update "root" policy']);
  });
});

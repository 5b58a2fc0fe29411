import type { Route, TokenEntry } from '@coffer/core-api';
import { servedPaths } from '@coffer/core-define-part';
import { PolicyService } from '@coffer/core-policies/analysis';
import { principalWith } from '@coffer/core-policies/principal.fixture';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { EntityView, NamespaceRef, PathDeclaration } from '@coffer/sdk';
import { TestStore, askPaths, outcomeOf } from '@coffer/testing';
import { explainPaths } from './explain.path.ts';
import { Explainer } from './explainer.ts';

const ANN: EntityView = { id: 'e1', name: 'ann', metadata: {}, aliases: [], groups: [] } as unknown as EntityView;

const TEAM: NamespaceRef = { id: 'abcdef', path: 'team/' };

const DEV = `# developers
path "kv/dev/*" {
  capabilities = ["create", "read", "list"]
}
path "kv/*" { capabilities = ["read"] }
path "kv/dev/prod" { capabilities = ["deny"] }
path "kv/office/*" { capabilities = ["update"] allowed_client_cidrs = ["10.0.0.0/8"] }
path "kv/own/{{identity.entity.name}}" { capabilities = ["update"] }
path "kv/wrapped" { capabilities = ["read"] min_wrapping_ttl = "1m" }
path "kv/ttl" { capabilities = ["update"] required_parameters = ["ttl"] allowed_parameters = { "ttl" = ["1h"] } }
path "kv/past" { capabilities = ["update"] expiration = "2001-01-01T00:00:00Z" }
path "sys/sealed" { capabilities = ["update"] }
`;

/** `ann` and `bob` have the policy `dev`; of `ann` there is an entity. */
async function world() {
  const store = new TestStore();
  const transactor = store.transactor();
  const clock = {
    nowMs: () => 1_700_000_000_000,
    monotonicMs: () => 0,
    after: () => () => undefined,
    every: () => () => undefined,
  };
  const sealed = { sudo: true, operations: {} } as unknown as PathDeclaration<unknown>;
  const store2 = {
    prefix: 'secret/',
    type: { paths: ['data/:path*', 'metadata/:path*'].map((pattern) => ({ pattern })) },
  };
  const route = (_: unknown, path: string): Route | undefined =>
    path === 'sys/sealed'
      ? ({ path: sealed, mount: { partOfCore: true } } as unknown as Route)
      : path.startsWith('secret/')
        ? ({ mount: store2 } as unknown as Route)
        : undefined;
  const payments = { id: 'p', path: 'payments/' };
  const namespaces = {
    resolve: (_: string, path: string) =>
      path.startsWith('payments/') ? { namespace: payments, path: path.slice(9) } : { namespace: ROOT_NAMESPACE, path },
  };
  const router = { route, foldsNames: () => false };
  const policies = new PolicyService({
    tokens: () => ({ creatorsOf: () => [] }),
    backend: store,
    transactor,
    identity: {
      entityOf: ({ entityId }) => (entityId === 'e1' ? ANN : undefined),
      resolve: ({ entityId: id }: { entityId: string }) => ({
        id,
        isDisabled: id === 'gone',
        policies: [],
        descendantPolicies: [],
      }),
      versionOf: () => '1',
    },
    clock,
    router,
  });
  const write = (name: string, text: string, namespace = ROOT_NAMESPACE) =>
    transactor.run((tx) => policies.write(tx, namespace, name, { text }));
  await write('dev', DEV);
  await write('dev', DEV, TEAM);
  await write('auditor', 'path "sys/capabilities-accessor" { capabilities = ["update"] }');
  await write('versions', 'path "secret/data/mine" { capabilities = ["read"] }');
  await write('reader', 'path "sys/policies/acl/dev" { capabilities = ["read"] }');
  await write('above', 'path "team/sys/policies/acl/dev" { capabilities = ["read"] }');
  const token = (accessor: string, names: readonly string[], more: Partial<TokenEntry> = {}): TokenEntry =>
    ({
      accessor,
      policies: names,
      entityId: '',
      boundCidrs: [],
      namespace: ROOT_NAMESPACE,
      ...more,
    }) as unknown as TokenEntry;
  const all = [
    token('ann', ['dev'], { entityId: 'e1' }),
    token('bob', ['dev']),
    token('root', ['root']),
    token('gone', ['dev'], { entityId: 'gone' }),
    token('bound', ['dev'], { boundCidrs: ['10.0.0.0/8'] }),
    token('typo', ['devs']),
    token('versions', ['versions']),
    token('auditor', ['auditor']),
    token('chief', ['auditor', 'reader']),
    token('head', ['auditor', 'above']),
    token('below', ['dev'], { namespace: TEAM }),
    token('agent', ['dev'], { limits: [{ policies: ['dev'], entityId: '' }] }),
  ];
  const tokens = { byAccessor: (accessor: string) => all.find((one) => one.accessor === accessor) };
  const resolve = async (entry: TokenEntry, { remoteAddress }: { remoteAddress?: string } = {}) =>
    principalWith(await policies.aclFor(entry, remoteAddress), entry, router);
  const { ask } = askPaths(
    servedPaths(explainPaths, () => ({
      // Names need a whole server.
      review: undefined as never,
      explainer: new Explainer({
        tokens,
        policies,
        router,
        namespaces: { ...namespaces, byId: () => undefined },
        authorizer: {
          requireOpen: () => Promise.resolve(),
          resolve,
          storedPathsOf: () => Promise.resolve(undefined),
        },
        mfa: () => ({ obstacleTo: () => Promise.resolve(undefined) }) as never,
        mounts: () => ({ awaken: () => Promise.resolve() }),
        clock,
      }),
    })),
    transactor,
  );
  return async (who: string, data: Readonly<Record<string, unknown>>): Promise<unknown> => {
    const entry = tokens.byAccessor(who) as TokenEntry;
    return outcomeOf(ask('update', 'internal/explain', data, { principal: await resolve(entry) }));
  };
}

describe('sys/internal/explain', () => {
  it('names the rule that decides with its line, why others do not, and what would grant', async () => {
    const explain = await world();
    expect(await explain('bob', { path: '/v1/kv/dev/a', operation: 'write' })).toEqual({
      path: 'kv/dev/a',
      operation: 'write',
      subject: 'your own token',
      allowed: false,
      decision: 'not-applicable',
      reason: 'missing-capability',
      message: 'only update is denied: the rule for "kv/dev/*" does not grant update (policy "dev", line 2)',
      rules: [
        {
          policy: 'dev',
          line: 2,
          path: 'kv/dev/*',
          capabilities: ['create', 'read', 'list'],
          decides: true,
          why: 'it applies: it is the most specific matching rule',
        },
        {
          policy: 'dev',
          line: 5,
          path: 'kv/*',
          capabilities: ['read'],
          decides: false,
          why: 'the rule for "kv/dev/*" takes priority: its first wildcard comes later',
        },
      ],
      grant: 'path "kv/dev/a" {\n  capabilities = ["create", "read", "update", "list"]\n}\n',
    });
  });

  it.each([
    ['bob', { path: 'kv/a' }, 'granted', undefined],
    ['bob', { path: 'pki/a' }, 'no-rule', 'capabilities = ["read"]'],
    ['bob', { path: 'kv/dev/prod' }, 'deny', undefined],
    ['bob', { path: 'kv/office/a', operation: 'update' }, 'client-address', undefined],
    ['bob', { path: 'kv/office/a', operation: 'update', client_address: '10.0.0.1' }, 'granted', undefined],
    ['bob', { path: 'kv/own/bob', operation: 'update' }, 'missing-capability', '["read", "update"]'],
    ['ann', { path: 'kv/own/ann', operation: 'update' }, 'granted', undefined],
    ['bob', { path: 'kv/wrapped' }, 'wrapping-time', undefined],
    ['bob', { path: 'kv/wrapped', wrap_ttl: '2m' }, 'granted', undefined],
    ['bob', { path: 'kv/ttl', operation: 'update' }, 'required-parameter', undefined],
    ['bob', { path: 'kv/ttl', operation: 'update', parameters: { ttl: '2h' } }, 'parameter-not-allowed', undefined],
    ['bob', { path: 'kv/ttl', operation: 'update', parameters: { ttl: '1h' } }, 'granted', undefined],
    ['bob', { path: 'kv/past', operation: 'update' }, 'expired', undefined],
    ['bob', { path: 'sys/sealed', operation: 'update' }, 'sudo', '["update", "sudo"]'],
    ['root', { path: 'a' }, 'root', undefined],
    ['gone', { path: 'kv/a' }, 'entity-disabled', undefined],
    ['bound', { path: 'kv/a' }, 'client-address', undefined],
    ['agent', { path: 'kv/a' }, 'granted', undefined],
    ['agent', { path: 'kv/a', operation: 'delete' }, 'agent', undefined],
    ['bob', { path: 'kv/dev/*', operation: 'delete' }, 'missing-capability', undefined],
  ])('tells %s of %j: %s', async (who, asked, reason, grant) => {
    const explain = await world();
    const told = (await explain(who, asked)) as { readonly allowed: boolean; readonly grant?: string };
    expect(told).toMatchObject({ reason, allowed: ['granted', 'root'].includes(reason) });
    if (grant === undefined) expect(told.grant).toBeUndefined();
    else expect(told.grant).toContain(grant);
  });

  it('judges the place of a secret that is called as commands call it', async () => {
    const explain = await world();
    const at = 'the secret is at "secret/data/app"';
    expect(await explain('versions', { path: 'secret/app' })).toMatchObject({
      secret_path: 'secret/data/app',
      message: `${at}: no rule matches the path`,
      grant: 'path "secret/data/app" {\n  capabilities = ["read"]\n}\n',
    });
    expect(await explain('versions', { path: 'secret/mine' })).toMatchObject({ allowed: true });
    expect(await explain('versions', { path: 'secret/app', operation: 'list' })).toMatchObject({
      grant: expect.stringContaining('"secret/metadata/app"'),
    });
    // Strangers to a mount hear the same whether it is there or not.
    const told = async (path: string) => (await explain('bob', { path })) as { readonly advice?: string };
    expect((await told('secret/app')).advice).toContain('KV version 2 mount, the secret is at "secret/data/app"');
    expect((await told('nosuch/app')).advice).toContain('KV version 2 mount, the secret is at "nosuch/data/app"');
    expect((await told('secret/data/app')).advice).toBeUndefined();
  });

  it('looks into the namespace that a path begins with', async () => {
    const explain = await world();
    expect(await explain('bob', { path: 'payments/kv/a' })).toMatchObject({
      path: 'payments/kv/a',
      reason: 'no-rule',
      grant: expect.stringContaining('path "payments/kv/a"'),
    });
  });

  it('tells of rules that say nothing to the token', async () => {
    const explain = await world();
    expect(await explain('bob', { path: 'kv/own/bob' })).toMatchObject({
      rules: [{ line: 5 }, { line: 8, path: 'kv/own/{{identity.entity.name}}', decides: false }],
    });
  });

  it('tells of other tokens what the caller may know', async () => {
    const explain = await world();
    const asked = { path: 'kv/dev/prod', accessor: 'bob' };
    expect(await explain('ann', asked)).toEqual([403, expect.stringContaining('sys/capabilities-accessor')]);
    const short = {
      allowed: false,
      reason: 'deny',
      message: 'a rule denies it; you do not have permission to read some of the rules',
    };
    expect(await explain('auditor', asked)).toEqual({
      path: 'kv/dev/prod',
      operation: 'read',
      subject: 'the token with this accessor',
      rules: [],
      decision: 'deny',
      ...short,
    });
    expect(await explain('chief', asked)).toMatchObject({ rules: [{ policy: 'dev', line: 6 }, {}, {}] });
    expect(await explain('chief', { ...asked, accessor: 'nobody' })).toEqual([400, 'invalid accessor']);
  });

  it('tells the same of a token that an audit log describes', async () => {
    const explain = await world();
    const asked = { path: 'kv/dev/prod', policies: 'dev' };
    expect(await explain('ann', asked)).toEqual([403, expect.stringContaining('sys/capabilities-accessor')]);
    expect(await explain('auditor', asked)).toMatchObject({ reason: 'deny', rules: [] });
    expect(await explain('chief', asked)).toMatchObject({
      reason: 'deny',
      rules: [{ policy: 'dev', line: 6 }, {}, {}],
    });
    const own = { path: 'kv/own/ann', operation: 'update', policies: 'dev' };
    expect(await explain('chief', { ...own, entity_id: 'e1' })).toMatchObject({ allowed: true });
    expect(await explain('chief', own)).toMatchObject({ allowed: false });
  });

  it('tells policies of a namespace below to who may read them there, and not those called alike here', async () => {
    const explain = await world();
    const asked = { path: 'team/kv/dev/prod', accessor: 'below' };
    expect(await explain('chief', asked)).toMatchObject({ reason: 'deny', rules: [] });
    expect(await explain('head', asked)).toMatchObject({ rules: [{ policy: 'dev', line: 6 }, {}, {}] });
  });

  it('names policies that the token has and nobody has written', async () => {
    const explain = await world();
    expect(await explain('typo', { path: 'kv/a' })).toMatchObject({
      reason: 'no-rule',
      message: 'no rule matches the path; there is no policy "devs"',
    });
  });

  it('refuses what is no request', async () => {
    const explain = await world();
    expect(await explain('bob', {})).toEqual([400, 'path: expected the path of a request']);
    expect(await explain('bob', { path: 'a', client_address: 'here' })).toEqual([
      400,
      'client_address: expected an IP address, found "here"',
    ]);
    expect(await explain('bob', { path: 'a/'.repeat(2001) })).toEqual([
      400,
      'path: expected paths of at most 4000 characters',
    ]);
    expect(await explain('bob', { path: 'a', operation: 'fly' })).toEqual([
      400,
      expect.stringContaining('found "fly"'),
    ]);
  });
});

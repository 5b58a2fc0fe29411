import { randomUUID } from 'node:crypto';
import { setImmediate } from 'node:timers/promises';
import type { Operation } from '@coffer/sdk';
import { ADMIN, ask, close, made, rootToken } from './tenants.fixture.ts';
import type { Data } from './tenants.fixture.ts';

afterAll(close);

const rule = (path: string, capabilities: string, more = ''): string =>
  `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' '))}\n${more}\n}\n`;
const read = (namespace: string, path: string) => made(namespace, path, {}, 'read');

async function user(name: string, namespace = '') {
  await made(namespace, `auth/userpass/users/${name}`, { password: 'p' });
  const auth = await made(namespace, `auth/userpass/login/${name}`, { password: 'p' });
  const send = (operation: Operation, path: string, data?: Data) =>
    ask('', String(auth.client_token), operation, path, data);
  return {
    id: String(auth.entity_id),
    accessor: auth.accessor,
    send,
    status: async (...request: Parameters<typeof send>) => (await send(...request)).status,
    data: async (...request: Parameters<typeof send>) => (await send(...request)).body.data,
  };
}

/** A group, and a policy of the same name. */
async function group(namespace: string, name: string, policy: string, more: Data = {}): Promise<string> {
  await made(namespace, `sys/policies/acl/${name}`, { policy: policy || '# nothing' });
  await made(namespace, `identity/group/name/${name}`, { policies: [name], ...more });
  return String((await read(namespace, `identity/group/name/${name}`)).id);
}

/** A user of the root, whose group is a member of a group of the same name in each of these namespaces. */
async function member(name: string, { root = '', ...tenants }: Record<string, string>) {
  const person = await user(name);
  const groupId = await group('', name, root, { member_entity_ids: [person.id] });
  const ids: Record<string, string> = {};
  for (const [namespace, policy] of Object.entries(tenants))
    ids[namespace] = await group(namespace, name, policy, { member_group_ids: [groupId] });
  return { ...person, groupId, ids };
}

beforeAll(async () => {
  await made('', 'sys/auth/userpass', { type: 'userpass' });
  await made('blue', 'sys/namespaces/dev');
  for (const namespace of ['', 'blue/dev']) await made(namespace, 'sys/mounts/kv', { type: 'kv' });
  for (const namespace of ['', 'red', 'blue', 'blue/dev'])
    for (const key of ['a', 'b']) await made(namespace, `kv/${key}`, { key });
});

describe('policies of groups in other namespaces', () => {
  it('apply within their own namespace only, and end with the membership', async () => {
    const ann = await member('staff', { red: rule('kv/a', 'read'), blue: rule('kv/b', 'read') });
    const readable = async () => {
      const paths = ['kv/a', 'kv/b', 'red/kv/a', 'red/kv/b', 'blue/kv/a', 'blue/kv/b', 'blue/dev/kv/b'];
      const statuses = await Promise.all(paths.map((path) => ann.status('read', path)));
      return paths.filter((_, at) => statuses[at] === 200);
    };
    expect(await readable()).toEqual(['red/kv/a', 'blue/kv/b']);
    await made('', 'sys/policies/acl/admin', { policy: ADMIN });
    await made('red', 'identity/group/name/staff', { policies: ['admin'] });
    await made('blue', 'sys/policies/acl/staff', { policy: rule('dev/kv/*', 'read') });
    expect(await readable()).toEqual(['red/kv/a', 'red/kv/b', 'blue/dev/kv/b']);
    await made('red', 'identity/group/name/staff', { member_group_ids: [] });
    expect(await readable()).toEqual(['blue/dev/kv/b']);
    await made('', 'identity/group/name/staff', {}, 'delete');
    expect(await readable()).toEqual([]);
    expect((await read('blue', 'identity/group/name/staff')).member_group_ids).toBeNull();
  });

  it('reach an entity that is a direct member, and pass through several levels', async () => {
    const ann = await user('direct');
    const id = await group('blue', 'direct', '', { member_entity_ids: [ann.id] });
    await group('blue/dev', 'direct', rule('kv/a', 'read'), { member_group_ids: [id] });
    expect(await ann.status('read', 'blue/dev/kv/a')).toBe(200);
    await made('', `identity/entity/id/${ann.id}`, { disabled: true });
    expect(await ann.status('read', 'blue/dev/kv/a')).toBe(403);
  });

  it("cannot deny, narrow or condition an ancestor's grant", async () => {
    const blue = rule('*', 'deny') + rule('kv/a', 'list') + rule('kv/b', 'read', 'mfa_methods = ["none"]');
    const ann = await member('operators', { root: rule('blue/kv/*', 'read') + rule('sys/namespaces/*', 'scan'), blue });
    expect(await read('blue', 'identity/group/name/operators')).toMatchObject({ member_group_ids: [ann.groupId] });
    expect(await Promise.all(['a', 'b', 'c'].map((key) => ann.status('read', `blue/kv/${key}`)))).toEqual([
      200, 200, 404,
    ]);
    expect((await ann.data('scan', 'sys/namespaces/'))?.keys).toContain('blue/dev/');
    expect(await ann.data('update', 'sys/capabilities-self', { paths: ['blue/kv/a', 'blue/kv/c'] })).toEqual({
      'blue/kv/a': ['list', 'read'],
      'blue/kv/c': ['read'],
    });
  });

  it("cannot lift an ancestor's deny or conditions, but add capabilities and sudo", async () => {
    const root =
      rule('blue/kv/a', 'deny') +
      rule('blue/kv/new', 'create', 'required_parameters = ["ticket"]') +
      rule('blue/*', 'read');
    const ann = await member('contractors', { root, blue: ADMIN });
    expect(await ann.status('read', 'blue/kv/a')).toBe(403);
    expect(await ann.status('update', 'blue/kv/new', { a: 1 })).toBe(403);
    expect(await ann.status('update', 'blue/kv/new', { ticket: 1 })).toBe(204);
    expect(await ann.status('update', 'blue/kv/other', { a: 1 })).toBe(204);
    expect(await ann.status('read', 'blue/sys/auth/userpass/tune')).toBe(200);
  });

  it('give no sudo past their own conditions', async () => {
    const ann = await member('creators', {
      root: rule('+/auth/token/create', 'update'),
      red: rule('auth/token/create', 'update sudo'),
      blue: rule('auth/token/create', 'update sudo', 'mfa_methods = ["none"]'),
    });
    expect(await ann.status('update', 'red/auth/token/create', { policies: ['admin'] })).toBe(200);
    expect(await ann.status('update', 'blue/auth/token/create', { policies: ['admin'] })).toBe(400);
  });
});

describe('members', () => {
  it('come from no sibling or descendant, and form no cycle', async () => {
    const { groupId, ids } = await member('circle', { red: '', blue: '' });
    const other = await user('other', 'red');
    for (const [namespace, data, error] of [
      ['', { member_group_ids: [ids.blue] }, 'cyclic relationship'],
      ['', { member_entity_ids: [other.id] }, 'namespace or an ancestor'],
      ['blue', { member_group_ids: [ids.red] }, 'namespace or an ancestor'],
      ['blue', { member_entity_ids: [other.id] }, 'namespace or an ancestor'],
    ] as const) {
      const before = await read(namespace, 'identity/group/name/circle');
      const { status, text } = await ask(namespace, rootToken, 'update', 'identity/group/name/circle', data);
      expect([status, text]).toEqual([400, expect.stringContaining(error)]);
      expect(await read(namespace, 'identity/group/name/circle')).toEqual(before);
    }
    const { key_info: shown } = await made('blue', `identity/group/id/${String(ids.blue)}/subgroups/`, {}, 'list');
    expect(shown).toEqual({ [groupId]: { name: 'root/circle', namespace_id: 'root' } });
  });

  it('are imported by IDs without a suffix', async () => {
    const ann = await member('imported', {});
    const [outer, inner] = [randomUUID(), randomUUID()];
    await made('blue', 'identity/group/import', { id: inner, name: 'inner', member_group_ids: [ann.groupId] });
    await made('blue', 'identity/group/import', {
      id: outer,
      name: 'outer',
      policies: ['admin'],
      member_group_ids: [inner],
    });
    expect(await ann.status('read', 'blue/kv/a')).toBe(200);
    expect(await ann.status('read', `blue/identity/group/import/${inner}`)).toBe(400);
    await made('blue', `identity/group/import/${inner}`, {}, 'delete');
    expect(await ann.status('read', 'blue/kv/a')).toBe(403);
  });

  it('do not pass the lock of the namespace that grants their access', async () => {
    await made('', 'sys/namespaces/locked');
    const [ann, bob] = [
      await member('inside', { locked: ADMIN }),
      await member('above', { root: ADMIN, locked: ADMIN }),
    ];
    const key = await ann.data('update', 'locked/sys/namespaces/api-lock/lock');
    expect(await ann.status('read', 'locked/sys/mounts')).toBe(503);
    expect(await ann.status('update', 'locked/sys/leases/revoke-prefix/kv')).toBe(503);
    expect(await bob.status('update', 'locked/sys/leases/revoke-prefix/kv')).toBe(204);
    expect(await ann.status('update', 'locked/sys/namespaces/api-lock/unlock')).toBe(400);
    expect(await ann.status('read', 'auth/token/lookup-self')).toBe(200);
    expect(await ann.status('update', 'locked/sys/namespaces/api-lock/unlock', key)).toBe(204);
  });

  it('keep nothing of a deleted namespace, also when its name is used again', async () => {
    await made('', 'sys/namespaces/brief');
    const ann = await member('brief', { brief: ADMIN });
    await made('brief', 'identity/group/name/brief', { member_entity_ids: [ann.id] });
    expect(await ann.status('read', 'brief/sys/mounts')).toBe(200);
    await made('', 'sys/namespaces/brief', {}, 'delete');
    while ((await ask('', rootToken, 'read', 'sys/namespaces/brief')).status !== 404) await setImmediate();
    expect((await read('', 'identity/group/name/brief')).parent_group_ids).toEqual([]);
    await made('', 'sys/namespaces/brief');
    await made('brief', 'sys/policies/acl/brief', { policy: ADMIN });
    expect(await ann.status('read', 'brief/sys/mounts')).toBe(403);
  });
});

describe('groups of one name', () => {
  it('fill the templates of their own namespace', async () => {
    const policy = rule('kv/{{identity.groups.names.team.metadata.key}}', 'read');
    const ann = await member('templated', { root: policy, red: policy, blue: policy });
    const statuses = () =>
      Promise.all(
        ['kv/a', 'kv/b', 'red/kv/a', 'red/kv/b', 'blue/kv/a', 'blue/kv/b'].map((path) => ann.status('read', path)),
      );
    await group('red', 'team', '', { metadata: { key: 'a' }, member_entity_ids: [ann.id] });
    expect(await statuses()).toEqual([403, 403, 200, 403, 403, 403]);
    await group('', 'team', '', { metadata: { key: 'b' }, member_entity_ids: [ann.id] });
    expect(await statuses()).toEqual([403, 200, 200, 403, 403, 200]);
    await group('blue', 'team', '');
    expect(await statuses()).toEqual([403, 200, 200, 403, 403, 403]);
  });

  it('are claimed by the namespace that has them', async () => {
    const ann = await member('claimed', { root: ADMIN, blue: '' });
    await group('red', 'root-admins', '', { member_entity_ids: [ann.id] });
    const claimed = async (prefix: string): Promise<unknown> => {
      await made(prefix, 'identity/oidc/key/k', { algorithm: 'ES256', allowed_client_ids: '*' });
      await made(prefix, 'identity/oidc/role/r', {
        key: 'k',
        template: '{"groups": {{identity.entity.groups.names}}}',
      });
      const [, claims = ''] = String((await ann.data('read', `${prefix}identity/oidc/token/r`))?.token).split('.');
      return (JSON.parse(Buffer.from(claims, 'base64url').toString()) as Data).groups;
    };
    expect(await claimed('')).toEqual(['claimed']);
    expect(await claimed('blue/')).toEqual([ann.groupId, 'claimed']);
  });

  it('approve only what the policies of their namespace ask for', async () => {
    const approval = 'control_group = { factor "f" { identity { group_names = ["managers"] } } }';
    const ann = await member('asking', {
      root: rule('blue/kv/a', 'read', approval),
      blue: rule('kv/b', 'read', approval),
    });
    const managers: Record<string, Awaited<ReturnType<typeof member>>> = {};
    for (const namespace of ['', 'red', 'blue']) {
      const manager = await member(`manager${namespace}`, { blue: rule('sys/control-group/authorize', 'update') });
      await group(namespace, 'managers', '', { member_group_ids: [manager.groupId] });
      managers[namespace] = manager;
    }
    const approvedBy = async (path: string, order: readonly string[]) => {
      const { accessor, token } = (JSON.parse((await ann.send('read', path)).text) as { wrap_info: Data }).wrap_info;
      const results = [];
      for (const namespace of order)
        results.push(
          (await managers[namespace]?.data('update', 'blue/sys/control-group/authorize', { accessor }))?.approved,
        );
      expect(results).toEqual([false, false, true]);
      return async () => (await ask('blue', String(token), 'update', 'sys/wrapping/unwrap')).body.data;
    };
    expect(await (await approvedBy('blue/kv/a', ['red', 'blue', '']))()).toEqual({ key: 'a' });
    expect(await (await approvedBy('blue/kv/b', ['red', '', 'blue']))()).toEqual({ key: 'b' });
    const unwrap = await approvedBy('blue/kv/b', ['red', '', 'blue']);
    await made('', 'sys/policies/acl/asking', { policy: rule('blue/kv/*', 'read', approval) });
    expect(await unwrap()).toBeFalsy();
  });

  it("put no tenant's MFA enforcement on a login in the root", async () => {
    const ann = await member('enforced', { blue: '' });
    const enforce = async (namespace: string, id: unknown) => {
      const { method_id: method } = await made(namespace, 'identity/mfa/method/totp', { issuer: 'x' });
      await made(namespace, 'identity/mfa/login-enforcement/e', { mfa_method_ids: [method], identity_group_ids: [id] });
      return (await made('', 'auth/userpass/login/enforced', { password: 'p' })).mfa_requirement;
    };
    expect(await enforce('blue', ann.ids.blue)).toBeFalsy();
    expect(await enforce('', ann.groupId)).toBeTruthy();
  });
});

it("does not confuse an ancestor's entity with the tenant's of the same name", async () => {
  const policy = rule('kv/{{identity.entity.name}}', 'read') + rule('identity/oidc/token/name', 'read');
  const ann = await member('namesake', { red: policy, blue: policy });
  await made('', `identity/entity/id/${ann.id}`, { name: 'a' });
  await made('red', 'identity/oidc/key/name', { algorithm: 'ES256', allowed_client_ids: '*' });
  await made('red', 'identity/oidc/role/name', { key: 'name', template: '{"name": {{identity.entity.name}}}' });
  const seen = async () => {
    const [, claims = ''] = String((await ann.data('read', 'red/identity/oidc/token/name'))?.token).split('.');
    const { name } = JSON.parse(Buffer.from(claims, 'base64url').toString()) as Data;
    return [await ann.status('read', 'red/kv/a'), await ann.status('read', 'blue/kv/a'), name];
  };
  expect(await seen()).toEqual([200, 200, 'a']);
  await made('red', 'identity/entity', { name: 'a' });
  expect(await seen()).toEqual([403, 200, ann.id]);
});

it('reports access through groups of other namespaces', async () => {
  const ann = await member('shown', { 'blue/dev': rule('kv/a', 'read') });
  const { id } = await read('blue', 'sys/namespaces/dev');
  expect(await ann.data('read', 'auth/token/lookup-self')).toMatchObject({
    identity_policies: ['shown'],
    external_namespace_policies: { [String(id)]: ['shown'] },
  });
  expect(await ann.data('read', 'sys/internal/ui/namespaces')).toEqual({ keys: ['', 'blue/'] });
  expect(await ann.data('read', 'blue/sys/internal/ui/namespaces')).toEqual({ keys: ['', 'dev/'] });
  expect(Object.keys((await ann.data('read', 'blue/dev/sys/internal/ui/mounts'))?.secret ?? {})).toEqual(['kv/']);
  expect(await ann.data('read', 'sys/internal/ui/resultant-acl')).toMatchObject({
    exact_paths: { 'blue/dev/kv/a': { capabilities: ['read'] } },
  });
  expect(await made('', 'sys/internal/explain', { path: 'blue/dev/kv/a', accessor: ann.accessor })).toMatchObject({
    allowed: true,
    policy_namespace: 'blue/dev/',
    groups: ['shown'],
    rules: [{ policy: 'shown', path: 'blue/dev/kv/a' }],
  });
  expect(await ann.data('update', 'sys/internal/explain', { path: 'blue/dev/kv/b' })).toMatchObject({
    reason: 'no-rule',
    policy_namespace: 'blue/dev/',
    grant: expect.stringContaining('path "kv/b"'),
  });
  expect(await read('', `identity/entity/id/${ann.id}/access`)).toMatchObject({
    policies: [{ name: 'shown', sources: [{ id: ann.groupId }] }],
    namespaces: [
      { namespace_path: 'blue/dev/', groups: [{ via: [{ id: ann.groupId }] }], policies: [{ name: 'shown' }] },
    ],
  });
  expect(await made('blue/dev', 'sys/policies/trial/acl/shown', { policy: '# nothing' })).toMatchObject({
    holders: [{ name: 'members from ancestor namespaces', changes: [{ path: 'kv/a', lost: ['read'] }] }],
  });
});

it('applies group policies within the namespace hierarchy only', async () => {
  const path = 'sys/config/group-policy-application';
  const config = await read('', path);
  expect(config).toEqual({ group_policy_application_mode: 'within_namespace_hierarchy' });
  await made('', path, config);
  await expect(made('', path, { group_policy_application_mode: 'any' })).rejects.toThrow(
    /400.*group_policy_application_mode/,
  );
});

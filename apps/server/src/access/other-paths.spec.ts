/* A restriction on one path to an object holds on its other paths, and every report says so. */
import { TestServer } from './test-server.fixture.ts';

const server = await TestServer.start();
afterAll(() => server.stop());

const ALL = 'create read update patch delete list';
const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(' '))} ${more} }\n`;
const approval = (more = '') => `control_group = { factor "f" { ${more} identity { group_names = ["managers"] } } }`;
const FOR_WRITES = approval('controlled_capabilities = ["create", "update"]');

await server.write('auth/token/roles/user', { allowed_entity_aliases: '*' });
await server.write('sys/mounts/v2', { type: 'kv-v2' });
await server.write('sys/mounts/v1', { type: 'kv' });
for (const type of ['transit', 'pki', 'ssh', 'gcp', 'aws']) await server.write(`sys/mounts/${type}`, { type });
for (const type of ['approle', 'userpass', 'aws']) await server.write(`sys/auth/${type}`, { type });
await server.write('sys/namespaces/pay');
await server.write('pay/sys/mounts/kv', { type: 'kv-v2' });
await server.write('sys/mfa/method/totp/phone', { issuer: 'Coffer' });
await server.write('identity/group/name/managers');
await server.write('auth/approle/role/app');
await server.write('auth/userpass/users/bob', { password: 'correct horse' });
await server.write('transit/keys/app', { derived: true });
await server.write('transit/keys/saved', { exportable: true, allow_plaintext_backup: true });
const { backup } = (await server.must({ path: 'transit/backup/saved' })).data;
await server.write('ssh/config/ca', { key_type: 'ed25519' });
const root = { common_name: 'Top', issuer_name: 'top', key_name: 'top', key_type: 'ec' };
const { issuer_id: issuerId, key_id: keyId } = (await server.write('pki/root/generate/internal', root)).data;
const groupId = (await server.write('identity/group', { name: 'admins' })).data.id;
const entityId = (await server.write('identity/entity', { name: 'boss' })).data.id;
const methodId = (await server.must({ path: 'sys/mfa/method/totp/phone' })).data.id;

let users = 0;
async function user(policy: string) {
  const name = `user-${String(users++)}`;
  await server.write(`sys/policies/acl/${name}`, { policy });
  const { auth } = await server.write('auth/token/create/user', { entity_alias: name, policies: [name] });
  const token = auth.client_token;
  /** Sends a request such as `GET sys/policy`. One that needs approval is not stored. */
  async function send(request: string, body?: object): Promise<'denied' | 'approval' | 'authorized'> {
    const [method = '', path = ''] = request.split(' ');
    const headers = {
      'x-coffer-approval': 'check',
      ...(method === 'PATCH' && { 'content-type': 'application/merge-patch+json' }),
    };
    const reply = await server.call({ method, path, token, headers, ...(body && { body }) });
    if (reply.status !== 403) return 'authorized';
    return reply.text.includes('managers') ? 'approval' : 'denied';
  }
  const ask = async (path: string, body: object) => (await server.write(path, body, token)).data;
  return { name, token, id: auth.entity_id, send, ask };
}

const POLICY = { policy: rule('v1/a', 'read') };

describe('a deny beside a wide grant', () => {
  it.each<[string, string, object?]>([
    ['sys/policies/acl/admin', 'POST sys/policy/admin', POLICY],
    ['sys/policies/acl/admin', 'GET sys/policy/ADMIN'],
    ['sys/policy/admin', 'DELETE sys/policies/acl/admin'],
    ['sys/policies/acl', 'GET sys/policy'],
    ['sys/auth/approle/tune', 'POST sys/mounts/auth/approle/tune', { description: 'x' }],
    ['sys/rotate/config', 'GET sys/rotate/keyring/config'],
    ['sys/rekey/*', 'GET sys/rotate/root/init'],
    ['sys/generate-root-token/*', 'GET sys/generate-root/attempt'],
    ['auth/approle/role/app/secret-id', 'POST auth/approle/role/app/custom-secret-id', {}],
    ['pki/config/*', 'POST pki/root/replace', { default: 'top' }],
    ['sys/leases/revoke', 'POST sys/revoke/db/creds/a/1'],
    ['sys/leases/revoke/db/*', 'POST sys/leases/revoke', { lease_id: 'db/creds/a/1' }],
    ['sys/leases/revoke-prefix/*', 'POST sys/revoke-prefix/db'],
    ['sys/mfa/method/totp/phone', `GET identity/mfa/method/${methodId}`],
    ['v2/data/prod/*', 'GET v2/subkeys/prod/db'],
    ['v2/data/prod/*', 'POST v2/delete/prod/db', { versions: [1] }],
    ['v2/data/prod/*', 'POST v2/undelete/prod/db', { versions: [1] }],
    ['v2/data/prod/*', 'POST v2/destroy/prod/db', { versions: [1] }],
    ['v2/data/prod/*', 'POST v2/metadata/prod/db', { delete_version_after: '1s' }],
    ['v2/data/prod/*', 'DELETE v2/metadata/prod/db'],
    ['v2/destroy/*', 'DELETE v2/metadata/prod/db'],
    ['v2/delete/*', 'DELETE v2/data/prod/db'],
    ['identity/group/name/admins', `POST identity/group/id/${groupId}`, { policies: 'x' }],
    ['identity/group/name/admins', 'POST identity/group', { name: 'Admins', policies: 'x' }],
    ['identity/group/name/admins', 'POST identity/lookup/group', { id: groupId }],
    ['identity/group/name/admins', `GET identity/group/id/${groupId}/members?list=true`],
    [`identity/group/id/${groupId}`, 'GET identity/group/name/admins'],
    ['identity/entity/name/boss', `GET identity/entity/id/${entityId}`],
    ['identity/entity/name/boss', 'POST identity/persona', { id: entityId }],
    ['identity/entity/name/boss', 'POST identity/entity/merge', { to_entity_id: entityId }],
    ['identity/entity/name/boss', 'POST identity/agent-registry/register', { display_name: 'a', entity_id: entityId }],
    ['identity/entity-alias', 'POST identity/alias', {}],
    ['auth/approle/role/app', 'POST auth/approle/role/app/policies', { policies: 'x' }],
    ['auth/approle/role/+/policies', 'POST auth/approle/role/app', { token_policies: 'x' }],
    ['auth/userpass/users/bob', 'POST auth/userpass/users/bob/policies', { policies: 'x' }],
    ['auth/userpass/users/bob/policies', 'POST auth/userpass/users/bob', { policies: 'x' }],
    ['auth/aws/identity-accesslist/*', 'GET auth/aws/identity-whitelist/i-1'],
    ['gcp/roleset/prod/*', 'GET gcp/token/prod'],
    ['gcp/key/prod', 'GET gcp/roleset/prod/key'],
    ['aws/creds/prod', 'GET aws/sts/prod'],
    ['transit/hmac/app', 'POST transit/hmac/app/sha2-512', { input: '' }],
    ['transit/export/+/app', 'GET transit/export/hmac-key/app/1'],
    ['transit/export/+/app/1', 'GET transit/export/hmac-key/app'],
    ['transit/export/hmac-key/app/latest', 'GET transit/export/hmac-key/app'],
    ['transit/restore/copy', 'POST transit/restore', { name: 'copy', backup }],
    ['transit/restore/saved', 'POST transit/restore', { backup }],
    ['identity/entity-alias/id/a1', 'POST identity/entity-alias', { id: 'a1' }],
    ['identity/entity-alias/id/a1', 'POST identity/alias', { id: 'a1' }],
    ['identity/group-alias/id/a1', 'POST identity/group-alias', { id: 'a1' }],
    [
      `identity/mfa/method/totp/${methodId}`,
      'POST identity/mfa/method/totp',
      { method_name: 'phone', issuer: 'Coffer' },
    ],
    ['sys/plugins/reload/secret/mine', 'POST sys/plugins/reload/backend', { plugin: 'mine' }],
    ['sys/plugins/reload/secret/transit', 'POST sys/plugins/reload/backend', { mounts: 'v1,transit' }],
    ['sys/plugins/reload/auth/userpass', 'POST sys/plugins/reload/backend', { mounts: 'auth/userpass' }],
    ['sys/plugins/reload/secret/transit', 'POST sys/plugins/reload/unknown/transit'],
    ['identity/entity/name/boss', `GET identity/entity/id/${entityId}/access`],
    ['identity/group/name/admins', `GET identity/group/id/${groupId}/access`],
    ['identity/entity/name/boss', 'POST identity/group', { member_entity_ids: [entityId] }],
    ['identity/group/name/admins', 'POST identity/group/name/outer', { member_group_ids: [groupId] }],
    ['identity/entity/name/boss', `DELETE identity/group/id/${groupId}/members/${entityId}`],
    ...['admin-generate', 'admin-destroy'].flatMap((action): [string, string, object][] => [
      ['identity/entity/name/boss', `POST sys/mfa/method/totp/phone/${action}`, { entity_id: entityId }],
      [
        'identity/entity/name/boss',
        `POST identity/mfa/method/totp/${action}`,
        { entity_id: entityId, method_id: methodId },
      ],
      [
        `sys/mfa/method/totp/phone/${action}`,
        `POST identity/mfa/method/totp/${action}`,
        { entity_id: entityId, method_id: methodId },
      ],
    ]),
    ['pki/issue/prod', 'POST pki/issuer/top/issue/prod', {}],
    ['pki/root/*', 'POST pki/issuer/top/sign-intermediate', {}],
    ['pki/issuer/top/*', 'POST pki/root/sign-intermediate', {}],
    ['pki/issuer/top', `GET pki/issuer/${issuerId}`],
    [`pki/key/${keyId}`, 'GET pki/key/default'],
    ['ssh/config/ca', 'GET ssh/issuer/default'],
  ])('on %s holds for %s', async (denied, request, body = undefined) => {
    const wide = rule('*', `${ALL} sudo`);
    expect(await (await user(wide + rule(denied, 'deny'))).send(request, body)).toBe('denied');
    expect(await (await user(wide)).send(request, body)).toBe('authorized');
  });

  it('keeps an entity from being deleted in a batch, or renamed to the denied name', async () => {
    const { send } = await user(rule('identity/*', ALL) + rule('identity/entity/name/b*', 'deny'));
    const { id } = (await server.write('identity/entity', { name: 'clerk' })).data;
    expect(await send('POST identity/entity/batch-delete', { entity_ids: [id, entityId] })).toBe('denied');
    expect(await send(`POST identity/entity/id/${id}`, { name: 'bigwig' })).toBe('denied');
    expect(await send('POST identity/entity/batch-delete', { entity_ids: [id] })).toBe('authorized');
  });

  it("holds for the members that a group's write adds or removes, and for no others", async () => {
    const { id, send } = await user(rule('identity/*', ALL) + rule('identity/entity/name/boss', 'deny'));
    const board = (await server.write('identity/group/name/board', { member_entity_ids: [entityId] })).data.id;
    expect(await send(`POST identity/group/id/${board}`, { member_entity_ids: [entityId, id] })).toBe('authorized');
    expect(await send(`POST identity/group/id/${board}`, { member_entity_ids: [id] })).toBe('denied');
    expect(await send('POST identity/group/name/board', { member_entity_ids: [] })).toBe('denied');
    expect(await send('POST identity/group/name/board', { policies: 'a' })).toBe('authorized');
  });

  it('holds for what a SCIM client creates, adopts, renames, deletes or puts into a group', async () => {
    const denied = rule('identity/entity/name/vip*', 'deny') + rule('identity/group/name/vip*', 'deny');
    const { id, name, token, send } = await user(rule('identity/scim/v2/*', ALL) + denied);
    const { accessor } = (await server.must({ path: 'sys/auth/userpass' })).data;
    const client = { access_grant_principal: id, alias_mount_accessor: accessor, allow_user_adoption: true };
    await server.write('identity/scim/client/idp', client);
    const create = async (place: string, body: object) =>
      (
        JSON.parse((await server.call({ method: 'POST', path: `identity/scim/v2/${place}`, token, body })).text) as {
          id: string;
        }
      ).id;
    const plain = await create('Users', { userName: 'plain' });
    const vip = await create('Users', { userName: 'soon-vip' });
    const team = await create('Groups', { displayName: 'team' });
    const adoptable = (await server.write('identity/entity', { name: 'vip-2' })).data.id;
    await server.write('identity/entity-alias', { name: 'login', mount_accessor: accessor, canonical_id: adoptable });
    const patch = (path: string, value: unknown) => ({ Operations: [{ op: 'add', path, value }] });
    const users = 'identity/scim/v2/Users';
    const groups = 'identity/scim/v2/Groups';
    expect(await send(`POST ${users}`, { userName: 'vip-1' })).toBe('denied');
    expect(await send(`POST ${users}`, { userName: 'other', USERNAME: 'vip-1' })).toBe('denied');
    expect(await send(`POST ${users}`, { userName: 'login' })).toBe('denied');
    expect(await send(`PATCH ${users}/${plain}`, patch('userName', 'vip-1'))).toBe('denied');
    expect(await send(`PUT ${groups}/${team}`, { displayName: 'vips' })).toBe('denied');

    const policy = rule('identity/scim/v2/*', ALL) + rule('identity/entity/name/soon-vip', 'deny');
    await server.write(`sys/policies/acl/${name}`, { policy });
    expect(await send(`GET ${users}/${vip}`)).toBe('denied');
    expect(await send(`DELETE ${users}/${vip}`)).toBe('denied');
    expect(await send(`PATCH ${groups}/${team}`, patch('members', [{ value: vip }]))).toBe('denied');
    expect(await send(`POST ${groups}`, { displayName: 'new', members: [{ value: vip }] })).toBe('denied');
    expect(await send(`PATCH ${groups}/${team}`, patch('members', [{ value: plain }]))).toBe('authorized');
    expect(await send(`PATCH ${groups}/${team}`, { Operations: [{ op: 'nonsense' }] })).toBe('authorized');
    expect(await send(`DELETE ${users}/${plain}`)).toBe('authorized');
  });

  it('lets a backup be restored under another name than the denied one', async () => {
    const { token } = await user(rule('transit/*', ALL) + rule('transit/restore/saved', 'deny'));
    await server.write('transit/restore', { name: 'other', backup }, token);
    expect((await server.must({ path: 'transit/keys/other' })).data.name).toBe('other');
  });

  it("holds against a descendant namespace's grant", async () => {
    const ann = await user(rule('pay/kv/data/*', 'deny'));
    await server.write('pay/sys/policies/acl/keys', { policy: rule('kv/subkeys/a', 'read') });
    await server.write('pay/identity/group', { policies: ['keys'], member_entity_ids: [ann.id] });
    expect(await ann.send('GET pay/kv/subkeys/a')).toBe('denied');
  });
});

describe.each([
  { kind: 'entity', properties: {}, routes: ['entity-alias', 'alias'] },
  { kind: 'group', properties: { type: 'external' }, routes: ['group-alias'] },
])('the aliases of a denied $kind', ({ kind, properties, routes }) => {
  const wide = rule('identity/*', ALL);
  const ownRules = routes.map((route) => rule(`identity/${route}`, ALL) + rule(`identity/${route}/*`, ALL)).join('');
  let owners = 0;

  /** Creates an entity or group that has an alias, and two that have none. */
  async function setUp() {
    const name = `owner-${String(owners++)}`;
    const create = async (suffix: string) =>
      (await server.write(`identity/${kind}`, { name: `${name}-${suffix}`, ...properties })).data.id;
    const { accessor } = (await server.must({ path: 'sys/auth/userpass' })).data;
    const [ownerId, emptyId, otherId] = [await create('denied'), await create('denied-empty'), await create('other')];
    const alias = { name, mount_accessor: accessor };
    const { id } = (await server.write(`identity/${kind}-alias`, { ...alias, canonical_id: ownerId })).data;
    const writes = routes.flatMap((route): [string, object?][] => [
      [`POST identity/${route}`, { ...alias, name: `${name}-new`, canonical_id: emptyId }],
      [`POST identity/${route}`, { ...alias, id, canonical_id: otherId }],
      [`POST identity/${route}/id/${id}`, { ...alias, name: `${name}-renamed` }],
      [`DELETE identity/${route}/id/${id}`],
    ]);
    if (kind === 'entity')
      writes.push(
        ['POST identity/entity-alias', { ...alias, name: `${name}-new`, entity_id: emptyId }],
        ['POST identity/entity-alias', { ...alias, name: name.toUpperCase(), canonical_id: otherId }],
        ['POST identity/entity-alias', { mount_accessor: accessor, external_id: name, canonical_id: otherId }],
        [`DELETE identity/persona/id/${id}`],
        ['POST identity/entity/merge', { to_entity_id: otherId, from_entity_ids: [ownerId] }],
      );
    return { id, alias, otherId, writes, denial: rule(`identity/${kind}/name/${name}-denied*`, 'deny') };
  }

  it.each([
    ['a wildcard', wide],
    ['rules of their own', ownRules + rule('identity/persona/*', ALL) + rule('identity/entity/merge', ALL)],
  ])('cannot be added, moved, renamed or deleted by %s', async (_, grant) => {
    const { id, alias, otherId, writes, denial } = await setUp();
    const { send, ask } = await user(grant + denial);
    for (const [request, body] of writes)
      expect([request, body, await send(request, body)]).toEqual([request, body, 'denied']);
    const path = `identity/${kind}-alias/id/${id}`;
    expect(await send(`GET ${path}`)).toBe('authorized');
    const { capabilities } = await ask('sys/capabilities-self', { path });
    expect(capabilities).toContain('read');
    expect(capabilities).not.toContain('delete');
    await ask(`identity/${kind}-alias`, { ...alias, name: `${alias.name}-other`, canonical_id: otherId });
  });

  it.each([
    ['alone', ''],
    ['beside a wildcard', wide],
  ])('can be written by rules of their own, %s, if the owner is only read-only', async (_, more) => {
    const { writes } = await setUp();
    const { send } = await user(more + ownRules + rule(`identity/${kind}/*`, 'read list'));
    for (const [request, body] of writes.filter(([line]) => line.includes('alias')))
      expect([request, await send(request, body)]).toEqual([request, 'authorized']);
  });
});

describe('which rule wins', () => {
  const denied = rule('sys/policies/acl/admin', 'deny');
  it.each([
    ['an exact rule for the second path', rule('sys/*', ALL) + denied + rule('sys/policy/admin', ALL), 'authorized'],
    ['no wildcard for the second path', rule('sys/policy/*', ALL) + denied, 'denied'],
    ['a grant within a wide deny', rule('sys/*', 'deny') + rule('sys/policy/*', ALL), 'authorized'],
    ['a grant that is as specific', rule('sys/policies/*', 'deny') + rule('sys/policy/*', ALL), 'authorized'],
    ['a narrower deny', rule('sys/policies/acl/adm*', 'deny') + rule('sys/policy/a*', ALL), 'denied'],
    ['a narrower grant', rule('sys/policies/acl/a*', 'deny') + rule('sys/policy/adm*', ALL), 'authorized'],
    ['an exception with fewer capabilities', rule('sys/*', ALL) + rule('sys/policies/acl/admin', 'read'), 'denied'],
    ['an exception from sudo', rule('sys/*', `${ALL} sudo`) + rule('sys/policies/acl/admin', 'read'), 'denied'],
    ['no separate grant', rule('sys/policy/*', ALL) + rule('sys/policies/acl/admin', 'read'), 'authorized'],
    ['an approval', rule('sys/*', ALL) + rule('sys/policies/acl/*', ALL, approval()), 'approval'],
    [
      'CIDR blocks',
      rule('sys/*', ALL) + rule('sys/policies/*', ALL, 'allowed_client_cidrs = ["10.0.0.0/8"]'),
      'denied',
    ],
    ['wrapping', rule('sys/*', ALL) + rule('sys/policies/*', ALL, 'min_wrapping_ttl = "1m"'), 'denied'],
    ['parameters', rule('sys/*', ALL) + rule('sys/policies/*', ALL, 'denied_parameters = { policy = [] }'), 'denied'],
  ])('%s', async (_, policy, expected) => {
    expect(await (await user(policy)).send('POST sys/policy/admin', POLICY)).toBe(expected);
  });

  it.each([
    [`${ALL} sudo`, 204],
    [ALL, 403],
  ])("another policy's read-only rule beside a wildcard with %s gives %i", async (capabilities, status) => {
    await server.write('sys/policies/acl/wide', { policy: rule('*', capabilities) });
    await server.write('sys/policies/acl/auditor', { policy: rule('sys/policy/*', 'read list') });
    const token = (await server.write('auth/token/create', { policies: ['wide', 'auditor'] })).auth.client_token;
    const response = await server.call({ method: 'POST', path: 'sys/policies/acl/new', body: POLICY, token });
    expect(response.status).toBe(status);
  });

  it.each<[string, string, object?]>([
    [rule('v2/*', 'deny') + rule('v2/metadata/team/*', ALL), 'DELETE v2/metadata/team/a'],
    [rule('v2/data/*', 'deny') + rule('v2/subkeys/*', 'read'), 'GET v2/subkeys/a'],
    [rule('v2/*', ALL) + rule('v2/data/*', 'deny'), 'GET v2/metadata/a'],
    [rule('v2/*', ALL) + rule('v2/metadata/*', 'list'), 'POST v2/destroy/a', { versions: [1] }],
    [rule('v2/data/team/*', 'create update') + rule('v2/delete/*', 'update'), 'POST v2/delete/team/a', {}],
    [rule('v2/*', ALL) + rule('v2/data/*', ALL, 'required_parameters = ["data"]'), 'POST v2/undelete/a', {}],
    [rule('pki/*', ALL) + rule('pki/issuer/*', 'deny'), 'POST pki/issue/web', {}],
    [rule('auth/approle/role/app', 'deny') + rule('auth/*', ALL), 'POST auth/approle/role/app/secret-id', {}],
    [rule('identity/*', 'deny') + rule('identity/group/name/admins', 'read'), 'GET identity/group/name/admins'],
  ])('leaves an ordinary policy its meaning: %s %s', async (policy, request, body = undefined) => {
    expect(await (await user(policy)).send(request, body)).toBe('authorized');
  });

  it("does not let the default policy narrow an administrator's rights to their own entity", async () => {
    const { send, id } = await user(rule('identity/*', ALL));
    expect(await send('POST identity/entity', { id, metadata: { a: 'b' } })).toBe('authorized');
  });

  it('checks an algorithm in the URL as the parameter', async () => {
    const only = 'allowed_parameters = { algorithm = ["sha2-512"], input = [] }';
    const { send } = await user(rule('transit/hmac/*', 'update', only));
    expect(await send('POST transit/hmac/app/sha2-224', { input: '' })).toBe('denied');
    expect(await send('POST transit/hmac/app/sha2-512', { input: '' })).toBe('authorized');
  });
});

describe('approval and MFA for writing a secret', () => {
  const REMOVALS: readonly [string, object?][] = [
    ['PATCH v2/data/prod/db', { data: {} }],
    ['DELETE v2/data/prod/db'],
    ['POST v2/delete/prod/db', { versions: [1] }],
    ['POST v2/undelete/prod/db', { versions: [1] }],
    ['POST v2/destroy/prod/db', { versions: [1] }],
    ['POST v2/metadata/prod/db', { max_versions: 1 }],
    ['DELETE v2/metadata/prod/db'],
  ];
  const sections = ['metadata', 'delete', 'undelete', 'destroy'].map((one) => rule(`v2/${one}/prod/*`, ALL)).join('');

  it.each([
    [rule('v2/*', ALL) + rule('v2/data/prod/*', ALL, FOR_WRITES), 'approval'],
    [sections + rule('v2/data/prod/*', ALL, FOR_WRITES), 'approval'],
    [rule('v2/*', ALL, FOR_WRITES), 'approval'],
    [sections + rule('v2/data/prod/*', ALL, 'mfa_methods = ["phone"]'), 'denied'],
    [rule('v2/*', ALL) + rule('v2/data/prod/*', ALL, approval('controlled_capabilities = ["read"]')), 'authorized'],
    [rule('v2/*', ALL, FOR_WRITES) + rule('v2/data/prod/*', ALL) + sections, 'authorized'],
  ])('cover deleting and destroying it: %s', async (policy, expected) => {
    const { send } = await user(policy);
    for (const [request, body] of REMOVALS) expect([request, await send(request, body)]).toEqual([request, expected]);
  });

  it('cover deleting in version 1', async () => {
    expect(await (await user(rule('v1/*', ALL, FOR_WRITES))).send('DELETE v1/a')).toBe('approval');
  });

  it('yield to an exact rule for the second path', async () => {
    const { send } = await user(rule('v2/data/prod/db', ALL, FOR_WRITES) + rule('v2/metadata/prod/db', 'delete'));
    expect(await send('DELETE v2/metadata/prod/db')).toBe('authorized');
  });

  it('let the deletion run once it is approved', async () => {
    await server.write('v2/data/prod/held', { data: { a: 'b' } });
    const { token } = await user(rule('v2/*', ALL) + rule('v2/data/prod/*', ALL, FOR_WRITES));
    const approver = await user(rule('sys/control-group/authorize', 'update'));
    await server.write('identity/group/name/managers', { member_entity_ids: [approver.id] });
    const held = (await server.must({ method: 'DELETE', path: 'v2/metadata/prod/held', token })).wrap_info;
    expect((await server.call({ path: 'v2/data/prod/held' })).status).toBe(200);
    await approver.ask('sys/control-group/authorize', { accessor: held.accessor });
    await server.must({ method: 'POST', path: 'sys/wrapping/unwrap', token: held.token });
    expect((await server.call({ path: 'v2/data/prod/held' })).status).toBe(404);
  });
});

describe('the items of a batch', () => {
  const [OWN, OTHER] = ['b3du', 'b3RoZXI='];
  it.each([
    [`allowed_parameters = { context = ["${OWN}"], "*" = [] }`, [OWN, OWN], 'authorized'],
    [`allowed_parameters = { context = ["${OWN}"], "*" = [] }`, [OWN, OTHER], 'denied'],
    [`allowed_parameters = { context = ["${OWN}"], plaintext = [], batch_input = [] }`, [OWN], 'authorized'],
    ['allowed_parameters = { plaintext = [], batch_input = [] }', [OWN], 'denied'],
    ['allowed_parameters = { batch_input = [] }', [OWN], 'authorized'],
    [`denied_parameters = { context = ["${OTHER}"] }`, [OWN, OTHER], 'denied'],
    [`denied_parameters = { context = ["${OTHER}"] }`, ['b3Ro\nZXJ='], 'denied'],
    ['required_parameters = ["context"]', [OWN], 'authorized'],
    ['required_parameters = ["context"]', [OWN, null], 'denied'],
  ])('are each checked by %s: %j', async (constraint, contexts, expected) => {
    const { send } = await user(rule('transit/encrypt/app', 'update', constraint));
    const items = contexts.map((context) => ({ plaintext: 'YQ==', context, reference: 'a' }));
    expect(await send('POST transit/encrypt/app', { batch_input: items })).toBe(expected);
  });
});

interface Row {
  readonly type: string;
  readonly path: string;
  readonly capabilities: readonly string[];
}

describe('reports', () => {
  const rowsOf = async (id: string, path = '') =>
    (await server.must({ path: `sys/access/of?name=${id}&path=${path}` })).data.rows as unknown as readonly Row[];
  const reviewOf = async (id: string, path = '') =>
    (await rowsOf(id, path)).filter((row) => row.type === 'token' && (path === '' || row.path === path));

  it('name the deny that restricts the grant of a descendant namespace', async () => {
    const { name, id, ask } = await user(rule('pay/*', 'deny') + rule('pay/kv/*', 'list'));
    await server.write('pay/sys/policies/acl/reader', { policy: rule('kv/*', 'read') });
    await server.write('pay/identity/group', { policies: ['reader'], member_entity_ids: [id] });
    expect(await ask('sys/internal/explain', { path: 'pay/kv/data/a' })).toMatchObject({
      message: `the rule for "pay/*" denies (policy "${name}", line 1)`,
      rules: [
        { line: 1, decides: true },
        { line: 2, decides: false },
      ],
    });
  });

  it.each([
    [rule('v2/*', 'deny') + rule('v2/detailed-metadata/*', 'list'), 'v2/detailed-metadata/a', 'list'],
    [rule('sys/policies/acl/admin', 'deny') + rule('sys/policy/*', 'read'), 'sys/policy/admin', 'read'],
    [rule('identity/group/name/admins', 'deny') + rule('identity/*', 'read'), `identity/group/id/${groupId}`, 'read'],
  ])('agree with the decision, and name its rule: %s', async (policy, path, operation) => {
    const { name, id, ask, send } = await user(policy);
    expect(await send(`GET ${path}${operation === 'list' ? '?list=true' : ''}`)).toBe('denied');
    expect(await ask('sys/internal/explain', { path, operation })).toMatchObject({
      allowed: false,
      reason: 'deny',
      message: expect.stringContaining(`(policy "${name}", line 1)`),
    });
    expect(await ask('sys/capabilities-self', { path })).toMatchObject({ capabilities: ['deny'] });
    expect(await reviewOf(id, path)).toMatchObject([{ capabilities: ['deny'], grants: [{ policy: name, line: 1 }] }]);
  });

  it.each([
    ['read', '', false],
    ['read update', approval('controlled_capabilities = ["update"]'), false],
    ['read update', '', true],
    ['read update', 'allowed_parameters = { policy = [] }', true],
  ])('know that a preview needs update on the policy: %s %s', async (capabilities, more, allowed) => {
    const path = 'sys/policies/trial/acl/app';
    const parameters = { ...POLICY, paths: ['v1/a'] };
    const { ask, send } = await user(rule(path, 'update') + rule('sys/policies/acl/app', capabilities, more));
    expect(await send(`POST ${path}`, parameters)).toBe(allowed ? 'authorized' : 'denied');
    expect(await ask('sys/internal/explain', { path, operation: 'update', parameters })).toMatchObject({ allowed });
  });

  it.each([
    ['auth/token/revoke-batch', 'auth/token/revoke-accessor'],
    ['sys/control-group/run', 'sys/wrapping/unwrap'],
    ['sys/control-group/reject', 'sys/control-group/authorize'],
  ])('are not certain of %s, and say why', async (path, related) => {
    const denied = ['auth/token/revoke', 'auth/token/revoke-accessor', 'sys/wrapping/unwrap'];
    const policy = rule('auth/token/*', 'update sudo') + denied.map((one) => rule(one, 'deny')).join('');
    const { ask, send } = await user(policy);
    expect(await send(`POST ${path}`, {})).toBe('denied');
    expect(await ask('sys/internal/explain', { path, operation: 'update' })).toMatchObject({
      uncertain: true,
      message: expect.stringContaining(related),
    });
  });

  it('are certain of a denial, and of what a root token may revoke', async () => {
    const asked = { path: 'auth/token/revoke-batch', operation: 'update' };
    const { ask } = await user(rule('v1/a', 'read'));
    expect(await ask('sys/internal/explain', asked)).not.toHaveProperty('uncertain');
    expect((await server.write('sys/internal/explain', asked)).data).not.toHaveProperty('uncertain');
  });

  it('keep the approval for writing a secret in a proposal to destroy it', async () => {
    const { ask } = await user(rule('v2/data/prod/*', 'create read', approval('controlled_capabilities = ["create"]')));
    const proposalFor = async (path: string) =>
      (await ask('sys/internal/explain', { path, operation: 'update' })).grant;
    expect(await proposalFor('v2/destroy/prod/a')).toContain('control_group');
    expect(await proposalFor('v2/destroy/dev/a')).not.toContain('control_group');
  });

  it('show in a preview what a rule takes away on a second path', async () => {
    const policy = rule('identity/*', 'read') + rule('sys/*', 'read');
    const { name } = await user(policy);
    const denied = rule('identity/group/name/admins', 'deny') + rule('sys/policies/acl/admin', 'deny');
    const paths = [`identity/group/id/${groupId}`, 'sys/policy/admin'];
    const { data } = await server.write(`sys/policies/trial/acl/${name}`, { policy: policy + denied, paths });
    expect(data.changes).toEqual(
      expect.arrayContaining(paths.map((path) => expect.objectContaining({ path, lost: ['read'] }))),
    );
  });

  it('show that CIDR blocks for updating a secret hold for deleting it', async () => {
    const office = rule('v2/data/*', 'update', 'allowed_client_cidrs = ["10.0.0.0/8"]');
    const { id } = await user(office + rule('v2/metadata/*', 'delete'));
    expect(await reviewOf(id, 'v2/metadata/a')).toMatchObject([
      { conditions: expect.arrayContaining([expect.objectContaining({ type: 'cidr', capabilities: ['delete'] })]) },
    ]);
  });

  it('say that the row for a whole mount cannot show the conditions of deletions', async () => {
    const { id } = await user(rule('v2/*', ALL, FOR_WRITES));
    const { text } = await server.call({ path: `sys/access/of?name=${id}` });
    expect(text).toContain('for a whole mount, ask for the exact path');
  });

  it('name the way out', async () => {
    const { ask } = await user(rule('sys/policies/acl/admin', 'deny') + rule('sys/*', 'read'));
    const { advice } = await ask('sys/internal/explain', { path: 'sys/policy/admin' });
    expect(advice).toContain('a rule for exactly "sys/policy/admin"');
  });

  it('name the rule that asks for approval on another path', async () => {
    const { id } = await user(rule('v2/*', 'update') + rule('v2/data/prod/*', ALL, FOR_WRITES));
    expect(await reviewOf(id, 'v2/destroy/prod/db')).toMatchObject([
      {
        conditions: expect.arrayContaining([expect.objectContaining({ type: 'approval' })]),
        grants: [{ line: 1 }, { line: 2 }],
      },
    ]);
  });

  it('list the second paths that a rule restricts, beside the patterns of the policies', async () => {
    const { id } = await user(
      rule('v2/*', 'update') +
        rule('v2/data/prod/*', 'deny') +
        rule('v2/data/prod/tmp/*', 'update delete') +
        rule('identity/*', 'read') +
        rule('identity/group/name/admins', 'deny'),
    );
    const rows = Object.fromEntries((await reviewOf(id)).map(({ path, capabilities }) => [path, capabilities]));
    expect(rows).toMatchObject({
      'v2/destroy/prod/*': ['deny'],
      'v2/destroy/prod/tmp/*': ['update'],
      [`identity/group/id/${groupId}`]: ['deny'],
    });
    const plain = await user(rule('v2/data/prod/*', ALL));
    expect((await reviewOf(plain.id)).filter(({ path }) => path.startsWith('v2/'))).toHaveLength(1);
  });

  it("name the rule of a token's creator", async () => {
    await server.write('sys/policies/acl/all-v1', { policy: rule('v1/*', 'read') });
    await server.write('sys/policies/acl/creator', {
      policy: rule('auth/token/create', 'update') + rule('v1/a', 'deny'),
    });
    const parent = (await server.write('auth/token/create', { policies: ['all-v1', 'creator'] })).auth.client_token;
    const child = { policies: ['all-v1'], display_name: 'child' };
    const token = (await server.write('auth/token/create', child, parent)).auth.client_token;
    const { data } = await server.write('sys/internal/explain', { path: 'v1/a' }, token);
    expect(data).toMatchObject({
      allowed: false,
      rules: [{ policy: 'creator', line: 2, decides: true }, { decides: false }],
    });
    expect(await reviewOf('token/token-child', 'v1/a')).toMatchObject([
      { capabilities: ['deny'], grants: [{ source: 'creator', policy: 'creator', line: 2 }] },
    ]);
  });
});

it('reports the capabilities of a path that begins with a namespace under its other paths', async () => {
  const policy = rule('pay/kv/*', 'read') + rule('pay/kv/data/hidden', 'deny');
  await server.write('sys/policies/acl/across', { policy });
  const { auth } = await server.write('auth/token/create', { policies: ['across'] });
  const paths = ['pay/kv/subkeys/hidden', 'pay/kv/subkeys/open'];
  const { data } = await server.write('sys/capabilities', { token: auth.client_token, paths });
  expect(paths.map((path) => data[path])).toEqual([['deny'], ['read']]);
});

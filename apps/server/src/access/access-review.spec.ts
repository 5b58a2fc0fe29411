import { generateKeyPairSync, sign } from 'node:crypto';
import type { OfReport, Row, WhoReport } from '@coffer/feature-access-review';
import { askedNode } from '../asked-node.fixture.ts';

type Data = Record<string, unknown>;

const DATA = 'kv/data/shop/prod';
const KEYS = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const PEM = KEYS.publicKey.export({ type: 'spki', format: 'pem' });
const REVIEW = 'path "sys/access/*" { capabilities = ["read", "sudo"] }\n';

const rule = (path: string, capabilities: string, more = ''): string =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(' '))} ${more} }\n`;

function jwt(claims: Data): string {
  const parts = [{ alg: 'ES256' }, { iss: 'https://idp.test', aud: 'coffer', exp: Date.now() / 1000 + 60, ...claims }];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  const signature = sign('sha256', Buffer.from(text), { key: KEYS.privateKey, dsaEncoding: 'ieee-p1363' });
  return `${text}.${signature.toString('base64url')}`;
}

let node: Awaited<ReturnType<typeof askedNode>>;
/** Each test has a namespace of its own. */
let ns = '';
let count = 0;

const write = (path: string, data: Data = {}): Promise<Data> => node.done(ns + path, data);
const policy = (name: string, text: string): Promise<Data> => write(`sys/policies/acl/${name}`, { policy: text });
const role = (name: string, policies: string, more: Data = {}): Promise<Data> =>
  write(`auth/approle/role/${name}`, { token_policies: policies, role_id: `id-of-${name}`, ...more });
const accessorOf = async (mount: string): Promise<string> =>
  String((await node.done(`${ns}sys/auth/${mount}`, {}, 'read')).accessor);
const reads = async (token: unknown): Promise<boolean> =>
  (await node.ask('read', ns + DATA, {}, String(token))).status === 200;
const names = (rows: readonly Row[]): string[] => rows.map(({ name }) => name);

async function login(name: string): Promise<Data> {
  const { secret_id } = await write(`auth/approle/role/${name}/secret-id`);
  return write('auth/approle/login', { role_id: `id-of-${name}`, secret_id });
}

async function report(route: string, fields: Data, token?: unknown): Promise<WhoReport & OfReport> {
  const { errors, data } = await node.ask('read', `${ns}sys/access/${route}`, fields, token as string | undefined);
  expect(errors).toBe('');
  const all = data as unknown as WhoReport & OfReport;
  return route === 'of' ? all : { ...all, rows: all.rows.filter((row) => !row.token_policies.includes('root')) };
}

const who = (path = DATA, token?: unknown): Promise<WhoReport> => report('who', { path }, token);

beforeAll(async () => {
  node = await askedNode();
});
afterAll(() => node.close());
beforeEach(async () => {
  ns = `n${String(count++)}/`;
  await node.done(`sys/namespaces/${ns.slice(0, -1)}`);
  await write('sys/mounts/kv', { type: 'kv-v2' });
  await write('sys/auth/approle', { type: 'approle' });
  await write(DATA, { data: { key: 'value' } });
  await policy('reader', `\n${rule('kv/data/shop/*', 'read')}`);
  await policy('barred', rule(DATA, 'deny'));
});

describe('sys/access/who', () => {
  it('combines the policies of a login, its entity and its groups', async () => {
    await role('idle', 'reader');
    await role('denied', 'reader');
    await role('member', '');
    await role('disabled', 'reader');
    const logins = [await login('denied'), await login('member'), await login('disabled')];
    const [denied, member, disabled] = logins.map(({ entity_id }) => String(entity_id));
    await write('identity/entity', { id: denied, policies: 'barred' });
    await write('identity/entity', { id: disabled, disabled: true });
    const { id } = await write('identity/group', { name: 'team', member_entity_ids: member });
    await write('identity/group', { name: 'all', policies: 'reader', member_group_ids: id });
    expect(await Promise.all(logins.map((one) => reads(one.client_token)))).toEqual([false, true, false]);
    const { rows } = await who();
    expect(names(rows)).toEqual(['approle/idle', 'approle/member', 'group/all', 'group/team']);
    expect(rows.map((row) => row.last_used !== undefined)).toEqual([false, true, false, false]);
    expect(rows[1]).toMatchObject({ tokens: 1, grants: [{ group: 'all', via: ['team'], policy: 'reader', line: 2 }] });
  });

  it('finds tokens that outlive their role, and groups those without an entity', async () => {
    await role('old', 'reader');
    await login('old');
    await role('old', 'barred');
    for (const ttl of [60, 120]) await write('auth/token/create', { policies: 'reader', display_name: 'job', ttl });
    expect((await who()).rows).toMatchObject([{ login: 'old (AppRole)' }, { name: 'token/token-job', tokens: 2 }]);
  });

  it.each(['capability', 'format'])('rejects an unknown %s rather than report nobody', async (name) => {
    expect((await node.ask('read', 'sys/access/who', { path: DATA, [name]: 'x' })).errors).toContain(`${name}: `);
  });

  it('resolves a secret and a folder to their API paths', async () => {
    await policy('cleaner', rule('kv/destroy/*', 'read update') + rule('kv/metadata/shop/*', 'list'));
    await role('cleaner', 'cleaner');
    const rows = [{ path: 'kv/destroy/shop/prod', capabilities: ['update'] }];
    expect(await who('kv/shop/prod')).toMatchObject({
      path: DATA,
      rows: expect.arrayContaining([expect.objectContaining(rows[0])]),
    });
    expect((await who('kv/shop/')).rows.map(({ path }) => path)).toEqual(['kv/destroy/shop/*', 'kv/metadata/shop/']);
    expect((await report('who', { path: 'kv/shop/prod', capability: 'read' })).rows).toEqual([]);
    expect((await who('nowhere/x')).unknown.join()).toContain('Nothing is mounted');
    expect((await node.ask('read', 'sys/access/who', { path: 'kv/../x' })).errors).toContain('path: expected');
  });

  it.each([
    ['kv', 'kv/data'],
    ['old', 'old'],
  ])("covers the folder that has a secret's name in %s", async (mount, values) => {
    await write('sys/mounts/old', { type: 'kv' });
    const rules = { dba: `${values}/pay/prod/*`, app: `${values}/pay/prod/db`, other: `${values}/pay/prod-eu/*` };
    for (const [name, path] of Object.entries(rules)) {
      await policy(name, rule(path, 'read'));
      await role(name, name);
    }
    const { rows, folder } = await who(`${mount}/pay/prod`);
    expect([folder, ...new Set(names(rows))]).toEqual([`${values}/pay/prod/`, 'approle/app', 'approle/dba']);
    const ofDba = await report('of', { name: 'approle/dba', path: `${mount}/pay/prod`, capability: 'read' });
    expect(ofDba.rows).toContainEqual(expect.objectContaining({ path: rules.dba, capabilities: ['read'] }));
    expect(await who('kv/data/pay/prod')).toMatchObject({ rows: [], paths: ['kv/data/pay/prod'] });
  });

  it('covers the narrower rules within a folder', async () => {
    const paths = ['kv/data/team/db', 'kv/+/+/deep/*', 'kv/data/team-eu/db'];
    await policy('narrow', paths.map((path) => rule(path, 'patch')).join(''));
    await role('narrow', 'narrow');
    const { rows } = await who('kv/team/');
    expect(rows.flatMap(({ name, path }) => (name.endsWith('/narrow') ? path : [])).sort()).toEqual([
      'kv/data/team/db',
      'kv/data/team/deep/*',
      'kv/metadata/team/deep/*',
    ]);
  });

  it('fills templates before the first login', async () => {
    await write('sys/auth/userpass', { type: 'userpass' });
    await policy('own', rule(`kv/data/{{identity.entity.aliases.${await accessorOf('userpass')}.name}}/*`, 'read'));
    for (const name of ['shop', 'ann']) await write(`auth/userpass/users/${name}`, { password: 'p', policies: 'own' });
    expect(names((await who()).rows)).toEqual(['userpass/shop']);
  });

  it('gives conditions by capability, and omits who can never meet them', async () => {
    const factor = 'controlled_capabilities = ["update"]\nidentity { group_names = ["leads"]\napprovals = 1 }';
    const more = `\nallowed_client_cidrs = ["10.0.0.0/8"]\ncontrol_group = { factor "f" { ${factor} } }`;
    await policy('guarded', rule(DATA, 'read update', more));
    await role('a', 'guarded');
    await role('batch', 'guarded', { token_type: 'batch', token_bound_cidrs: '10.1.0.0/16' });
    await role('elsewhere', 'guarded', { token_bound_cidrs: '192.168.0.0/16' });
    const conditions = [
      { type: 'cidr', capabilities: ['read', 'update'] },
      { type: 'approval', capabilities: ['update'] },
    ];
    expect((await who()).rows).toMatchObject([{ conditions, grants: [{ line: 1 }] }, { capabilities: ['read'] }]);
  });

  it('covers the policies that a token role lets its users choose', async () => {
    await write('auth/token/roles/glob', { allowed_policies_glob: 'rea*' });
    await write('auth/token/roles/none', { disallowed_policies: 'reader' });
    await write('auth/token/roles/subset', { allowed_policies: 'reader,barred' });
    expect(names((await who()).rows)).toEqual(['token/roles/glob', 'token/roles/subset']);
  });

  it("combines an entity with the provider's role that it used", async () => {
    await write('sys/auth/jwt', { type: 'jwt' });
    await write('auth/jwt/config', { jwt_validation_pubkeys: [PEM] });
    for (const name of ['barred', 'reader'])
      await write(`auth/jwt/role/${name}`, {
        role_type: 'jwt',
        user_claim: 'sub',
        bound_audiences: 'coffer',
        policies: name,
      });
    await write('auth/jwt/login', { role: 'reader', jwt: jwt({ sub: 'ann' }) });
    await write('auth/jwt/login', { role: 'barred', jwt: jwt({ sub: 'bob' }) });
    expect((await who()).rows).toMatchObject([
      { name: 'jwt/ann', login: 'jwt/reader', tokens: 1 },
      { name: 'jwt/reader', tokens: 1 },
    ]);
  });

  it('limits an agent to its ceiling', async () => {
    const profile = 'sys/config/oauth-resource-server/idp';
    const keys = { use_jwks: false, public_keys: [{ key_id: 'k', pem: PEM }], audiences: 'coffer' };
    await write(profile, { issuer_id: 'https://idp.test', ...keys, optional_authorization_details: true });
    const { config_id } = await node.done(ns + profile, {}, 'read');
    const home = await node.done(`sys/namespaces/${ns}`, {}, 'read');
    const mount_accessor = `oauth-resource-server_${String(home.id)}_${String(config_id)}`;
    for (const name of ['ann', 'barred', 'reader']) {
      const { id } = await write('identity/entity', { name, policies: name === 'ann' ? 'reader' : '' });
      await write('identity/entity-alias', { name, canonical_id: id, mount_accessor });
      if (name !== 'ann')
        await write('identity/agent-registry/register', { display_name: name, entity_id: id, ceiling_policies: name });
    }
    expect(await reads(jwt({ sub: 'ann', act: { sub: 'reader' } }))).toBe(true);
    expect(await reads(jwt({ sub: 'ann', act: { sub: 'barred' } }))).toBe(false);
    const agents = (await who()).rows.filter(({ type }) => type === 'agent');
    expect(agents).toMatchObject([{ name: 'agent/reader', login: 'for entity/ann' }]);
    const { rows } = await report('of', { name: 'agent/reader' });
    expect(rows.find((row) => row.path === 'kv/data/shop/*' && row.login === 'for entity/ann')?.capabilities).toEqual([
      'read',
    ]);
  });

  it("shows an ancestor's clients only to the ancestor, also under a lock", async () => {
    await node.done('sys/policies/acl/above', { policy: rule(`${ns}*`, 'read update') });
    await node.done('auth/token/create', { policies: 'above', display_name: 'above' });
    await policy('admin', rule('*', 'read sudo'));
    const tenant = await who(DATA, (await write('auth/token/create', { policies: 'admin' })).client_token);
    expect(JSON.stringify(tenant)).not.toContain('above');
    expect(tenant.unknown.join()).toContain('ancestor namespaces');
    await write('sys/namespaces/api-lock/lock');
    const row = (await who()).rows.find(({ name }) => name === 'token/token-above');
    expect(row?.conditions.map(({ type }) => type)).toContain('locked');
  });

  it('lists who could grant themselves access, and no harmless writer', async () => {
    await role('ci', 'reader');
    await write('identity/group', { name: 'readers', policies: 'reader' });
    await write('identity/group', { name: 'chess' });
    const members = '\nallowed_parameters = { member_entity_ids = [] }';
    const writers = {
      'no-group': rule('identity/group/name/chess', 'update', members),
      'no-policy': rule('sys/policies/acl/barred', 'read delete'),
      'no-secret-id': rule('auth/approle/role/no-group/secret-id', 'update'),
      'no-sudo': rule('sys/auth/*', 'update') + rule('auth/token/create', 'update'),
      'yes-any-group': rule('identity/group/name/chess', 'update'),
      'yes-group': rule('identity/group/name/*', 'update', members),
      'yes-mount': rule('sys/auth/*', 'update sudo', '\nallowed_client_cidrs = ["10.0.0.0/8"]'),
      'yes-policy': rule('sys/policies/acl/yes-*', 'update'),
      'yes-secret-id': rule('auth/+/role/+/secret-id', 'update'),
      'yes-sudo': rule('auth/token/create', 'update sudo'),
    };
    for (const [name, text] of Object.entries(writers)) await Promise.all([policy(name, text), role(name, name)]);
    // Its child tokens keep its deny.
    await role('child', 'reader,barred,no-sudo');
    const expected = Object.keys(writers).filter((name) => name.startsWith('yes'));
    expect([...new Set(names((await who()).escalations))]).toEqual(expected.map((name) => `approle/${name}`));
  });

  it('lists who can take over a policy writer, or delete their own deny', async () => {
    const rules = {
      desk: rule('auth/approle/role/lead/secret-id', 'update'),
      entity: rule('identity/entity/id/*', 'update'),
      lead: rule('sys/policies/acl/app-*', 'create update'),
      undo: rule('sys/policies/acl/undo', 'delete') + rule(DATA, 'deny'),
    };
    for (const [name, text] of Object.entries(rules)) await Promise.all([policy(name, text), role(name, name)]);
    await login('entity');
    const { escalations, unknown } = await who();
    expect(names(escalations)).toEqual(['approle/desk', 'approle/lead', 'approle/undo']);
    expect(unknown.join()).toContain('Only common ways');
  });

  it("follows an LDAP user's stored groups, and names those that the directory may add", async () => {
    await write('sys/auth/ldap', { type: 'ldap' });
    await write('auth/ldap/config', { url: 'ldap://ldap.invalid', username_as_alias: true });
    const mount_accessor = await accessorOf('ldap');
    const { id } = await write('identity/group', { name: 'eng', type: 'external', policies: 'reader' });
    for (const name of ['old', 'eng']) await write('identity/group-alias', { name, mount_accessor, canonical_id: id });
    for (const name of ['ann', 'bob']) await write('identity/entity-alias', { name, mount_accessor });
    for (const name of ['bob', 'cy']) await write(`auth/ldap/users/${name}`, { groups: 'eng' });
    expect(names((await who()).rows)).toEqual(['group/eng', 'ldap/bob', 'ldap/cy']);
    await write('auth/ldap/groups/devs', { policies: 'reader' });
    expect((await report('of', { name: 'ldap/ann' })).unknown.join()).toContain('the access of ldap/groups/devs');
  });

  it("needs sudo, and obeys the caller's restrictions", async () => {
    await role('open', 'reader');
    await role('closed', 'reader');
    const weak = await node.tokenWith(rule('sys/access/*', 'read'));
    expect((await node.ask('read', 'sys/access/who', { path: DATA }, weak)).status).toBe(403);
    const above = await node.tokenWith(REVIEW);
    expect((await node.ask('read', 'sys/access/who', { path: ns + DATA }, above)).status).toBe(403);
    await policy(
      'auditor',
      REVIEW + rule('auth/approle/role/closed', 'deny') + rule('sys/policies/acl/reader', 'deny'),
    );
    const { client_token: token } = await write('auth/token/create', { policies: 'auditor' });
    const { rows, unknown, rows_omitted: areRowsOmitted } = await who(DATA, token);
    expect(rows).toMatchObject([{ name: 'approle/open', grants: [{ rule: '(hidden)' }] }]);
    expect(unknown.join()).toContain('Your policies hide');
    expect([areRowsOmitted, (await who()).rows_omitted]).toEqual([true, false]);
    expect(JSON.stringify(await report('of', { name: 'approle/open' }, token))).not.toContain('kv/data');
  });
});

describe('sys/access/of', () => {
  it('shows a full administrator, with the deny that cuts into the grant', async () => {
    await policy('admin', rule('*', 'create read update sudo'));
    await role('admin', 'admin,barred', { token_no_default_policy: true });
    const { rows, escalations } = await report('of', { name: 'approle/admin' });
    expect(rows).toMatchObject([
      { path: '*', capabilities: ['create', 'read', 'update', 'sudo'], grants: [{ source: 'login', policy: 'admin' }] },
      { path: DATA, capabilities: ['deny'], grants: [{ policy: 'barred' }] },
      ...['metadata', 'delete', 'undelete', 'destroy', 'subkeys'].map((other) => ({
        path: DATA.replace('data', other),
      })),
    ]);
    expect(escalations.map(({ how }) => how)).toContain('rewrite or delete one of its own policies');
    expect((await report('of', { name: 'admin', path: DATA })).rows).toMatchObject([{ capabilities: ['deny'] }]);
  });

  it('tells a tenant nothing about the ancestor who created a token', async () => {
    await node.done('sys/policies/acl/creator', {
      policy: rule(`${ns}auth/token/*`, 'update sudo') + rule('above/*', 'read'),
    });
    await node.done('auth/token/roles/as', { allowed_entity_aliases: '*' });
    const creator = await node.done('auth/token/create/as', { policies: 'creator', entity_alias: 'above' });
    for (const route of ['create', 'create-orphan'])
      await node.ask(
        'update',
        `${ns}auth/token/${route}`,
        { policies: 'reader', display_name: 'job' },
        String(creator.client_token),
      );
    await policy('auditor', REVIEW);
    const { client_token: token } = await write('auth/token/create', { policies: 'auditor' });
    expect((await who()).rows).toHaveLength(2);
    const text = JSON.stringify([await report('of', { name: 'token/token-job' }, token), await who(DATA, token)]);
    expect(text).not.toContain('above');
    expect(text).not.toContain(creator.entity_id);
  });

  it('shows a root token', async () => {
    ns = '';
    await write('auth/token/create', { display_name: 'second' });
    const { rows } = await report('of', { name: 'token/token-second' });
    expect(rows).toMatchObject([{ path: '*', grants: [{ policy: 'root' }] }]);
  });

  it('reveals no role ID through a template or the name of an entity', async () => {
    const alias = `{{identity.entity.aliases.${await accessorOf('approle')}.name}}`;
    await policy('own', rule(`kv/data/${alias}`, 'read') + rule(`identity/group/name/${alias}`, 'update'));
    await role('ci', 'own');
    expect(JSON.stringify(await report('of', { name: 'approle/ci' }))).not.toContain('id-of-ci');
    const { entity_id: id, accessor } = await login('ci');
    await write('identity/entity', { id, name: 'id-of-ci' });
    const text = JSON.stringify([await report('of', { name: id }), await who()]);
    expect(text).toContain('kv/data/~role-id~');
    expect(text).not.toContain('id-of-ci');
    expect(text).not.toContain(accessor);
    expect(names((await who('kv/data/id-of-ci')).rows)).toEqual(['approle/ci']);
  });
});

it('previews a policy change for roles without a token', async () => {
  await role('idle', 'reader');
  await role('busy', 'reader');
  await role('other', 'barred');
  await login('busy');
  const { idle, holders } = await write('sys/policies/trial/acl/reader', { policy: '' });
  expect(holders).toHaveLength(1);
  expect(idle).toEqual([{ name: 'approle/idle', changes: [{ path: 'kv/data/shop/*', gained: [], lost: ['read'] }] }]);
});

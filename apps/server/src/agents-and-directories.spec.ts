import { generateKeyPairSync, sign } from 'node:crypto';
import { until } from '@coffer/testing';
import { askedNode } from './asked-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

const { ask, done, close } = await askedNode();
afterAll(close);

const ALL = 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "scan"] }';
await done('sys/policies/acl/all', { policy: ALL });
const entity = async (name: string): Promise<unknown> => (await done('identity/entity', { name, policies: 'all' })).id;

describe('an agent that acts for a person', () => {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  const tokenFor = (rule: Data, more: Data = {}): string => {
    const details = [{ type: 'vault:path_access', path: '*', capabilities: ['read', 'update'], ...rule }];
    const claims = {
      iss: 'https://idp',
      sub: 'ann',
      act: { sub: 'bot' },
      iat: 1e9,
      exp: 4e9,
      authorization_details: details,
      ...more,
    };
    const signed = `${encoded({ alg: 'ES256', kid: 'k' })}.${encoded(claims)}`;
    const signature = sign('sha256', Buffer.from(signed), { key: privateKey, dsaEncoding: 'ieee-p1363' });
    return `${signed}.${signature.toString('base64url')}`;
  };
  const ids: Record<string, unknown> = {};
  beforeAll(async () => {
    const keys = [{ key_id: 'k', pem: publicKey.export({ type: 'spki', format: 'pem' }) }];
    await done('sys/config/oauth-resource-server/idp', {
      issuer_id: 'https://idp',
      use_jwks: false,
      public_keys: keys,
    });
    const { config_id: id } = await done('sys/config/oauth-resource-server/idp', {}, 'read');
    for (const name of ['ann', 'bot']) {
      ids[name] = await entity(name);
      const accessor = `oauth-resource-server_root_${String(id)}`;
      await done('identity/entity-alias', {
        name,
        external_id: name,
        canonical_id: ids[name],
        mount_accessor: accessor,
      });
    }
    await done('identity/agent-registry/register', {
      display_name: 'bot',
      entity_id: ids.bot,
      ceiling_policies: 'all',
    });
    await done('sys/mounts/kv', { type: 'kv' });
    await done('kv/a', { a: 1 });
  });

  it.each([
    [{}, 200],
    [{ expiration: '2999-01-01T00:00:00Z', allowed_client_cidrs: ['0.0.0.0/0'], comment: 'why' }, 200],
    [{ denied_parameters: null }, 200],
    [{ expiration: '2020-01-01T00:00:00Z' }, 403],
    [{ allowed_client_cidrs: ['203.0.113.0/24'] }, 403],
    [{ min_wrapping_ttl: '1m' }, 403],
    [{ mfa_methods: ['totp'] }, 403],
    [{ control_group: { factor: { f: { identity: { group_names: ['g'] } } } } }, 400],
    [{ capabilities: ['read', 'Deny'] }, 403],
  ])('is held to the authorization_details %j', async (rule, status) => {
    expect((await ask('read', 'kv/a', {}, tokenFor(rule))).status).toBe(status);
  });

  it('is rejected for a restriction that nothing enforces', async () => {
    const { status, errors } = await ask('read', 'kv/a', {}, tokenFor({ locations: ['https://elsewhere'] }));
    expect([status, errors]).toEqual([403, expect.stringContaining('invalid key "locations"')]);
  });

  it("gets no TOTP key of the person's", async () => {
    const { method_id: id } = await done('identity/mfa/method/totp', { issuer: 'coffer' });
    for (const path of ['generate', 'admin-generate']) {
      const sent = { method_id: id, entity_id: ids.ann };
      const { status, errors } = await ask('update', `identity/mfa/method/totp/${path}`, sent, tokenFor({}));
      expect([status, errors]).toEqual([403, expect.stringContaining('an agent cannot generate a TOTP secret')]);
    }
  });

  it("gets no passkey invitation, and cannot set the person's password", async () => {
    await done('sys/auth/passkey', { type: 'passkey' });
    await done('sys/auth/staff', { type: 'userpass' });
    for (const name of ['ann', 'bob']) await done(`auth/staff/users/${name}`, { password: 'p' });
    const write = (path: string) => ask('update', `auth/${path}`, { password: 'q' }, tokenFor({}));
    for (const path of ['passkey/users/ann/enrolment', 'staff/users/ann', 'staff/users/Ann/password'])
      expect((await write(path)).errors).toContain('an agent cannot');
    expect((await write('staff/users/bob/password')).status).toBe(204);
  });

  it('loses its tokens and leases by either entity, also across a merge', async () => {
    await done('sys/mounts/ssh', { type: 'ssh' });
    await done('ssh/roles/app', { key_type: 'otp', default_user: 'a', cidr_list: '127.0.0.0/8' });
    const read = async (iat?: number) => (await ask('read', 'kv/a', {}, tokenFor({}, { iat, nbf: 1 }))).status;
    const leases = async () => (await ask('list', 'sys/leases/lookup/ssh/creds/app/')).status;
    for (const [iat, entity_id] of [
      [100, ids.ann],
      [200, ids.bot],
    ] as const) {
      await ask('update', 'ssh/creds/app', { ip: '127.0.0.1' }, tokenFor({}, { iat }));
      const revoke = (more: Data) =>
        ask('update', 'auth/token/revoke-batch', { entity_id, issued_before: iat, ...more });
      expect((await revoke({ creation_ttl: 60 })).warning).toContain('were not revoked');
      expect([await read(iat), await leases()]).toEqual([200, 200]);
      const { status, warning } = await revoke({});
      expect([status, warning]).toEqual([204, expect.stringContaining('iat claim is missing')]);
      expect([await read(iat), await read(iat + 1), await read()]).toEqual([403, 200, 200]);
      await until(async () => (await leases()) === 404);
    }
    await done('identity/entity/merge', { from_entity_ids: ids.bot, to_entity_id: await entity('successor') });
    expect([await read(200), await read(201)]).toEqual([403, 200]);
  });

  it('owns a webhook within its ceiling, while it is registered', async () => {
    await done('sys/policies/acl/all', { policy: ALL.replace('"scan"', '"scan", "sudo"') });
    const webhook = { url: 'https://hook.invalid/', event_types: 'none' };
    await ask('update', 'sys/events/webhooks/w', webhook, tokenFor({ capabilities: ['create', 'sudo'] }));
    const conditions = async () => JSON.stringify(await done('sys/conditions', {}, 'read'));
    expect(await conditions()).not.toContain('owner-lost-access');
    const registration = 'identity/agent-registry/registration/display-name/bot';
    const { entity_id } = await done(registration, {}, 'read');
    await done(registration, {}, 'delete');
    await until(async () => (await conditions()).includes('bot (agent) for ann: agent unregistered'));
    await done('identity/agent-registry/register', { display_name: 'bot', entity_id });
    await until(async () => (await conditions()).includes('bot (agent) for ann: not allowed by policy'));
  });
});

describe('a user of a SCIM directory', () => {
  let token = '';
  beforeAll(async () => {
    await done('sys/auth/userpass', { type: 'userpass' });
    const [tokens, users] = [await done('sys/auth/token', {}, 'read'), await done('sys/auth/userpass', {}, 'read')];
    const id = await entity('okta');
    await done('identity/entity-alias', { name: 'okta', canonical_id: id, mount_accessor: tokens.accessor });
    await done('identity/scim/client/okta', { access_grant_principal: id, alias_mount_accessor: users.accessor });
    await done('auth/token/roles/scim', { allowed_entity_aliases: 'okta' });
    token = String((await done('auth/token/create/scim', { entity_alias: 'okta', policies: ['all'] })).client_token);
  });
  const scim = async (operation: 'read' | 'update' | 'delete', path: string, data: Data = {}) =>
    (await ask(operation, `identity/scim/v2/Users${path}`, data, token)).status;
  const logIn = async (name: string) =>
    (await ask('update', `auth/userpass/login/${name}`, { password: 'p' }, '')).status;
  async function user(name: string) {
    await done(`auth/userpass/users/${name}`, { password: 'p' });
    expect([await scim('update', '', { userName: name }), await logIn(name)]).toEqual([201, 200]);
    const id = String((await done(`identity/entity/name/${name}`, {}, 'read')).id);
    return { at: `/${id}`, disable: (disabled = true) => done(`identity/entity/id/${id}`, { disabled }) };
  }

  it('whom an operator disabled stays so under a former name', async () => {
    const { at, disable } = await user('cleo');
    await disable();
    for (const userName of ['cleo-2', 'cleo-3']) expect(await scim('update', at, { userName })).toBe(200);
    expect([await logIn('cleo'), await scim('update', '', { userName: 'cleo' })]).toEqual([400, 409]);
    expect([await scim('update', at, { userName: 'cleo' }), await logIn('cleo')]).toEqual([200, 400]);
    await scim('update', at, { userName: 'cleo-4' });
    await disable(false);
    expect([await scim('update', '', { userName: 'cleo' }), await logIn('cleo')]).toEqual([201, 200]);
  });

  it('whom an operator disabled stays so when the directory deletes and creates the user', async () => {
    const { at, disable } = await user('dora');
    await disable();
    expect([await scim('delete', at), await scim('read', at), await logIn('dora')]).toEqual([204, 404, 400]);
    expect([await scim('update', '', { userName: 'dora' }), await logIn('dora')]).toEqual([201, 400]);
    await disable(false);
    expect(await logIn('dora')).toBe(200);
  });

  it('who is renamed and deactivated cannot log in by the former name, until it is given to another', async () => {
    const { at } = await user('emma');
    expect([await scim('update', at, { userName: 'x-emma', active: false }), await logIn('emma')]).toEqual([200, 400]);
    expect([await scim('update', '', { userName: 'emma' }), await logIn('emma')]).toEqual([201, 200]);
  });
});

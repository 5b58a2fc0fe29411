/* A restriction holds in every namespace, for every token that is created, and on every route. */
import { decodeBase32, passcodeAt, stepAt } from '@coffer/totp';
import { ROOT_TOKEN, TestServer } from './test-server.fixture.ts';

const server = await TestServer.start();
afterAll(() => server.stop());

const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' ').filter(Boolean))}\n${more}\n}\n`;
const ALL = 'create read update delete list scan sudo';
const MFA = 'mfa_methods = ["phone"]';
const APPROVAL = 'control_group = { factor "f" { identity { group_names = ["managers"] } } }';
const CIDR = 'allowed_client_cidrs = ["192.0.2.0/24"]';
const CONDITIONS = [MFA, APPROVAL, CIDR];
const RESTRICTIONS = [['deny', ''], ['', ''], ...[...CONDITIONS, 'min_wrapping_ttl = 60'].map((more) => [ALL, more])];
const SECRET = 'kv/data/prod/db';
const CREATE = rule('auth/token/create*', 'update');

await server.write('sys/namespaces/pay');
await server.write('sys/mfa/method/totp/phone', { issuer: 'Coffer' });
await server.write('auth/token/roles/user', { allowed_entity_aliases: '*' });
for (const namespace of ['', 'pay/']) {
  await server.write(`${namespace}sys/mounts/kv`, { type: 'kv-v2' });
  await server.write(namespace + SECRET, { data: { password: 'hidden' } });
  await server.write(`${namespace}kv/metadata/prod/db`, { custom_metadata: { note: 'hidden' } });
  await server.write(`${namespace}sys/policies/acl/base`, { policy: rule('kv/*', ALL) + CREATE });
}
await server.write('pay/sys/policies/acl/admin', { policy: rule('*', ALL) });

const sender =
  (token: string) =>
  (path: string, body?: object, mfa = '', method = body ? 'POST' : 'GET') =>
    server.call({ method, path, body, token, headers: { 'x-vault-mfa': mfa } });
const dataOf = async (reply: Promise<{ text: string }>) => (JSON.parse((await reply).text) as { data: unknown }).data;

let users = 0;
/** Has `base`, and administers `pay` through a group. */
async function user(policy: string) {
  const name = `user-${String(users++)}`;
  await server.write(`sys/policies/acl/${name}`, { policy });
  const { auth } = await server.write('auth/token/create/user', { entity_alias: name, policies: [name, 'base'] });
  const { client_token: token, entity_id: id } = auth;
  await server.write('pay/identity/group/name/admins', { member_entity_ids: [id], policies: ['admin'] });
  const enroll = async () => {
    const { url = '' } = (await server.write('sys/mfa/method/totp/phone/admin-generate', { entity_id: id })).data;
    const key = decodeBase32(new URL(url).searchParams.get('secret') ?? '') ?? new Uint8Array();
    return `phone:${passcodeAt(stepAt(Date.now(), { periodSeconds: 30 }), key, { digits: 6, algorithm: 'SHA1' })}`;
  };
  return { name, token, id, enroll, send: sender(token) };
}

const created = async (by: string, path = 'auth/token/create', body = {}) =>
  (await server.write(path, { policies: ['base'], ...body }, by)).auth.client_token;

describe("a tenant's grant", () => {
  it.each(RESTRICTIONS)("does not lift the root's [%s] %s", async (capabilities, more) => {
    for (const narrower of ['', rule('pay/kv/data/*', 'list')]) {
      const { send } = await user(rule('pay/kv/*', capabilities, more) + narrower);
      expect((await send(`pay/${SECRET}`)).text).not.toContain('hidden');
    }
  });

  it("is served with the root's MFA, and beside a rule for other operations", async () => {
    const { send, enroll } = await user(rule('pay/kv/*', 'read', MFA) + rule('pay/kv/data/*', 'list', CIDR));
    expect((await send(`pay/${SECRET}`, undefined, await enroll())).text).toContain('hidden');
  });

  it('does not add sudo past a deny that a rule without it hides', async () => {
    const { send } = await user(rule('pay/*', 'deny') + rule('pay/sys/auth/*', 'update'));
    expect((await send('pay/sys/auth/users', { type: 'userpass' })).status).toBe(403);
  });

  it.each([
    ['', []],
    [MFA, ['read:mfa']],
    [`${APPROVAL} ${MFA}`, ['read:approval', 'read:mfa']],
  ])('is listed with its conditions only on request: %s', async (more, expected) => {
    const { send } = await user(rule(`pay/${SECRET}`, 'read', more));
    const ofRead = async (conditions?: boolean) => {
      const found = await dataOf(send('sys/capabilities-self', { path: SECRET, namespace: 'pay', conditions }));
      return (found as { capabilities: string[] }).capabilities.filter((word) => word.startsWith('read'));
    };
    expect(await ofRead(true)).toEqual(['read', ...expected]);
    expect(await ofRead()).toEqual(['read']);
  });

  it('is not among the capabilities where the root forbids it', async () => {
    const { send } = await user(rule('pay/*', 'deny') + rule('pay/kv/*', 'list'));
    const found = await dataOf(send('sys/capabilities-self', { path: `pay/${SECRET}` }));
    expect(found).toMatchObject({ capabilities: ['list'] });
  });

  it.each([
    ['deny', '', 403],
    ['update', CIDR, 403],
    ['update', MFA, 200],
  ])("does not approve the root's request past [%s] %s", async (capability, more, withPasscode) => {
    const { token } = await user(rule(`pay/${SECRET}`, 'read', APPROVAL));
    const { accessor } = (await server.must({ path: `pay/${SECRET}`, token })).wrap_info;
    const { send, enroll, id } = await user(rule('sys/control-group/authorize', capability, more));
    await server.write('identity/group/name/managers', { member_entity_ids: [id] });
    for (const action of ['authorize', 'reject'])
      expect((await send(`pay/sys/control-group/${action}`, { accessor })).status).toBe(403);
    expect((await send('pay/sys/control-group/authorize', { accessor }, await enroll())).status).toBe(withPasscode);
  });
});

describe('a created token', () => {
  it.each(CONDITIONS)('keeps %s', async (condition) => {
    const { token } = await user(rule('kv/data/prod/*', ALL, condition) + rule('pay/kv/*', ALL, condition));
    const child = await created(token);
    for (const [made, path] of [
      [child, SECRET],
      [await created(child), SECRET],
      [await created(child, 'auth/token/create-orphan'), SECRET],
      [await created(token, 'auth/token/create', { type: 'batch' }), SECRET],
      [await created(token, 'auth/token/create-orphan', { type: 'batch' }), SECRET],
      [await created(token, 'auth/token/create/user', { entity_alias: 'other' }), SECRET],
      [await created(token, 'pay/auth/token/create'), `pay/${SECRET}`],
    ] as const)
      expect((await sender(made)(path)).text).not.toContain('hidden');
    expect((await sender(child)('kv/metadata/prod/db')).status).toBe(200);
  });

  it('loses a deny by a role, but not the MFA that it hid or that is added later', async () => {
    const { token, name, enroll } = await user(rule(SECRET, 'deny'));
    const send = sender(await created(token, 'auth/token/create/user'));
    expect((await send(SECRET)).status).toBe(200);
    await server.write(`sys/policies/acl/${name}`, { policy: rule(SECRET, 'deny') + rule('kv/data/*', 'read', MFA) });
    expect((await send(SECRET)).text).toContain('MFA required');
    expect((await send(SECRET, undefined, await enroll())).status).toBe(200);
  });

  it("is served after its creator's approval", async () => {
    const token = await created((await user(rule(SECRET, 'read', APPROVAL))).token);
    const held = (await server.must({ path: SECRET, token })).wrap_info;
    const { send, id } = await user(rule('sys/control-group/authorize', 'update'));
    await server.write('identity/group/name/managers', { member_entity_ids: [id] });
    await send('sys/control-group/authorize', { accessor: held.accessor });
    expect((await sender(held.token)('sys/wrapping/unwrap', {})).text).toContain('hidden');
  });

  it("has the capabilities of a rule with approval and wrapping above a tenant's grant", async () => {
    const path = `pay/${SECRET}`;
    const { token, name } = await user(rule(path, 'read', `${APPROVAL} max_wrapping_ttl = 60`));
    const send = sender(await created(token, 'auth/token/create', { policies: [name] }));
    expect(await dataOf(send('sys/capabilities-self', { path }))).toHaveProperty(
      'capabilities',
      expect.arrayContaining(['read']),
    );
  });

  it.each(['auth/token/create-orphan', 'auth/token/create/user'])(
    'needs no MFA that was passed at %s',
    async (path) => {
      const { token, enroll } = await user(rule(SECRET, 'read', MFA) + rule(path, 'update', MFA));
      const { text } = await sender(await created(token))(path, { policies: ['base'] }, await enroll());
      expect((await sender(/hvs\.\w+/.exec(text)?.[0] ?? '')(SECRET)).status).toBe(200);
    },
  );

  it.each(['kv/data/prod/*', 'kv/data/{{identity.entity.metadata.team}}/*'])(
    "keeps the condition on %s after its creator's entity is changed or deleted",
    async (path) => {
      const { token, id, name } = await user(CREATE);
      await server.write(`sys/policies/acl/${name}-guard`, { policy: rule(path, 'read', CIDR) });
      await server.write(`identity/entity/id/${id}`, { policies: [`${name}-guard`], metadata: { team: 'prod' } });
      const send = sender(await created(token, 'auth/token/create-orphan'));
      await server.write(`identity/entity/id/${id}`, { metadata: { team: 'other' } });
      expect((await send(SECRET)).status).toBe(403);
      await server.must({ method: 'DELETE', path: `identity/entity/id/${id}` });
      expect([(await send(SECRET)).status, (await send('kv/metadata/prod/db')).status]).toEqual([403, 200]);
    },
  );

  it('keeps a condition behind an exception that the request does not meet', async () => {
    const { token } = await user(
      rule('kv/data/*', 'read', MFA) + rule(SECRET, 'read', 'required_parameters = ["version"]'),
    );
    const send = sender(await created(token));
    expect([(await send(SECRET)).status, (await send(`${SECRET}?version=1`)).status]).toEqual([403, 200]);
  });

  it.each(['service', 'batch'])("keeps the root's deny if a tenant let it be created: %s", async (type) => {
    const { token } = await user(rule('pay/kv/data/*', 'deny'));
    const send = sender(await created(token, 'pay/auth/token/create', { type }));
    expect([(await send(`pay/${SECRET}`)).status, (await send('pay/kv/metadata/prod/db')).status]).toEqual([403, 200]);
  });

  it('is no longer as the batch token of a role, if its creator has no conditions', async () => {
    const { token, name } = await user(CREATE);
    const make = (by: string) => created(by, 'auth/token/create/user', { type: 'batch', ttl: 60 });
    // A batch token holds its client's name.
    const { auth } = await server.write('auth/token/create/user', {
      entity_alias: 'x'.repeat(name.length),
      policies: ['base'],
    });
    expect(await make(token)).toHaveLength((await make(auth.client_token)).length);
  });

  it('may create and update one secret concurrently', async () => {
    const send = sender(await created((await user(rule(SECRET, 'read', MFA))).token));
    const replies = await Promise.all(Array.from({ length: 5 }, () => send('kv/data/raced', { data: {} })));
    expect(replies.map(({ status }) => status)).toEqual([200, 200, 200, 200, 200]);
  });
});

it.each(RESTRICTIONS)('indirect routes obey [%s] %s', async (capabilities, more) => {
  const paths = ['kv/metadata/prod', 'kv/metadata/prod/db', SECRET, 'sys/policies/acl/base'];
  const restricted = [...paths, 'auth/token/revoke', 'auth/token/revoke-accessor'].map((one) =>
    rule(one, capabilities, more),
  );
  const { send, id } = await user(rule('*', ALL) + restricted.join(''));
  for (const path of ['sys/secrets/search', 'kv/metadata?scan=true', 'kv/detailed-metadata?scan=true'])
    expect([path, (await send(path)).text]).toEqual([path, expect.not.stringContaining('prod/db')]);
  expect(await dataOf(send('sys/policies/detailed/acl?list=true'))).toHaveProperty('key_info.base', {});
  expect((await send('auth/token/revoke-batch', { entity_id: id })).status).toBe(403);
});

it.each([
  ...RESTRICTIONS.map(([one = '', more = '']) => [one, more, 403] as const),
  ['create delete', '', 200] as const,
])('sudo replaces only a missing read in a copy: [%s] %s', async (capabilities, more, status) => {
  const { send } = await user(rule('sys/secrets/*', ALL) + rule(SECRET, capabilities, more));
  expect((await send('sys/secrets/copy', { from: 'kv/prod/db', to: 'kv/copy', dry_run: true })).status).toBe(status);
});

it("wraps a response that no policy granted in the token's own namespace", async () => {
  const token = (await server.write('pay/auth/token/create', { policies: ['default'] })).auth.client_token;
  const { wrap_info: wrapped } = await server.must({
    path: 'sys/internal/ui/mounts',
    token,
    headers: { 'x-vault-wrap-ttl': '60' },
  });
  expect(wrapped.token.slice(-7)).toBe(token.slice(-7));
});

describe("a caller's own second factor", () => {
  const METHOD = 'sys/mfa/method/totp/phone';
  const policy = rule(SECRET, 'read', MFA) + rule('sys/*', ALL) + rule('identity/mfa/*', ALL);

  it('is destroyed, and its method changed, only with a passcode', async () => {
    const [{ send, enroll, id, token, name }, other] = [await user(policy), await user(policy)];
    const code = await enroll();
    const own = { entity_id: id, method_id: (await server.must({ path: METHOD })).data.id };
    const orphan = sender(await created(token, 'auth/token/create-orphan', { policies: [name] }));
    for (const by of [send, orphan]) {
      expect((await by(`${METHOD}/admin-destroy`, { entity_id: id })).status).toBe(403);
      expect((await by('identity/mfa/method/totp/admin-destroy', own)).status).toBe(403);
      expect((await by(METHOD, { issuer: 'Coffer', max_validation_attempts: 9999 })).status).toBe(403);
      expect((await by(METHOD, undefined, '', 'DELETE')).status).toBe(403);
    }
    expect((await send(`${METHOD}/admin-destroy`, { entity_id: other.id })).status).toBe(204);
    expect((await send(`${METHOD}/admin-destroy`, { entity_id: id }, code)).status).toBe(204);
  });

  it('is not replaced by a merge', async () => {
    const { send, id, enroll } = await user(policy + rule('identity/*', ALL));
    const [code, merge] = [
      await enroll(),
      { from_entity_ids: [id], to_entity_id: (await server.write('identity/entity')).data.id },
    ];
    expect((await send('identity/entity/merge', merge)).status).toBe(403);
    expect((await send('identity/entity/merge', merge, code)).status).toBe(204);
  });

  it('is not supplied by a new push method of the required name', async () => {
    const { send } = await user(rule(SECRET, 'read', 'mfa_methods = ["later"]') + rule('sys/*', ALL));
    const { accessor } = (await server.must({ path: 'sys/auth/token' })).data;
    const duo = { integration_key: 'i', secret_key: 's', api_hostname: 'duo.invalid', mount_accessor: accessor };
    expect((await send('sys/mfa/method/duo/later', duo)).status).toBe(403);
    expect((await send('sys/mfa/method/totp/later', { issuer: 'Coffer' })).status).toBe(204);
  });

  it('is enrolled only by a rule that names the path', async () => {
    const { send, id } = await user(policy);
    expect((await send(`${METHOD}/generate`)).text).toContain('without a trailing wildcard');
    expect((await send(`${METHOD}/admin-generate`, { entity_id: id })).status).toBe(403);
    const named = await user(policy + rule('sys/mfa/method/totp/+/generate', 'read'));
    expect((await named.send(`${METHOD}/generate`)).text).toContain('otpauth');
  });
});

describe('a mount', () => {
  it("cannot claim a future key's name through another type", async () => {
    const { send } = await user(rule('sys/mounts/*', ALL) + rule('sys/managed-keys/awskms/*', ALL));
    const enable = () => send('sys/mounts/claim', { type: 'kv', config: { allowed_managed_keys: ['next'] } });
    expect((await enable()).status).toBe(403);
    await send('sys/managed-keys/awskms/next', {
      kms_key: 'k',
      key_type: 'RSA',
      access_key: 'a',
      secret_key: 's',
      region: 'eu-west-1',
    });
    expect((await enable()).status).toBe(204);
    expect((await send('sys/managed-keys/awskms/next', undefined, '', 'DELETE')).status).toBe(403);
    expect((await sender(ROOT_TOKEN)('sys/remount', { from: 'claim', to: 'pay/claim' })).status).toBe(400);
  });

  it('gets a managed key only from a caller who may update that key', async () => {
    const KEY = 'sys/managed-keys/awskms/ca';
    await server.write(KEY, { kms_key: 'ca', key_type: 'RSA', access_key: 'a', secret_key: 's', region: 'eu-west-1' });
    const [team, owner] = [
      await user(rule('sys/mounts/*', ALL)),
      await user(rule('sys/mounts/*', ALL) + rule(KEY, 'update')),
    ];
    for (const key of ['ca', (await server.must({ path: KEY })).data.UUID, 'future']) {
      const config = { allowed_managed_keys: [key] };
      expect((await team.send('sys/mounts/signer', { type: 'kv', config })).status).toBe(403);
      expect((await team.send('sys/mounts/kv/tune', config)).status).toBe(403);
    }
    for (const { send } of [owner, team])
      expect((await send('sys/mounts/kv/tune', { allowed_managed_keys: ['ca'] })).status).toBe(204);
  });

  it.each([
    ['denied_parameters = { audit_non_hmac_response_keys = [], default_lease_ttl = [] }', []],
    ['allowed_parameters = { type = [], config = [], audit_non_hmac_response_keys = ["name"] }', ['name']],
  ])('obeys %s in config', async (constraint, allowed) => {
    const { send, name } = await user(rule('sys/mounts/*', ALL, constraint));
    const enable = (keys: unknown) =>
      send(`sys/mounts/${name}`, {
        type: 'kv',
        config: { audit_non_hmac_response_keys: keys, max_lease_ttl: '1h', default_lease_ttl: '0s' },
      });
    expect([(await enable('name,password')).status, (await enable(allowed)).status]).toEqual([403, 204]);
  });
});

describe('a prediction', () => {
  it("says that it leaves out an agent's ceiling", async () => {
    const { id, name } = await user(CREATE);
    await server.write('identity/agent-registry/register', {
      display_name: name,
      entity_id: id,
      ceiling_policies: [name],
    });
    const { data } = await server.write(`sys/policies/trial/acl/${name}`, { policy: '' });
    expect(String(data.unknown)).toContain('agent');
  });

  it('reads a list with its trailing slash', async () => {
    const { send } = await user(rule('kv/metadata/prod/*', 'deny'));
    const explained = await dataOf(send('sys/internal/explain', { path: 'kv/metadata/prod', operation: 'list' }));
    expect(explained).toMatchObject({ allowed: false, decision: 'deny' });
  });

  it.each([
    ['', 'permit', 'allow'],
    [MFA, 'conditional', 'unknown'],
    [APPROVAL, 'conditional', 'unknown'],
    ['mfa_methods = ["missing"]', 'deny', 'deny'],
  ])('knows of %s', async (condition, decision, evaluated) => {
    const { send, name, id, enroll } = await user(rule(SECRET, 'read', condition));
    await enroll();
    expect(await dataOf(send('sys/internal/explain', { path: SECRET }))).toMatchObject({ decision });
    const requests = [{ path: SECRET, operation: 'read', policies: [name], entity_id: id }];
    expect((await server.write('sys/import-evaluate', { requests })).data).toMatchObject({
      results: [{ decision: evaluated }],
    });
  });
});

it('releases a held write to a quota whose count has changed', async () => {
  const path = 'sys/quotas/lease-count/all';
  await server.write(path, { max_leases: 10_000 });
  const held = (await server.write(path, { max_leases: 20_000 }, (await user(rule(path, ALL, APPROVAL))).token))
    .wrap_info;
  const { send, id } = await user(rule('sys/control-group/authorize', 'update'));
  await server.write('identity/group/name/managers', { member_entity_ids: [id] });
  await send('sys/control-group/authorize', { accessor: held.accessor });
  expect((await sender(held.token)('sys/wrapping/unwrap', {})).status).toBe(204);
});

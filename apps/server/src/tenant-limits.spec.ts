import { ask, attacker, close, made, owner, rootToken } from './tenants.fixture.ts';
import type { Data } from './tenants.fixture.ts';

afterAll(close);

describe('sys/internal/explain', () => {
  const explain = (namespace: string, token: string, entityId: unknown) =>
    ask(namespace, token, 'update', 'sys/internal/explain', { policies: 't', path: 'x/ann', entity_id: entityId });

  it("rejects another tenant's entity, and the root's, whether or not it exists", async () => {
    const policy = 'path "x/{{identity.entity.metadata.email}}" { capabilities = ["read"] }';
    await made('red', 'sys/policies/acl/t', { policy });
    const entity = async (namespace: string) =>
      String((await made(namespace, 'identity/entity', { metadata: { email: 'ann' } })).id);
    const foreign = await entity('blue');
    for (const id of [foreign, await entity(''), foreign.replace(/^.{8}/, 'ffffffff'), 'ann.AAAAAA']) {
      const { status, text } = await explain('red', attacker, id);
      expect([status, text]).toEqual([400, expect.stringContaining('entity_id: expected an entity in this namespace')]);
    }
    expect((await explain('red', attacker, await entity('red'))).body.data).toMatchObject({ allowed: true });
  });

  it('says that a path in a locked namespace is not allowed', async () => {
    await made('', 'sys/namespaces/api-lock/lock/blue');
    const { body } = await ask('', rootToken, 'update', 'sys/internal/explain', { path: 'blue/kv/a' });
    await made('', 'sys/namespaces/api-lock/unlock/blue');
    expect(body.data).toMatchObject({ allowed: false, reason: 'namespace' });
  });
});

describe('sys/wrapping/unwrap', () => {
  it('serves no caller whose own namespace is locked', async () => {
    const policy = `path "kv/*" {
      capabilities = ["read"]
      control_group = { factor "f" { identity { group_names = ["nobody"] } } }
    }`;
    await made('red', 'sys/policies/acl/held', { policy });
    await made('red', 'auth/userpass/users/ann', { password: 'p', token_policies: 'held' });
    const { client_token: ann } = await made('red', 'auth/userpass/login/ann', { password: 'p' });
    const { text } = await ask('red', String(ann), 'read', 'kv/a');
    const { token, accessor } = (JSON.parse(text) as { readonly wrap_info: Data }).wrap_info;
    await made('', 'sys/namespaces/api-lock/lock/blue');
    const byLocked = await ask('', owner, 'update', 'sys/wrapping/unwrap', { token });
    await made('', 'sys/namespaces/api-lock/unlock/blue');
    await made('', 'sys/namespaces/api-lock/lock/red');
    const ofLocked = await ask('', rootToken, 'update', 'sys/control-group/request', { accessor });
    await made('', 'sys/namespaces/api-lock/unlock/red');
    expect([byLocked.status, ofLocked.status]).toEqual([503, 503]);
  });
});

describe('webhooks', () => {
  const write = async (namespace: string, name: string, length = 0) =>
    ask(namespace, rootToken, 'update', `sys/events/webhooks/${name}`, {
      url: `https://example.com/${'a'.repeat(length)}`,
      event_types: 'none',
    });

  it('count a top-level namespace with those below it', async () => {
    await made('red', 'sys/namespaces/child');
    for (let at = 0; at < 20; at++)
      expect((await write(at % 2 ? 'red' : 'red/child', `w${String(at)}`)).status).toBeLessThan(300);
    const { status, text } = await write('red/child', 'more');
    expect([status, text]).toEqual([400, expect.stringContaining('at most 20 webhooks in a top-level namespace')]);
    for (const [namespace, name] of [
      ['red', 'w1'],
      ['blue', 'first'],
      ['', 'first'],
    ] as const)
      expect((await write(namespace, name)).status).toBeLessThan(300);
  });

  it('may hold several CA certificates, and count once for each 4 KiB', async () => {
    await made('', 'sys/namespaces/green');
    const statuses = [];
    for (const name of ['a', 'b', 'c']) statuses.push((await write('green', name, 30_000)).status < 300);
    expect(statuses).toEqual([true, true, false]);
  });
});

describe('routes that need no token', () => {
  const PROVIDER = 'identity/oidc/provider/default';
  const post = (namespace: string, path: string, data: Data, token = '') => ask(namespace, token, 'update', path, data);

  async function application(namespace: string): Promise<Data> {
    await made(namespace, 'identity/oidc/client/app', { redirect_uris: 'https://app/back', assignments: 'allow_all' });
    const { client_id: id, client_secret: secret } = await made(namespace, 'identity/oidc/client/app', {}, 'read');
    return { client_id: id, client_secret: secret, redirect_uri: 'https://app/back' };
  }

  it("take a tenant's OIDC code and access token in its own namespace only", async () => {
    const [blue, red] = [await application('blue'), await application('red')];
    await made('blue', 'auth/userpass/users/bob', { password: 'p', token_policies: 'admin' });
    const bob = String((await made('blue', 'auth/userpass/login/bob', { password: 'p' })).client_token);
    const asked = { ...blue, scope: 'openid', response_type: 'code' };
    const { code } = JSON.parse((await post('blue', `${PROVIDER}/authorize`, asked, bob)).text) as Data;
    const exchange = (namespace: string, client: Data) =>
      post(namespace, `${PROVIDER}/token`, { ...client, code, grant_type: 'authorization_code' });
    const foreign = [await exchange('red', red), await exchange('red', blue), await exchange('', blue)];
    expect(foreign.map(({ status }) => status)).toEqual([400, 401, 401]);
    const { access_token: token } = JSON.parse((await exchange('blue', blue)).text) as Data;
    const statuses = [];
    for (const namespace of ['red', '', 'blue'])
      statuses.push((await post(namespace, `${PROVIDER}/userinfo`, {}, String(token))).status);
    expect(statuses).toEqual([401, 401, 200]);
  });

  it("take a tenant's waiting login in its own namespace only", async () => {
    const method = { issuer: 'coffer', enable_self_enrollment: true };
    const { method_id: id } = await made('blue', 'identity/mfa/method/totp', method);
    await made('blue', 'identity/mfa/login-enforcement/all', { mfa_method_ids: id, auth_method_types: 'userpass' });
    const { mfa_requirement: wanted } = await made('blue', 'auth/userpass/login/bob', { password: 'p' });
    const sent = { mfa_request_id: (wanted as Data).mfa_request_id, mfa_method_id: id, mfa_payload: { a: ['1'] } };
    for (const namespace of ['', 'red'])
      for (const path of ['sys/mfa/validate', 'identity/mfa/method/totp/self-enroll'])
        expect((await post(namespace, path, sent)).text).toContain('invalid request ID');
    expect((await post('blue', 'identity/mfa/method/totp/self-enroll', sent)).status).toBe(200);
  });
});

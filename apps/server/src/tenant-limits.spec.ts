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
      expect([status, text]).toEqual([400, expect.stringContaining('entity_id: expected an entity of this namespace')]);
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

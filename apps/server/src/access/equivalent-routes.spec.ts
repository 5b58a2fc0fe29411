/* Routes that do what another route does, or borrow its rule, are no way around a policy. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { until } from '@coffer/testing';
import { TestServer } from './test-server.fixture.ts';

const server = await TestServer.start();
afterAll(() => server.stop());

const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' '))}\n${more}\n}\n`;
const MFA = 'mfa_methods = ["phone"]';
const APPROVAL = 'control_group = { factor "f" { identity { group_names = ["managers"] } } }';

await server.write('auth/token/roles/user', { allowed_entity_aliases: '*' });
await server.write('sys/mfa/method/totp/phone', { issuer: 'Coffer' });
await server.write('sys/namespaces/team');
await server.write('team/sys/mounts/kv', { type: 'kv' });
await server.write('team/kv/app', { password: 'hidden' });

let users = 0;
async function user(policy: string) {
  const name = `user-${String(users++)}`;
  await server.write(`sys/policies/acl/${name}`, { policy });
  const { auth } = await server.write('auth/token/create/user', { entity_alias: name, policies: [name] });
  const token = auth.client_token;
  const post = async (path: string, body = {}) => (await server.call({ method: 'POST', path, body, token })).status;
  return { name, token, post, id: auth.entity_id };
}

async function manager(policy = '') {
  const approver = await user(rule('sys/control-group/authorize', 'update') + policy);
  await server.write('identity/group/name/managers', { member_entity_ids: [approver.id] });
  return approver;
}

describe('sys/control-group/run and reject', () => {
  it.each([
    ['deny', '', 403],
    ['update', MFA, 403],
    ['update', APPROVAL, 403],
    ['update', 'denied_parameters = { accessor = [] }', 403],
    ['update', '', 200],
  ])('follow a rule of their own: %s %s', async (capability, more, status) => {
    const own = rule('sys/control-group/r*', capability, more);
    const [{ token, post }, approver] = [await user(rule('team/kv/app', 'read', APPROVAL) + own), await manager(own)];
    const statuses = [];
    for (const [send, path] of [
      [post, 'sys/control-group/run'],
      [post, 'team/sys/control-group/run'],
      [post, 'sys/control-group/reject'],
      [approver.post, 'sys/control-group/reject'],
    ] as const) {
      const held = await server.must({ path: 'team/kv/app', token, headers: { 'x-coffer-approval': 'request' } });
      const { accessor } = held.wrap_info;
      await approver.post('sys/control-group/authorize', { accessor });
      statuses.push(await send(path, { accessor }));
    }
    expect(statuses).toEqual(status === 200 ? [200, 200, 204, 204] : [403, 403, 403, 403]);
  });
});

it.each([`subscribe_event_types = ["*"]\n${MFA}`, 'subscribe_event_types = ["other"]'])(
  "keeps an ancestor's conditions on events: %s",
  async (more) => {
    const path = 'team/sys/events/subscribe/kv*?json=true';
    const { name, token, id } = await user(rule('team/kv/watched', 'read list subscribe', more));
    const policy = rule('*', 'read list subscribe', 'subscribe_event_types = ["*"]');
    await server.write(`team/sys/policies/acl/${name}`, { policy });
    await server.write('team/identity/group', { name, policies: [name], member_entity_ids: [id] });
    const stream = await server.subscribe({ path, token });
    for (const key of ['watched', 'last']) await server.write(`team/kv/${key}`, { key });
    await until(() => stream.received().includes('kv/last'));
    stream.close();
    expect(stream.received()).not.toContain('kv/watched');
  },
);

describe('a policy for sys/mfa', () => {
  it('does not reach a method that a login enforcement uses', async () => {
    const { name, post, id } = await user(rule('sys/mfa/*', 'update'));
    const path = `sys/mfa/method/totp/${name}`;
    expect(await post(path, { issuer: 'Coffer' })).toBe(204);
    await server.write('sys/auth/userpass', { type: 'userpass' });
    await server.write('identity/mfa/login-enforcement/all', {
      mfa_method_ids: [(await server.must({ path })).data.id],
      auth_method_types: ['userpass'],
    });
    for (const action of ['', '/generate', '/admin-generate', '/admin-destroy'])
      expect(await post(path + action, { issuer: 'x', entity_id: id })).toBe(403);
  });

  it('cannot replace a method by naming another after its ID', async () => {
    const { method_id: id = '' } = (await server.write('identity/mfa/method/totp', { issuer: 'Coffer' })).data;
    const member = await user(rule('team/sys/mfa/*', 'update'));
    await server.write('team/sys/policies/acl/by-id', { policy: rule('kv/app', 'read', `mfa_methods = ["${id}"]`) });
    await server.write('team/identity/group', { policies: ['by-id'], member_entity_ids: [member.id] });
    await member.post(`team/sys/mfa/method/totp/${id}`, { issuer: 'x' });
    expect((await server.call({ path: 'team/kv/app', token: member.token })).text).toContain(`name \\"${id}\\"`);
  });
});

it("needs sudo to send the server's cloud identity to a custom address", async () => {
  const path = 'sys/managed-keys/azurekeyvault/key';
  const key = { vault_name: 'vault', key_name: 'key', key_type: 'EC', tenant_id: 'tenant', client_id: 'client' };
  const [writer, administrator] = [await user(rule(path, 'update')), await user(rule(path, 'update sudo'))];
  // Writing an unused key opens no connection.
  const endpoint = 'https://kms.invalid';
  expect(await writer.post(path, { ...key, endpoint })).toBe(403);
  expect(await writer.post(path, key)).toBe(204);
  expect(await writer.post(path, { resource: 'kms.invalid' })).toBe(403);
  expect(await writer.post(path, { endpoint, client_secret: 'own' })).toBe(204);
  expect(await writer.post(path, { client_secret: '' })).toBe(403);
  expect(await administrator.post(path, { client_secret: '' })).toBe(204);
  expect(await writer.post(path, { usages: 'verify' })).toBe(204);
});

describe('a tenant', () => {
  it.each(['login', 'step-up'])("reaches the root's %s MFA provider only by an enforcement", async (name) => {
    let calls = 0;
    const provider = createServer((socket) => {
      calls++;
      socket.destroy();
    });
    await once(provider.listen(0, '127.0.0.1'), 'listening');
    try {
      const host = `127.0.0.1:${String((provider.address() as AddressInfo).port)}`;
      const duo = { integration_key: 'i', secret_key: 's', api_hostname: host };
      const { accessor } = (await server.must({ path: 'sys/auth/token' })).data;
      const path = `sys/mfa/method/duo/${name}`;
      if (name === 'login') await server.write('identity/mfa/method/duo', { ...duo, method_name: name });
      else await server.write(path, { ...duo, mount_accessor: accessor, username_format: '{{entity.name}}' });
      const { id } = (await server.must({ path })).data;
      const policy = rule('kv/app', 'read', `mfa_methods = ["${name}"]`);
      await server.write('team/sys/policies/acl/push', { policy });
      await server.write('team/auth/token/roles/user', { allowed_entity_aliases: '*' });
      const { auth } = await server.write('team/auth/token/create/user', { entity_alias: 'ann', policies: ['push'] });
      const isCalledFor = async (token: string) => {
        const before = calls;
        const reply = await server.call({ path: 'team/kv/app', token, headers: { 'x-vault-mfa': name } });
        expect(reply.status).toBe(403);
        return calls > before;
      };
      expect(await isCalledFor(auth.client_token)).toBe(false);
      const member = await user(rule('other', 'read'));
      await server.write('team/identity/group', { policies: ['push'], member_entity_ids: [member.id] });
      expect(await isCalledFor(member.token)).toBe(true);
      await server.write(`sys/auth/${name}`, { type: 'approle' });
      await server.write('identity/mfa/login-enforcement/push', { mfa_method_ids: [id], auth_method_types: 'approle' });
      expect(await isCalledFor(auth.client_token)).toBe(true);
    } finally {
      provider.close();
    }
  });

  it("does not see the members of a root group in a policy's trial", async () => {
    const { id } = await user(rule('other', 'read'));
    const group = await server.write('identity/group', { member_entity_ids: [id] });
    await server.write('team/identity/group', { policies: ['tried'], member_group_ids: [group.data.id] });
    const { data } = await server.write('team/sys/policies/trial/acl/tried', { policy: rule('kv/app', 'read') });
    expect(data).toMatchObject({ holders: [{ name: 'members from ancestor namespaces', tokens: 1 }] });
  });

  it("does not give its mount another namespace's managed key ahead of a move", async () => {
    const key = { kms_key: 'ca', key_type: 'RSA', access_key: 'a', secret_key: 's', region: 'eu-west-1' };
    await server.write('sys/managed-keys/awskms/ca', key);
    await server.write('team/sys/mounts/signer', { type: 'transit', config: { allowed_managed_keys: ['ca'] } });
    const move = { method: 'POST', path: 'sys/remount', body: { from: 'team/signer', to: 'signer' } };
    expect((await server.call(move)).text).toContain('allowed_managed_keys');
    await server.write('team/sys/mounts/signer/tune', { allowed_managed_keys: [] });
    expect((await server.call(move)).status).toBe(200);
  });
});

it.each([
  ['team/kv/prod/*', 200],
  ['team/kv/prod/', 403],
])('holds a list beside a wider rule only by a rule for the folder itself: %s', async (path, status) => {
  await server.write('team/kv/prod/app', { password: 'hidden' });
  const { token } = await user(rule('team/kv/*', 'list') + rule(path, 'list', APPROVAL));
  const headers = { 'x-coffer-approval': 'check' };
  expect((await server.call({ path: 'team/kv/prod?list=true', token, headers })).status).toBe(status);
});

describe('performance replication', () => {
  const [DR, PERFORMANCE] = ['sys/replication/dr', 'sys/replication/performance'];
  const TOKEN = `${PERFORMANCE}/primary/secondary-token`;
  beforeAll(() => server.write(`${PERFORMANCE}/primary/enable`));

  it.each([
    ['deny', ''],
    ['read', ''],
    ['update', ''],
    ['update sudo', APPROVAL],
    ['update sudo', MFA],
    ['update sudo', 'allowed_parameters = { id = ["known"] }'],
  ])('adds no site past a narrower rule for DR: %s %s', async (capabilities, more) => {
    const { name, post } = await user(rule('sys/*', 'update sudo') + rule(`${DR}/*`, capabilities, more));
    expect(await post(TOKEN, { id: name })).toBe(403);
  });

  it('accepts one approval for a rule that covers both', async () => {
    const { token } = await user(rule('sys/replication/*', 'update sudo', APPROVAL));
    const held = (await server.write(`${PERFORMANCE}/primary/enable`, {}, token)).wrap_info;
    await (await manager()).post('sys/control-group/authorize', { accessor: held.accessor });
    expect((await server.call({ method: 'POST', path: 'sys/wrapping/unwrap', token: held.token })).status).toBe(204);
  });

  it('needs no right to DR for its own sites, but for a DR secondary', async () => {
    const { post } = await user(rule('sys/*', 'read') + rule(`${PERFORMANCE}/*`, 'update sudo'));
    await server.write(`${DR}/primary/secondary-token`, { id: 'recovery' });
    expect(await post(TOKEN, { id: 'region' })).toBe(200);
    expect(await post(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'region' })).toBeLessThan(300);
    expect(await post(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'recovery' })).toBe(403);
  });
});

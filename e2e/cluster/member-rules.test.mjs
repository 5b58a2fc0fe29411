/** What a standby passes on and sees, and what a removed member may do, on two nodes. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { after, before, it } from 'node:test';
import { needsLinux } from '../../tools/test/linux-only.mjs';
import { eventually } from '../harness/program.mjs';
import { Site } from '../harness/sites.mjs';

let site, node;
before(async () => {
  site = await Site.start({ settings: 'user_lockout "userpass" { lockout_threshold = 1 }\n' });
  // Without a vote it stays the standby, however busy the machine is.
  node = await site.cluster.add('standby', { storageLines: '  retry_join_as_non_voter = true\n' });
  await site.cluster.ready();
});
after(() => site?.stop());

const post = (path, body) => site.must('POST', path, body);
const onStandby = (path, body, options) => site.request('POST', path, body, { node, ...options });
const newToken = async (fields, path = 'auth/token/create') => (await post(path, fields)).auth.client_token;

it("a forwarded write is checked against its client's address", { skip: needsLinux('127.0.0.7') }, async () => {
  await post('auth/token/roles/bound', { token_bound_cidrs: '127.0.0.7/32' });
  const headers = { 'x-vault-token': await newToken({ policies: ['default'] }, 'auth/token/create/bound') };
  const statusFrom = async (localAddress) => {
    const sent = request(`${node.url}/v1/cubbyhole/a`, { method: 'PUT', localAddress, headers, agent: false });
    const [response] = await once(sent.end('{"a":"b"}'), 'response');
    return response.resume().statusCode;
  };
  assert.deepEqual([await statusFrom('127.0.0.7'), await statusFrom('127.0.0.1')], [204, 403]);
});

it('a standby encrypts with the newest key, counts uses, and creates no key without the capability', async () => {
  await post('sys/mounts/transit', { type: 'transit' });
  const encrypt = (key, options) => onStandby(`transit/encrypt/${key}`, { plaintext: 'AA==' }, options);
  for (let version = 1; version < 5; version++) {
    assert.equal((await encrypt('k')).body.data.key_version, version);
    await post('transit/keys/k/rotate');
  }
  await post('sys/policies/acl/app', { policy: 'path "transit/encrypt/*" { capabilities = ["update"] }' });
  const token = await newToken({ policies: ['app'], num_uses: 2 });
  for (const status of [200, 200, 403]) assert.equal((await encrypt('k', { token })).status, status);
  assert.equal((await encrypt('missing', { token: await newToken({ policies: ['app'] }) })).status, 403);
});

it('the lockout of the configuration file applies in a namespace', async () => {
  await post('sys/namespaces/strict');
  await post('strict/sys/auth/userpass', { type: 'userpass' });
  await post('strict/auth/userpass/users/ann', { password: 'p' });
  const logIn = async (password) =>
    (await onStandby('strict/auth/userpass/login/ann', { password }, { token: '' })).status;
  assert.deepEqual([await logIn('wrong'), await logIn('p')], [400, 403]);
});

it('a namespace may allow only the private addresses that the root has opened', async () => {
  await post('sys/namespaces/tenant');
  await post('tenant/sys/mounts/pki', { type: 'pki' });
  const allow = async (address) =>
    (await onStandby('tenant/pki/config/acme', { allowed_internal_addresses: address })).status;
  const opening = { allowed_in_namespaces: '10.1.0.0/16' };
  assert.equal((await onStandby('tenant/sys/config/internal-addresses', opening)).status, 400);
  assert.equal(await allow('10.1.0.1'), 400);
  await post('sys/config/internal-addresses', opening);
  assert.deepEqual([await allow('10.1.0.1'), await allow('10.2.0.1')], [200, 400]);
});

it('a member joins no other cluster', async (t) => {
  const other = await Site.start();
  t.after(() => other.stop());
  const body = { leader_api_addr: other.nodes[0].url };
  await site.refuses('PUT', 'sys/storage/raft/join', body, 400, /already belongs to a cluster/, { token: '' });
});

it('a removed member seals itself, and cannot be unsealed after a restart', async () => {
  const { cluster } = site;
  await post('sys/storage/raft/remove-peer', { server_id: node.id });
  await eventually('it is sealed', async () => (await cluster.request(node, 'GET', 'sys/health')).body.sealed);
  await cluster.kill(node);
  await cluster.launch(node);
  assert.equal((await cluster.request(node, 'GET', 'sys/health')).status, 530);
  await site.refuses('PUT', 'sys/unseal', { key: cluster.keys[0] }, 400, /removed from its cluster/, { node });
});

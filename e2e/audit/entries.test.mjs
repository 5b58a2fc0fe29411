/** Members of audit entries that rules of log collectors read, as Vault writes them. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Agent, get } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { TestAuthority } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { freePort } from '../harness/program.mjs';

describe('entries of an audit device', () => {
  let authority;
  let cluster;
  let tlsPort;
  const ask = (method, path, options) => cluster.request(cluster.nodes[0], method, path, options);
  const entries = () => readFileSync(join(cluster.folder, 'audit.log'), 'utf8').trim().split('\n').map(JSON.parse);
  const hashOf = async (input) => (await ask('POST', 'sys/audit-hash/file', { body: { input } })).body.data.hash;
  const logIn = async () =>
    (await ask('POST', 'auth/userpass/login/bo', { token: null, body: { password: 'pw' } })).body.auth;
  /** Both entries of a request, and the body of its answer. */
  const told = async (...asked) => {
    const { body } = await ask(...asked);
    const [request, response] = entries().slice(-2);
    return { request, response, body };
  };

  before(async () => {
    authority = await TestAuthority.create();
    const { certFile, keyFile, caFile } = await authority.issue('server');
    tlsPort = await freePort();
    const settings = `listener "tcp" {
  address = "127.0.0.1:${tlsPort}"
  tls_cert_file = "${certFile}"
  tls_key_file = "${keyFile}"
  tls_client_ca_file = "${caFile}"
  tls_require_and_verify_client_cert = true
}
`;
    cluster = await Cluster.start({ nodes: 1, settings });
    await cluster.mountKv();
    for (const [path, body] of [
      ['sys/auth/userpass', { type: 'userpass' }],
      ['auth/userpass/users/ann', { password: 'pw', token_policies: 'own', token_no_default_policy: true }],
      ['auth/userpass/users/bo', { password: 'pw' }],
      ['sys/mounts/kv/tune', { audit_non_hmac_response_keys: 'error' }],
      ['kv/a', { a: 'b' }],
      ['sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } }],
    ])
      assert.equal((await ask('POST', path, { body })).status, 204, path);
  });
  after(async () => {
    await cluster?.stop();
    authority?.remove();
  });

  it('name who has logged in, and whether the login made the entity, also where its answer is wrapped', async () => {
    const login = { token: null, body: { password: 'pw' } };
    const { request, response, body } = await told('POST', 'auth/userpass/login/ann', login);
    assert.deepEqual(request.auth, { policy_results: { allowed: true }, token_type: 'default' });
    const { entity_created: isNew, ...caller } = response.auth;
    assert.deepEqual([isNew, response.response.auth], [true, caller]);
    assert.deepEqual(
      [caller.display_name, caller.entity_id, caller.metadata, caller.no_default_policy],
      ['userpass-ann', body.auth.entity_id, { username: 'ann' }, true],
    );
    const wrapped = await told('POST', 'auth/userpass/login/ann', { ...login, headers: { 'X-Vault-Wrap-TTL': '60' } });
    const { auth } = wrapped.response;
    assert.deepEqual([auth.display_name, auth.entity_created], ['userpass-ann', undefined]);
    // A password takes some milliseconds to check.
    assert.ok(response.time > request.time, 'an answer has a time of its own');
  });

  it('have the warnings of an answer, as hashes', async () => {
    const { response, body } = await told('POST', 'auth/token/create', { body: { policies: ['none'] } });
    assert.deepEqual(response.response.warnings, [await hashOf(body.warnings[0])]);
  });

  it('are two for a refusal, whose reason is the data of the answer, hashed though tuned; searches find one', async () => {
    for (const token of [null, 's.madeup', (await logIn()).client_token]) {
      const { request, response, body } = await told('GET', 'kv/a?x=canary', { token });
      // Only the client is told "invalid token" besides.
      const reason = body.errors[0].includes('invalid token') ? 'permission denied' : body.errors[0];
      assert.deepEqual([request.type, response.type, request.error], ['request', 'response', reason]);
      for (const member of ['auth', 'request', 'error']) assert.deepEqual(response[member], request[member]);
      assert.deepEqual(response.response.data, { error: await hashOf(reason) });
      assert.doesNotMatch(JSON.stringify(response), /canary/);
      const found = await ask('POST', 'sys/internal/audit/search', { body: { request_id: request.request.id } });
      assert.equal(found.body.data.entries.length, 1);
    }
    const failed = await told('POST', 'auth/userpass/login/bo', { token: null, body: { password: 'no' } });
    assert.deepEqual(failed.response.response.data, { error: await hashOf(failed.body.errors[0]) });
    assert.equal((await told('GET', 'sys/no-such-path')).response.response.data, undefined);
  });

  it('name who unwraps: the wrapping token, or a caller who brings one', async () => {
    const wrap = async () => (await ask('GET', 'kv/a', { headers: { 'X-Vault-Wrap-TTL': '60' } })).body.wrap_info;
    const { token, accessor } = await wrap();
    const own = await told('POST', 'sys/wrapping/unwrap', { token });
    const { auth } = own.response;
    assert.deepEqual(
      [auth.accessor, auth.policies, auth.remaining_uses, auth.policy_results, own.request.auth],
      [await hashOf(accessor), ['response-wrapping'], 1, { allowed: true }, auth],
    );
    const spent = await told('POST', 'sys/wrapping/unwrap', { token });
    assert.deepEqual(spent.response.auth, { token_type: 'default' });
    const brought = { token: (await logIn()).client_token, body: { token: (await wrap()).token } };
    const refused = (await told('POST', 'sys/wrapping/rewrap', brought)).response;
    assert.deepEqual(
      [refused.error, refused.auth.display_name, refused.auth.policy_results],
      ['permission denied', 'userpass-bo', undefined],
    );
    assert.equal((await told('POST', 'sys/wrapping/unwrap', brought)).response.auth.display_name, 'userpass-bo');
  });

  it('tell when a token that is renewed was made', async () => {
    const { client_token: token, accessor } = await logIn();
    const own = (await told('POST', 'auth/token/renew-self', { token })).response;
    const made = own.auth.token_issue_time;
    assert.match(made, /^\d{4}-.*:\d\dZ$/);
    assert.equal(own.response.auth.token_issue_time, made);
    const { auth } = (await told('POST', 'auth/token/renew-accessor', { body: { accessor } })).response.response;
    assert.deepEqual([auth.token_issue_time, auth.client_token], [made, undefined]);
  });

  it('name the mount with its namespace and version, also where the answer is empty; searches find it', async () => {
    const headers = { 'X-Vault-Namespace': 'team' };
    await ask('POST', 'sys/namespaces/team', { body: {} });
    const token = (await ask('POST', 'auth/token/create', { headers, body: { policies: ['x'] } })).body.auth;
    const version = (await ask('GET', 'sys/mounts/kv')).body.data.running_plugin_version;
    const written = { headers, token: token.client_token, body: { a: 'b' } };
    const { request, response, auth } = (await told('POST', 'cubbyhole/a', written)).response;
    assert.deepEqual(
      [request.mount_point, response.mount_point, response.mount_type],
      ['team/cubbyhole/', 'team/cubbyhole/', 'ns_cubbyhole'],
    );
    assert.deepEqual([request.mount_running_version, response.mount_running_plugin_version], [version, version]);
    assert.equal(auth.policy_results.granting_policies[0].namespace_path, 'team/');
    const found = await ask('POST', 'sys/internal/audit/search', { headers, body: { mount: 'cubbyhole/' } });
    assert.deepEqual(
      found.body.data.entries.map(({ entry }) => entry.request.id),
      [request.id],
    );
  });

  it("have the serial number of each client's own certificate, also where clients get the same answer", async () => {
    for (const name of ['one', 'other']) {
      const { certFile, keyFile, caFile } = await authority.issue(name);
      const [cert, key, ca] = [certFile, keyFile, caFile].map((file) => readFileSync(file));
      const serial = BigInt(`0x${new X509Certificate(cert).serialNumber}`).toString();
      const agent = new Agent({ cert, key, ca, keepAlive: true, maxSockets: 1 });
      const options = { agent, headers: { 'X-Vault-Token': cluster.token } };
      // The whole way, as an answer that is kept, and as one that is known by its bytes.
      for (let round = 0; round < 4; round++) {
        const { request_id: id } = await new Promise((resolve, reject) =>
          get(`https://127.0.0.1:${tlsPort}/v1/kv/a`, options, (answer) => resolve(json(answer))).on('error', reject),
        );
        const last = entries().slice(-2);
        assert.deepEqual(
          last.map(({ type, request }) => [type, request.id, request.client_certificate_serial_number]),
          ['request', 'response'].map((type) => [type, id, serial]),
        );
      }
      agent.destroy();
    }
  });
});

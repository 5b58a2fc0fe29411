/** What listeners hide, confine and limit, on the active node and through a standby. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, call, cleanEnvironment, must } from '../harness/cluster.mjs';
import { coffer, eventually, freePort } from '../harness/program.mjs';

const LOOPBACK = String.raw`{{ GetAllInterfaces | include \"flags\" \"loopback\" | include \"type\" \"IPv4\" | attr \"address\" }}`;
const certificateHeader = (proxies, decoders) => `x_forwarded_for_authorized_addrs = "${proxies}"
  x_forwarded_for_reject_not_present = false
  x_forwarded_for_reject_not_authorized = false
  x_forwarded_for_client_cert_header = "X-Cert"
  x_forwarded_for_client_cert_header_decoders = "${decoders}"`;
const LISTENERS = {
  redacting: 'redact_version = true redact_addresses = true redact_cluster_name = true',
  closed: 'disable_unauthed_rekey_endpoints = true',
  chroot: 'chroot_namespace = "team"',
  limited: `max_json_string_value_length = 10 max_json_object_entry_count = 3 max_json_array_element_count = 2
    max_json_token = 14 max_token_header_size = 200 disable_replication_status_endpoints = true`,
  nginx: certificateHeader('127.0.0.1', 'URL,DER'),
  traefik: certificateHeader('127.0.0.1', 'BASE64'),
  untrusted: certificateHeader('192.0.2.1', 'BASE64'),
};

describe('listeners', () => {
  const ports = new Map();
  const url = (node, name) => `http://127.0.0.1:${ports.get(`${node.id} ${name}`)}`;
  let cluster;
  let active;
  let standby;
  let token;
  const root = (method, path, body) => must({ url: active.url, token }, method, path, body);

  before(async () => {
    for (const id of ['node-1', 'node-2'])
      for (const name of Object.keys(LISTENERS)) ports.set(`${id} ${name}`, await freePort());
    const settings = ({ id, folder }) =>
      [
        'enable_unauthenticated_access = ["rekey"]',
        'enable_response_header_hostname = true enable_response_header_raft_node_id = true',
        `listener "unix" { address = "${join(folder, 'api.sock')}" socket_mode = "660" socket_group = "${process.getgid()}" }`,
        ...Object.entries(LISTENERS).map(
          ([name, lines]) =>
            `listener "tcp" { address = "${LOOPBACK}:${ports.get(`${id} ${name}`)}" tls_disable = true\n${lines} }`,
        ),
      ].join('\n');
    cluster = await Cluster.start({ nodes: 2, settings });
    ({ token } = cluster);
    active = await cluster.active();
    [standby] = await cluster.standbys();
  });
  after(() => cluster?.stop());

  it('redact for callers without a valid token', async () => {
    for (const node of [active, standby]) {
      const read = async (path, as) => (await call(url(node, 'redacting'), 'GET', path, { token: as })).body;
      for (const as of [token, undefined, 'wrong', token, undefined]) {
        const [seal, health, leader] = await Promise.all(
          ['sys/seal-status', 'sys/health', 'sys/leader'].map((path) => read(path, as)),
        );
        const hidden = [seal.version, seal.build_date, health.version, leader.leader_address];
        hidden.push(
          seal.commit_date,
          leader.leader_cluster_address,
          seal.cluster_name ?? '',
          health.cluster_name ?? '',
        );
        assert.deepEqual(new Set(hidden.map((text) => text === '')), new Set([as !== token]), JSON.stringify(hidden));
      }
    }
    const unsealed = await call(url(active, 'redacting'), 'PUT', 'sys/unseal', { body: { key: cluster.keys[0] } });
    assert.equal(unsealed.body.version, '');
    // A redirect would name the leader.
    const headers = { 'x-vault-no-request-forwarding': 'true' };
    assert.equal((await call(url(standby, 'redacting'), 'POST', 'cubbyhole/a', { headers, body: {} })).status, 403);
    assert.equal((await call(url(active, 'redacting'), 'GET', 'sys/internal/specs/openapi')).body.info.version, '');
    assert.notEqual((await call(active.url, 'GET', 'sys/health')).body.version, '');
  });

  it('redact help, and what a standby forwards', async () => {
    for (const node of [active, standby])
      for (const headers of [{}, { 'x-vault-forward': 'active-node' }]) {
        const read = async (path) => (await call(url(node, 'redacting'), 'GET', path, { headers })).body;
        assert.equal((await read('sys/internal/specs/openapi')).info.version, '');
        for (const path of ['health', 'seal-status', 'leader', 'init'])
          assert.equal((await read(`sys/${path}?help=1`)).openapi?.info.version, '', path);
      }
  });

  it('confine requests to the chroot namespace', async () => {
    assert.equal((await call(url(active, 'chroot'), 'GET', 'sys/health')).status, 200);
    assert.equal((await call(url(active, 'chroot'), 'GET', 'sys/mounts', { token })).status, 404);
    for (const path of ['sys/namespaces/team', 'sys/namespaces/other', 'team/sys/namespaces/app'])
      await root('POST', path, {});
    for (const namespace of ['', 'team/', 'other/', 'team/app/']) {
      await root('POST', `${namespace}sys/mounts/kv`, { type: 'kv' });
      await root('POST', `${namespace}kv/where`, { namespace });
    }
    for (const node of [active, standby]) {
      const where = async (base, path, headers) => {
        const { status, body } = await call(base, 'GET', path, { token, headers });
        return body?.data?.namespace ?? status;
      };
      const inside = url(node, 'chroot');
      // The same bytes at both listeners, often enough for their responses to be kept.
      for (let round = 0; round < 4; round++) {
        assert.equal(await where(node.url, 'kv/where', { host: 'coffer' }), '');
        assert.equal(await where(inside, 'kv/where', { host: 'coffer' }), 'team/');
      }
      assert.equal(await where(inside, 'app/kv/where'), 'team/app/');
      assert.equal(await where(inside, 'other/kv/where'), 404);
      for (const [header, expected] of Object.entries({ app: 'team/app/', root: 'team/', '/': 'team/', other: 404 }))
        assert.equal(await where(inside, 'kv/where', { 'x-vault-namespace': header }), expected, header);
      assert.equal(await where(inside, 'kv/where', { 'x-vault-namespace': '../other' }), 404);
      const headers = { 'x-vault-no-request-forwarding': 'true' };
      assert.equal((await call(inside, 'POST', 'kv/new', { token, headers, body: { by: node.id } })).status, 204);
      assert.equal((await root('GET', 'team/kv/new')).data.by, node.id);
      for (const path of ['sys/audit', 'sys/storage/raft/configuration', 'sys/rekey/init', 'sys/init'])
        assert.ok((await call(inside, 'GET', path, { token })).status >= 400, path);
    }
    assert.equal((await call(active.url, 'GET', 'kv/new', { token })).status, 404);
  });

  it('keep wrapping tokens of other namespaces out of the chroot', async () => {
    const headers = { 'x-vault-wrap-ttl': '10m' };
    const wrap = async (path) => (await call(active.url, 'GET', path, { token, headers })).body.wrap_info.token;
    for (const node of [active, standby]) {
      const ask = (path, options) => call(url(node, 'chroot'), 'POST', `sys/wrapping/${path}`, options);
      for (const outside of [await wrap('kv/where'), await wrap('other/kv/where')]) {
        for (const path of ['lookup', 'rewrap', 'unwrap'])
          assert.equal((await ask(path, { token, body: { token: outside } })).status, 400, path);
        assert.equal((await ask('unwrap', { token: outside })).status, 400);
        assert.equal((await call(node.url, 'POST', 'sys/wrapping/unwrap', { token: outside })).status, 200);
      }
      assert.equal((await ask('unwrap', { token: await wrap('team/app/kv/where') })).body.data.namespace, 'team/app/');
      const acl = await call(url(node, 'chroot'), 'GET', 'sys/internal/ui/resultant-acl', { token });
      assert.equal(acl.body.data.chroot_namespace, 'team/');
      assert.equal((await call(url(node, 'chroot'), 'GET', 'sys/ha-status', { token })).status, 404);
    }
  });

  it('give out nothing that was wrapped in a namespace while it is locked', async () => {
    const headers = { 'x-vault-wrap-ttl': '10m' };
    const wrapped = (await call(active.url, 'GET', 'other/kv/where', { token, headers })).body.wrap_info.token;
    const ask = (path) => call(standby.url, 'POST', `sys/wrapping/${path}`, { token, body: { token: wrapped } });
    const { data } = await root('POST', 'sys/namespaces/api-lock/lock/other', {});
    for (const path of ['lookup', 'rewrap', 'unwrap']) assert.equal((await ask(path)).status, 503, path);
    await root('POST', 'sys/namespaces/api-lock/unlock/other', { unlock_key: data.unlock_key });
    assert.equal((await ask('unwrap')).body.data.namespace, 'other/');
  });

  it('limit JSON bodies and tokens', async () => {
    const write = (body, as = token) => call(url(standby, 'limited'), 'POST', 'cubbyhole/a', { token: as, body });
    assert.equal((await write({ a: '1234567890', b: [1, 2], c: ',[,' })).status, 204);
    for (const [body, setting] of [
      [{ a: 'éééééé' }, 'string_value_length'],
      [{ a: 1, b: 1, c: 1, d: 1 }, 'object_entry_count'],
      [{ a: [1, 2, 3] }, 'array_element_count'],
      [{ a: [[1, 2], [1]], b: [100] }, 'token'],
    ]) {
      const { status, body: said } = await write(body);
      assert.equal(status, 400);
      assert.match(said.errors[0], new RegExp(`max_json_${setting}`));
    }
    assert.match((await write({}, 'a'.repeat(201))).body.errors[0], /maximum allowed header size of 200 bytes/);
    assert.equal((await call(url(active, 'limited'), 'GET', 'sys/replication/status')).status, 404);
  });

  it('take a client certificate from the header of a trusted proxy only', async () => {
    const file = join(cluster.folder, 'client.pem');
    const subject = ['-subj', '/CN=client', '-addext', 'extendedKeyUsage=clientAuth'];
    spawnSync('openssl', [
      'req',
      '-x509',
      '-newkey',
      'ed25519',
      '-nodes',
      '-keyout',
      `${file}.key`,
      '-out',
      file,
      ...subject,
    ]);
    const pem = readFileSync(file, 'utf8');
    const der = new X509Certificate(pem).raw.toString('base64');
    await root('POST', 'sys/auth/cert', { type: 'cert' });
    await root('POST', 'auth/cert/certs/client', { certificate: pem });
    const login = (node, name, text, more = { 'x-forwarded-for': '10.0.0.1' }) =>
      call(url(node, name), 'POST', 'auth/cert/login', { headers: { 'x-cert': text, ...more } });
    for (const node of [active, standby]) {
      await eventually('a login', async () => (await login(node, 'traefik', der)).status === 200, 20_000);
      assert.equal((await login(node, 'nginx', encodeURIComponent(pem))).body.auth.metadata.common_name, 'client');
      assert.equal((await login(node, 'untrusted', der)).status, 400);
      assert.equal((await login(node, 'traefik', der, {})).status, 400);
      assert.match((await login(node, 'nginx', der)).body.errors[0], /x-cert: expected a client certificate/);
      assert.equal((await login(node, 'traefik', der.slice(0, 100))).status, 400);
    }
  });

  it('open the endpoints of enable_unauthenticated_access and no others, and name their node', async () => {
    assert.equal((await call(standby.url, 'GET', 'sys/rekey/init')).status, 200);
    const { status, headers } = await call(standby.url, 'GET', 'sys/generate-root/attempt');
    assert.ok(status >= 400);
    assert.deepEqual([headers.get('x-vault-hostname'), headers.get('x-vault-raft-node-id')], [hostname(), standby.id]);
  });

  it('keep them closed at a listener that disables them', async () => {
    for (const node of [active, standby])
      assert.equal((await call(url(node, 'closed'), 'GET', 'sys/rekey/init')).status, 403);
  });

  it('close them again at SIGHUP', async () => {
    writeFileSync(standby.configFile, readFileSync(standby.configFile, 'utf8').replace('["rekey"]', '[]'));
    standby.process.signal('SIGHUP');
    await eventually('rekey is closed', async () => (await call(standby.url, 'GET', 'sys/rekey/init')).status >= 400);
  });

  it('serve the CLI at a Unix socket, where no token bound to addresses is valid', async () => {
    const path = join(standby.folder, 'api.sock');
    assert.equal(statSync(path).mode & 0o777, 0o660);
    const run = (as, ...args) =>
      spawnSync(coffer, args, {
        env: { ...cleanEnvironment(), VAULT_ADDR: `unix://${path}`, VAULT_TOKEN: as },
        encoding: 'utf8',
      });
    assert.equal(run(token, 'write', 'cubbyhole/unix', 'a=b').status, 0);
    assert.equal(run(token, 'read', '-field=a', 'cubbyhole/unix').stdout, 'b');
    await root('POST', 'auth/token/roles/bound', { token_bound_cidrs: ['0.0.0.0/0'] });
    const { auth } = await root('POST', 'auth/token/create/bound', { policies: ['default'], ttl: '1h' });
    assert.match(run(auth.client_token, 'token', 'lookup').stderr, /permission denied/);
    await root('POST', 'sys/auth/userpass', { type: 'userpass' });
    await root('POST', 'auth/userpass/users/ann', { password: 'pw', token_strictly_bind_ip: true });
    assert.match(run('', 'write', 'auth/userpass/login/ann', 'password=pw').stderr, /token_strictly_bind_ip/);
  });

  it('start again after a kill, and cannot be unsealed through the chroot', async () => {
    await standby.process.end('SIGKILL');
    await cluster.launch(standby);
    const inside = url(standby, 'chroot');
    await eventually('the listener', async () => (await call(inside, 'GET', 'sys/seal-status')).body.sealed);
    assert.equal((await call(inside, 'PUT', 'sys/unseal', { body: { key: cluster.keys[0] } })).status, 503);
    assert.equal((await call(standby.url, 'GET', 'sys/seal-status')).body.sealed, true);
  });
});

/** What proxies send, and what test harnesses read, with the program linked as `vault`. Statuses are Vault 2.0.1's. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { ServerProcess, call, cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually, freePort } from '../harness/program.mjs';

const folder = mkdtempSync(join(tmpdir(), 'coffer-harness-'));
const vault = join(folder, 'vault');
const token = 'root';
let server;

before(async () => {
  symlinkSync(coffer, vault);
  server = await startDevServer({ command: [vault, 'server'], env: { COFFER_HYPHENATED_VERSION: 'true' } });
  await eventually('the banner', () => server.process.log.includes('Development mode should NOT'));
});
after(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true });
});

function send(line, headers = [], body = '', url = server.url) {
  const socket = connect(new URL(url).port, '127.0.0.1');
  socket.write([`${line} HTTP/1.1`, 'Host: localhost', 'Connection: close', ...headers, '', body].join('\r\n'));
  return text(socket);
}
const statusOf = async (...request) => Number((await send(...request)).split(' ')[1]);

describe('requests of proxies', () => {
  const LOOKUP = 'GET /v1/auth/token/lookup-self';
  const TOKEN = `X-Vault-Token: ${token}`;
  const BEARER = `Authorization: Bearer ${token}`;
  for (const [status, ...request] of [
    [307, 'OPTIONS /'],
    [200, 'OPTIONS /ui/'],
    [200, 'OPTIONS *'],
    [405, 'OPTIONS /v1/sys/health'],
    [201, 'GET HTTPS://a.test:8200/v1/sys/health?activecode=201'],
    [200, 'LIST http://[::1]/v1/sys/policies/acl', [TOKEN]],
    [403, 'LIST http://a.test/v1/sys/policies/acl'],
    [400, 'GET http://a.test/v1/./sys/health'],
    [200, LOOKUP, [TOKEN, TOKEN]],
    [200, LOOKUP, [TOKEN, 'X-Vault-Token: other']],
    [403, LOOKUP, ['X-Vault-Token: other', TOKEN]],
    [200, LOOKUP, ['X-Vault-Token:', BEARER]],
    [200, LOOKUP, ['Authorization: Basic eDp5', BEARER]],
    [200, LOOKUP, [TOKEN, 'X-Vault-Wrap-TTL: 5', 'X-Vault-Wrap-TTL: 5']],
    [200, LOOKUP, [TOKEN, 'X-Vault-Namespace: root', 'X-Vault-Namespace: root']],
    [
      204,
      'PUT /v1/cubbyhole/a',
      [TOKEN, 'Transfer-Encoding: chunked'],
      '0000000000000007;a=b\r\n{"a":1}\r\n0\r\nA: b\r\n\r\n',
    ],
  ])
    it(JSON.stringify(request), async () => assert.equal(await statusOf(...request), status));

  it('cannot override the namespace that a proxy appends', async () => {
    assert.equal(await statusOf(LOOKUP, [TOKEN, 'X-Vault-Namespace: root', 'X-Vault-Namespace: team']), 404);
  });
});

async function assertNamesRuntime(log, metricsUrl) {
  const { node, openssl } = process.versions;
  for (const line of [`Node.js: ${node}\n`, `OpenSSL: ${openssl}\n`]) assert.ok(log.includes(line), line);
  const metrics = await fetch(`${metricsUrl}?format=prometheus`, { headers: { 'X-Vault-Token': token } });
  const [series] = /^vault_runtime_info.*/m.exec(await metrics.text()) ?? [];
  assert.equal(series, `vault_runtime_info{node_version="${node}",openssl_version="${openssl}"} 1`);
}

describe('harnesses', () => {
  it('find the Node.js and OpenSSL versions in the banner and a metric', () =>
    assertNamesRuntime(server.process.log, `${server.url}/v1/sys/metrics`));

  it('find the lines that they wait for', () => {
    for (const line of [
      '==> Vault server configuration:',
      `Api Address: ${server.url}\n`,
      '==> Vault server started! Log data will stream in below:',
      '==> Coffer server started!',
      'core: post-unseal setup complete',
      'core: vault is unsealed',
    ])
      assert.ok(server.process.log.includes(line), line);
  });

  it('can use the agent as soon as it says that it has started', async (t) => {
    const address = `127.0.0.1:${await freePort()}`;
    const config = join(folder, 'agent.hcl');
    writeFileSync(
      config,
      `vault { address = "${server.url}/" }\ncache {}\nlistener "tcp" { address = "${address}" tls_disable = true }`,
    );
    const agent = new ServerProcess([vault, 'agent', `-config=${config}`], join(folder, 'agent.log'));
    t.after(() => agent.end());
    await eventually('the agent has started', () => agent.log.includes('==> Vault Agent started!'));
    await assertNamesRuntime(agent.log, `http://${address}/agent/v1/metrics`);
    const twice = Array(2).fill(`X-Vault-Token: ${token}`);
    assert.equal(await statusOf('GET /v1/auth/token/lookup-self', twice, '', `http://${address}`), 200);
  });

  it('can ask for a version with three dot-separated parts', async () => {
    for (const path of ['sys/health', 'sys/seal-status'])
      assert.match((await call(server.url, 'GET', path)).body.version, /^\d+\.\d+\.\d+\+coffer-\d+-\d+-\d+-ent$/);
  });

  it('find mount_type in the JSON of the CLI, unless it is empty', () => {
    const env = { ...cleanEnvironment(), VAULT_ADDR: server.url, VAULT_TOKEN: token, VAULT_FORMAT: 'json' };
    const typeOf = (line) => JSON.parse(execFileSync(vault, line.split(' '), { env })).mount_type;
    const lines = ['kv put secret/a a=b', 'kv get secret/a', 'token create', 'token create -wrap-ttl=5'];
    assert.deepEqual(lines.map(typeOf), ['kv', 'kv', 'token', undefined]);
  });

  it('can send the audit log to standard error', async () => {
    const body = { type: 'file', options: { file_path: '/dev/stderr' } };
    assert.equal((await call(server.url, 'PUT', 'sys/audit/file', { token, body })).status, 204);
    await call(server.url, 'GET', 'cubbyhole/audited', { token });
    assert.match(server.process.log, /"path":"cubbyhole\/audited"/);
  });
});

/**
 * Secrets in every field, header and error path of requests, while all that tells of requests is on: the log at its
 * lowest level, in a file and live, metrics in all forms, traces, profiles. None of it has one of them.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, cleanEnvironment } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';

const CANARY = 'canary7f3a';

describe('a node that tells all it may', () => {
  const told = { statsd: '', otlp: '', monitor: '' };
  let cluster;
  let node;
  let statsd;
  let collector;
  let monitor;
  let folder;
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-canary-'));
    statsd = createSocket('udp4', (message) => (told.statsd += message)).bind(0, '127.0.0.1');
    collector = createServer((request, response) => {
      request.on('data', (piece) => (told.otlp += piece)).on('end', () => response.end('{}'));
    }).listen(0, '127.0.0.1');
    await Promise.all([once(statsd, 'listening'), once(collector, 'listening')]);
    cluster = await Cluster.start({
      nodes: 1,
      settings: `log_level = "trace"
log_file = "${join(folder, 'server.log')}"
telemetry {
  dogstatsd_addr = "127.0.0.1:${statsd.address().port}"
  dogstatsd_tags = ["env:test"]
  otlp_endpoint = "http://127.0.0.1:${collector.address().port}"
}
`,
    });
    [node] = cluster.nodes;
    const env = { ...cleanEnvironment(), HOME: folder, VAULT_ADDR: node.url, VAULT_TOKEN: cluster.token };
    monitor = spawn(coffer, ['monitor', '-log-level=trace'], { env });
    monitor.stdout.on('data', (text) => (told.monitor += text));
  });
  after(async () => {
    monitor?.kill();
    statsd?.close();
    collector?.close().closeAllConnections();
    await cluster?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('tells no value that a client sent', async () => {
    const ask = (method, path, body, headers = {}) => cluster.request(node, method, path, { body, headers });
    await eventually('the monitor', async () => {
      // it writes a line
      node.process.signal('SIGUSR2');
      return told.monitor !== '';
    });
    await ask('PUT', 'sys/mounts/kv', { type: 'kv' });
    await ask('POST', 'sys/auth/userpass', { type: 'userpass' });
    await ask('POST', 'auth/userpass/users/ann', { password: CANARY });
    const headers = { 'X-Canary': CANARY, Cookie: CANARY, Referer: CANARY, traceparent: `00-${CANARY}-1-01` };
    const requests = [
      ['PUT', `kv/${CANARY}`, { [CANARY]: CANARY }],
      ['GET', `kv/${CANARY}`],
      ['GET', `kv/missing?${CANARY}=${CANARY}`],
      ['POST', 'auth/userpass/login/ann', { password: CANARY }],
      ['POST', 'auth/userpass/login/ann', { password: `wrong${CANARY}` }],
      ['POST', `auth/userpass/login/${CANARY}`, { password: CANARY }],
      ['PUT', 'sys/policies/acl/p', { policy: `path "${CANARY}" { capabilities = ["${CANARY}"] }` }],
      ['PUT', 'sys/mounts/x', { type: CANARY }],
      ['PUT', 'sys/mounts/y', { type: 'kv', config: { default_lease_ttl: CANARY } }],
      ['PUT', 'sys/unseal', { key: CANARY }],
      ['POST', 'auth/token/lookup', { token: CANARY }],
      ['GET', `${CANARY}/${CANARY}`],
      ['PUT', 'cubbyhole/a', CANARY],
    ];
    for (const [method, path, body] of requests) {
      const { status } = await ask(method, path, body, headers);
      assert.notEqual(status, 500, path);
      await cluster.request(node, method, path, { body, headers, token: `hvs.${CANARY}` });
    }
    await fetch(`${node.url}/v1/kv/a`, {
      method: 'POST',
      body: `{"${CANARY}`,
      headers: { 'X-Vault-Token': cluster.token },
    });
    const { body: prometheus } = await ask('GET', 'sys/metrics?format=prometheus');
    const { body: json } = await ask('GET', 'sys/metrics');
    const { body: profile } = await ask('GET', 'sys/pprof/profile?seconds=1');
    const { body: allocations } = await ask('GET', 'sys/pprof/allocs?seconds=1');
    assert.ok(profile.nodes.length > 0 && allocations.head);
    await eventually('all collectors', async () =>
      [
        told.otlp.includes('resourceSpans'),
        told.otlp.includes('resourceMetrics'),
        told.statsd.includes('|#env:test'),
      ].every(Boolean),
    );
    const all = {
      ...told,
      log: node.process.log,
      file: readFileSync(join(folder, 'server.log'), 'utf8'),
      prometheus,
      json: JSON.stringify(json),
      profiles: JSON.stringify([profile, allocations]),
    };
    for (const [name, text] of Object.entries(all)) {
      assert.ok(text.length > 100, `${name} tells nothing`);
      const at = text.indexOf(CANARY);
      assert.equal(at, -1, `${name}: ${text.slice(Math.max(0, at - 200), at + 50)}`);
    }
  });

  it('has commands for those who look after it', async () => {
    const run = async (...args) => {
      const { code, stdout, stderr } = await cluster.cli(node, args);
      assert.equal(code, 0, stdout + stderr);
      return stdout;
    };
    assert.match(await run('version-history'), /^Version +Installation Time +Commit Date\n/);
    const { body } = await cluster.request(node, 'POST', 'auth/userpass/login/ann', { body: { password: CANARY } });
    await cluster.request(node, 'GET', 'auth/token/lookup-self', { token: body.auth.client_token });
    assert.match(await run('operator', 'usage'), /^Total +1 +0 +1$/m);
    assert.match(await run('token', 'list', '-never-expires'), / root +root +\S+ +never +\S/m);
    assert.match(await run('token', 'list', '-owner=userpass-ann'), /userpass-ann +default.* ann \(userpass\)$/m);
    assert.match(await run('token', 'list', '-policy=nobodys'), /^No tokens found for -policy="nobodys"$/m);
    const output = join(folder, 'bundle');
    const targets = ['-target=host', '-target=metrics', '-target=server-status'];
    assert.match(await run('debug', '-duration=1s', `-output=${output}`, '-compress=false', ...targets), /Success!/);
    const index = JSON.parse(readFileSync(join(output, 'index.json'), 'utf8'));
    assert.deepEqual([index.errors, index.files.includes('metrics.json')], [[], true]);
    assert.equal(JSON.parse(readFileSync(join(output, 'health.json'), 'utf8')).length, 2);
  });
});

/** Production checks whose remedy needs the CLI, a configuration or other nodes. The rest: production-checks.spec.ts. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { OffsetClock } from '../../libs/testing/dist/store/offset-clock.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { Site, link, staticSeal } from '../harness/sites.mjs';
import { check, runCommand } from './condition-test.mjs';

let shared;
before(async () => (shared = await Cluster.start({ nodes: 1 })));
after(() => shared.stop());

async function start(t, options) {
  const cluster = await Cluster.start({ nodes: 1, ...options });
  t.after(() => cluster.stop());
  return cluster;
}

/** Asks the last node, which is a standby if there is one. */
const until = (cluster, code, result, message = /^/) =>
  eventually(
    `${code} is ${result}`,
    async () => {
      const { body } = await cluster.request(cluster.nodes.at(-1), 'GET', 'sys/checks');
      const found = body.data?.checks.find((one) => one.code === code);
      assert.equal(found?.result, result, JSON.stringify(found ?? body));
      assert.match(found.findings.map((one) => one.message).join(), message);
      return found.findings;
    },
    30_000,
  );

/** @param run causes the failure, calls `fails`, and follows the remedy */
function checkTest(code, run, options) {
  test(`${code} fails, and passes after its remedy`, async (t) => {
    const cluster = options ? await start(t, options) : shared;
    await run({ t, cluster, node: cluster.nodes[0], fails: (message) => until(cluster, code, 'failed', message) });
    await until(cluster, code, 'passed');
  });
}

const edit = (node, from, to) =>
  writeFileSync(node.configFile, readFileSync(node.configFile, 'utf8').replace(from, to));

async function reconfigure(cluster, from, to) {
  const [node] = cluster.nodes;
  await node.process.end();
  edit(node, from, to);
  await cluster.restart(node);
}

function issueCertificate(cluster, days) {
  const request = `req -x509 -newkey ed25519 -nodes -days ${days} -subj /CN=node -addext subjectAltName=IP:127.0.0.1`;
  execFileSync('openssl', `${request} -keyout key.pem -out cert.pem`.split(' '), {
    cwd: cluster.folder,
    stdio: 'pipe',
  });
  cluster.ca = readFileSync(join(cluster.folder, 'cert.pem'));
}

function useTls(cluster, days) {
  const { folder, nodes } = cluster;
  issueCertificate(cluster, days);
  nodes[0].url = nodes[0].url.replace('http:', 'https:');
  return reconfigure(
    cluster,
    /tls_disable.*/,
    `tls_cert_file = "${folder}/cert.pem"\ntls_key_file = "${folder}/key.pem"`,
  );
}

test('prints the checks, and leaves acknowledged ones out of the exit code', async () => {
  const [node] = shared.nodes;
  const cli = (...args) => shared.cli(node, ['operator', 'check', ...args]);
  const { checks, exitCode } = await check(shared, node);
  assert.equal(exitCode, 2);
  assert.equal((await cli('-conditions-only')).code, 0);
  for (const { code } of checks.filter((one) => one.code !== 'tls'))
    await shared.must('POST', `sys/checks/acknowledgements/${code}`, { reason: 'a test' });
  assert.equal((await cli('acknowledge', '-reason=a sidecar', '-ttl=1h', 'tls')).code, 0);
  const accepted = await cli();
  assert.equal(accepted.code, 0, accepted.stdout);
  assert.match(accepted.stdout, /^PASSED +production-mode: /m);
  assert.match(accepted.stdout, /^FAILED +tls: .*\n.*no TLS\.\n +Acknowledged by root at \S+, until \S+: a sidecar$/m);
  await cli('unacknowledge', 'tls');
  assert.match((await cli()).stdout, /Remedy: +Replace tls_disable[^]*^Result: failed\. .* 1 failed/m);
});

test('is unknown without the right to run the checks', async () => {
  await shared.must('POST', 'sys/policy/on-call', { policy: 'path "sys/conditions" { capabilities = ["read"] }' });
  const { auth } = await shared.must('POST', 'auth/token/create', { policies: ['on-call'] });
  const { exitCode, errors } = await check(shared, shared.nodes[0], auth.client_token);
  assert.equal(exitCode, 3);
  assert.match(errors.join(), /needs read and sudo on sys\/checks/);
});

checkTest(
  'tls',
  async ({ cluster, fails }) => {
    await fails(/has no TLS/);
    await useTls(cluster, 90);
  },
  {},
);

checkTest(
  'listener-certificates',
  async ({ cluster, node, fails }) => {
    await useTls(cluster, 29);
    await fails(/is valid until/);
    issueCertificate(cluster, 31);
    node.process.signal('SIGHUP');
  },
  {},
);

checkTest('default-ttl', async ({ cluster, fails }) => {
  const [{ remedy }] = await fails(/768 hours/);
  await reconfigure(cluster, /$/, `${/default_lease_ttl = "\w+"/.exec(remedy)}\n`);
});

checkTest('sensitive-endpoints', async ({ cluster, node, fails }) => {
  await reconfigure(cluster, /$/, 'raw_storage_endpoint = true\n');
  await fails(/^raw_storage_endpoint is set\.$/);
  edit(node, /$/, 'enable_unauthenticated_access = ["rekey"]\n');
  node.process.signal('SIGHUP');
  await fails(/allows unauthenticated-rekey/);
  await reconfigure(cluster, /raw_storage_endpoint.*/s, '');
});

checkTest('plugin-directory', async ({ cluster, fails }) => {
  await reconfigure(cluster, /$/, `plugin_directory = "${mkdtempSync(join(cluster.folder, 'plugins-'))}"\n`);
  await fails(/is writable/);
  await reconfigure(cluster, /plugin_directory.*/, '');
});

checkTest('quorum', async ({ cluster, fails }) => {
  await cluster.add('node-2');
  await fails(/tolerance is 0/);
  await cluster.add('node-3');
});

checkTest('audit', async ({ cluster, fails }) => {
  const enable = (name, options) =>
    cluster.must('PUT', `sys/audit/${name}`, {
      type: 'file',
      options: { file_path: join(cluster.folder, `${name}.log`), ...options },
    });
  await enable('nowhere', { file_path: 'discard' });
  await fails(/No audit device/);
  await enable('filtered', { filter: 'operation == "delete"' });
  await fails(/has a filter/);
  await cluster.must('DELETE', 'sys/audit/filtered');
  await enable('first');
  await fails(/only one/);
  await enable('second');
});

checkTest('quotas', async ({ cluster, node, fails }) => {
  for (const { command } of await fails(/rate-limit.*lease-count/)) await runCommand(command, { cluster, node });
});

checkTest('key-shares', async ({ cluster, fails }) => {
  await fails(/threshold is 1/);
  const { nonce } = await cluster.must('PUT', 'sys/rekey/init', { secret_shares: 3, secret_threshold: 2 });
  await cluster.must('PUT', 'sys/rekey/update', { nonce, key: cluster.keys[0] });
});

const ADMIN = 'path "*" { capabilities = ["create", "read", "update", "list", "sudo"] }';

checkTest('root-tokens', async ({ cluster, node, fails }) => {
  await cluster.must('POST', 'sys/policy/admin', { policy: ADMIN });
  await cluster.must('POST', 'auth/token/create-orphan', { ttl: '1h' });
  cluster.token = (await cluster.must('POST', 'auth/token/create-orphan', { policies: ['admin'] })).auth.client_token;
  for (const { command } of await fails(/accessor.*accessor/)) await runCommand(command, { cluster, node });
});

test('is unknown for a node that is down, and then rejects an acknowledgement', async () => {
  await shared.kill(shared.nodes[1]);
  await until(shared, 'plugin-directory', 'unknown', /did not run/);
  await assert.rejects(shared.must('POST', 'sys/checks/acknowledgements/tls', { reason: 'a' }), /did not complete/);
});

const request = (name, path, data) =>
  `request "${name}" {\noperation = "update"\npath = "${path}"\ndata = { ${data} }\n}`;
const SELF_INITIALIZED = `${staticSeal('ab'.repeat(32))}
initialize "admin" {
  ${request('policy', 'sys/policy/admin', `policy = ${JSON.stringify(ADMIN)}`)}
  ${request('method', 'sys/auth/userpass', 'type = "userpass"')}
  ${request('user', 'auth/userpass/users/admin', 'password = "secret", token_policies = "admin"')}
}`;

checkTest(
  'root-recovery',
  async ({ cluster, node, fails }) => {
    cluster.token = (await cluster.must('POST', 'auth/userpass/login/admin', { password: 'secret' })).auth.client_token;
    const [{ command }] = await fails(/no recovery keys/);
    const { stdout } = await runCommand(command, { cluster, node });
    const [nonce] = stdout.match(/[\da-f]{8}-[\da-f-]{27}/g).slice(-1);
    for (const [, key] of [...stdout.matchAll(/Key \d: (\S+)/g)].slice(0, 3))
      await cluster.must('PUT', 'sys/rotate/recovery/verify', { nonce, key });
  },
  { initialise: false, settings: SELF_INITIALIZED },
);

const clock = new OffsetClock();

checkTest(
  'rotations',
  async ({ cluster, fails }) => {
    await cluster.must('POST', 'sys/mounts/transit', { type: 'transit' });
    await cluster.must('POST', 'transit/keys/hourly', { auto_rotate_period: '1h' });
    await cluster.must('POST', 'transit/keys/daily', { auto_rotate_period: '24h' });
    await until(cluster, 'rotations', 'passed');
    await cluster.nodes[0].process.end();
    clock.offsetMs += 3 * 3_600_000;
    await cluster.restart(cluster.nodes[0]);
    await fails(/^1 overdue/);
    await cluster.must('POST', 'sys/clock/confirm', {});
  },
  { runtime: () => ({ clock }) },
);

// Only Linux has a second device that every user can write to.
if (process.platform === 'linux') {
  const data = mkdtempSync('/dev/shm/coffer-checks-');
  const backups = mkdtempSync('/var/tmp/coffer-checks-');
  after(() => [data, backups].forEach((folder) => rmSync(folder, { recursive: true })));

  checkTest(
    'backup',
    async ({ cluster, fails }) => {
      const settings = { interval: '24h', storage_type: 'local', local_max_space: 1e9 };
      const schedule = (folder) =>
        cluster.must('POST', 'sys/storage/raft/snapshot-auto/config/daily', { ...settings, path_prefix: folder });
      await fails(/No snapshot schedule/);
      await schedule(`${data}/backups`);
      await fails(/same device/);
      await schedule(backups);
    },
    { storage: () => `storage "raft" {\npath = "${mkdtempSync(`${data}/raft-`)}"\nnode_id = "node-1"\n}\n` },
  );
}

test('checks a secondary, which has the acknowledgements of replicated findings', async (t) => {
  const primary = await Site.start();
  const secondary = await Site.start();
  t.after(() => Promise.all([primary.stop(), secondary.stop()]));
  await primary.must('POST', 'sys/checks/acknowledgements/quotas', { reason: 'a test' });
  await link(primary, secondary, 'b');
  const { checks } = (await secondary.must('GET', 'sys/checks')).data;
  const codes = (matches) => checks.filter(matches).map(({ code }) => code);
  assert.deepEqual(
    codes(({ code, result }) => result === 'unknown' && code !== 'process-hardening'),
    ['backup'],
  );
  assert.deepEqual(
    codes(({ acknowledgement }) => acknowledgement),
    ['quotas'],
  );
  await secondary.refuses('POST', 'sys/checks/acknowledgements/tls', { reason: 'a' }, 400, /secondary/);
});

/** Strict mode, drills and fencing on one-node sites, with an engine that stands for an external system. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { it } from 'node:test';
import {
  badRequest,
  connectOutside,
  defineIntent,
  definePath,
  defineSecretType,
  defineTask,
  field,
} from '../../libs/sdk/sdk/dist/index.js';
import { Acknowledgements } from '../../libs/storage/replication/dist/acknowledgements.js';
import { eventually } from '../harness/program.mjs';
import { DR, Site, assertEqualCopy, caughtUp, link } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';

const UNCONFIRMED = /no DR secondary has confirmed/;
const NOT_MADE = /strict and no DR secondary is connected/;

async function start(t, options) {
  const site = await Site.start({ runtime: () => ({}), ...options });
  t.after(() => site.stop());
  return site;
}

async function linked(t, options) {
  const sites = [await start(t, options), await start(t, options)];
  await link(...sites, 'b');
  return sites;
}

/** @returns {Promise<number>} the port of an HTTP server that accepts anything */
async function startReceiver(t) {
  const server = createServer((_, response) => response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return server.address().port;
}

/** @returns {{effects: string[], runtime: () => object}} for sites whose only engine, `probe`, records its effects */
function probeEngine() {
  const effects = [];
  const record = (effect) => () => void effects.push(effect);
  const creating = defineIntent('user', { undo: () => undefined });
  const rotation = defineTask('rotation', { work: 'rotation', run: record('rotate') });
  const signing = defineTask('signing', { work: 'derived-data', run: record('sign') });
  const validation = defineTask('validation', { work: 'validation', run: record('validate') });
  const handlers = {
    creds: (_, __, { outside }) =>
      outside(creating, (begin) => begin({}).then(record('create'))).then(() => ({ data: {} })),
    schedule: async (mount, _, { view, nowMs }) => void (await rotation.at(mount, view, 'x', nowMs)),
    async tasks(mount, _, { view, nowMs }) {
      for (const task of [rotation, signing, validation]) await task.at(mount, view, 'x', nowMs);
    },
    async connect(_, { port }) {
      const socket = connectOutside({ host: '127.0.0.1', port });
      await once(socket, 'connect').catch(({ message }) => Promise.reject(badRequest(message)));
      socket.destroy();
    },
  };
  const help = { synopsis: 'A probe.', description: 'Records its effects.' };
  const type = {
    help,
    create: (mount) => mount,
    secretTypes: [defineSecretType('user', { revoke: record('revoke') })],
    intentTypes: [creating],
    taskTypes: [rotation, signing, validation],
    paths: Object.entries(handlers).map(([name, handler]) =>
      definePath(name, {
        fields: { port: field.int('Port.') },
        help,
        effect: 'ordinary',
        update: { summary: name, handler },
      }),
    ),
  };
  const info = { kind: 'secret', names: ['probe'] };
  const only = (value) => (_, name) => (name === 'probe' ? value : undefined);
  const plugins = { info: only(info), engine: only(type), auditDevice: () => undefined, list: () => [] };
  return { effects, runtime: () => ({ plugins }) };
}

async function makeStrict(site) {
  await site.must('POST', `${DR}/primary/enable`);
  await site.must('POST', `${DR}/config`, { strict: true });
}

const newToken = async (site, fields) =>
  (await site.must('POST', 'auth/token/create-orphan', { policies: ['default'], ...fields })).auth.client_token;
const statuses = (site, ...tokens) =>
  Promise.all(
    tokens.map(async (token) => (await site.request('GET', 'auth/token/lookup-self', undefined, { token })).status),
  );

it('a strict primary without a secondary makes no key, consumes no credential, and still revokes', async (t) => {
  const site = await start(t);
  const post = (...request) => site.must('POST', ...request);
  for (const type of ['kv', 'transit', 'pki', 'ssh']) await post(`sys/mounts/${type}`, { type });
  await post('sys/auth/approle', { type: 'approle' });
  await post('auth/approle/role/once', { role_id: 'once', secret_id_num_uses: 1 });
  const { data } = await post('auth/approle/role/once/secret-id');
  const wrapped = await post('sys/wrapping/wrap', { value: 1 }, { headers: { 'x-vault-wrap-ttl': '1h' } });
  const requests = [
    ['transit/keys/k', {}],
    ['pki/keys/generate/internal', { key_type: 'ec' }],
    ['ssh/config/ca', { key_type: 'ed25519' }],
    ['auth/approle/login', { role_id: 'once', secret_id: data.secret_id }],
    ['sys/wrapping/unwrap', {}, { token: wrapped.wrap_info.token }],
    ['cubbyhole/a', { value: 1 }, { token: await newToken(site, { num_uses: 1 }) }],
  ];
  await makeStrict(site);
  for (const [path, body, options] of requests) await site.refuses('POST', path, body, 503, NOT_MADE, options);

  const token = await newToken(site);
  await site.refuses('POST', 'auth/token/revoke', { token }, 503, UNCONFIRMED);
  assert.deepEqual(await statuses(site, token), [403]);
  await site.refuses('DELETE', 'sys/policies/acl/any', undefined, 503, UNCONFIRMED);
  await post('kv/a', { value: 1 });

  await post(`${DR}/config`, { strict: false });
  for (const request of requests) await post(...request);
});

it('a strict primary without a secondary creates and rotates no external credential', async (t) => {
  const { effects, runtime } = probeEngine();
  const site = await start(t, { runtime });
  await site.must('POST', 'sys/mounts/probe', { type: 'probe' });
  await makeStrict(site);
  await site.refuses('POST', 'probe/creds', {}, 503, NOT_MADE);
  await site.must('POST', 'probe/schedule');
  await eventually(
    'the rotation is due',
    () => effects.length > 0 || /rotation postponed/.test(site.cluster.logs(1e8)),
  );
  assert.deepEqual(effects, []);
});

it('a primary whose secondary is down uses no new key, also after a restart', async (t) => {
  const [a, b] = await linked(t);
  await a.must('POST', 'sys/mounts/transit', { type: 'transit' });
  await a.must('POST', `${DR}/config`, { strict: true, wait_timeout: 1 });
  await b.kill();
  // The primary has not noticed yet, however long the steps take.
  t.mock.getter(Acknowledgements.prototype, 'mayCome', () => true);
  await a.refuses('POST', 'transit/keys/k', {}, 503, UNCONFIRMED);
  await a.kill();
  await a.restart();
  await a.until('it is the primary', ({ mode }) => mode === 'primary');
  await a.refuses('POST', 'transit/encrypt/k', { plaintext: 'AA==' }, 503, UNCONFIRMED);
  assert.equal((await a.status()).paused, 'unverified');
});

it('a primary that restarts without its secondary runs the tasks that clients wait for, and no others', async (t) => {
  const { effects, runtime } = probeEngine();
  const [a, b] = await linked(t, { runtime });
  await a.must('POST', `${DR}/config`, { wait: 'none' });
  await a.must('POST', 'sys/mounts/probe', { type: 'probe' });
  await Promise.all([a.kill(), b.kill()]);
  await a.restart();
  await a.cluster.ready();
  await a.must('POST', 'probe/tasks');
  await eventually('two tasks run', () => effects.length >= 2);
  await a.must('POST', 'probe/creds');
  assert.deepEqual(effects.toSorted(), ['create', 'sign', 'validate']);
  await a.must('POST', `${DR}/resume`);
  await eventually('the rotation runs', () => effects.includes('rotate'));
});

it('a drill changes nothing outside until it is resumed', async (t) => {
  const { effects, runtime } = probeEngine();
  const [, b] = await linked(t, { runtime });
  const port = await startReceiver(t);
  await b.must('POST', `${DR}/secondary/disable`);
  await b.must('POST', 'sys/mounts/probe', { type: 'probe' });
  await b.must('POST', 'probe/tasks');
  const lease = { lease_id: 'probe/creds/ann', type: 'user', internal: {} };
  await b.must('POST', 'sys/leases/import', {
    ...lease,
    issue_time: new Date(Date.now() - 2000),
    expire_time: new Date(Date.now() - 1000),
  });
  await b.must('POST', 'sys/events/config', { allowed_internal_addresses: ['127.0.0.1/32'] });
  await b.must('POST', 'sys/events/webhooks/hook', { url: `http://127.0.0.1:${port}/` });
  const paths = ['probe/creds', 'probe/connect', 'sys/events/webhooks/hook/test'];
  for (const path of paths) await b.refuses('POST', path, { port }, 400, /drill/);
  assert.equal((await b.request('GET', 'sys/health')).status, 472);
  assert.deepEqual(effects, []);

  await b.must('POST', `${DR}/resume`);
  await eventually('background work resumes', () => effects.includes('rotate') && effects.includes('revoke'));
  for (const path of paths) await b.must('POST', path, { port });
});

it("a copy's batch tokens are invalid in production, and those of a drill end with it", async (t) => {
  const [a, b] = await linked(t);
  const issue = (site) => newToken(site, { type: 'batch' });
  const ofProduction = await issue(a);
  await caughtUp(a, b);
  await b.must('POST', `${DR}/secondary/disable`);
  assert.ok((await restore(b.cluster, b.nodes[0], await save(a.cluster, a.nodes[0]))).status < 300);
  const ofDrill = await issue(b);
  assert.deepEqual(await statuses(b, ofProduction, ofDrill), [200, 200]);
  await b.must('POST', `${DR}/resume`);
  assert.deepEqual(await statuses(b, ofProduction, ofDrill), [200, 403]);
  assert.deepEqual(await statuses(a, ofProduction, ofDrill, await issue(b)), [200, 403, 403]);
});

it('a drill signs nothing that production would accept, or warns of it', async (t) => {
  const [, b] = await linked(t);
  await b.must('POST', `${DR}/secondary/disable`);
  for (const type of ['pki', 'ssh', 'spiffe', 'transit']) await b.must('POST', `sys/mounts/${type}`, { type });
  const root = await b.must('POST', 'pki/root/generate/internal', { common_name: 'CA', key_type: 'ec' });
  assert.match(String(root.warnings), /drill.*verifiers reject it/);
  for (const path of [
    'ssh/sign/r',
    'ssh/issue/r',
    'spiffe/role/r/mintjwt',
    'pki/root/sign-self-issued',
    'pki/issuer/default/resign-crls',
    'pki/issuer/default/sign-revocation-list',
    'identity/oidc/provider/default/token',
  ])
    await b.refuses('POST', path, {}, 400, /drill/);
  await b.refuses('GET', 'identity/oidc/token/r', undefined, 400, /drill/);
  await b.must('POST', 'transit/keys/k', { type: 'ed25519', exportable: true, allow_plaintext_backup: true });
  for (const request of [
    ['GET', 'transit/export/hmac-key/k'],
    ['GET', 'transit/backup/k'],
    ['POST', 'transit/sign/k', { input: 'AA==' }],
  ])
    assert.match(String((await b.must(...request)).warnings), /valid in production/);
});

/** @returns {Promise<{requests: unknown[][], expected: string[]}>} writes to lose, and how a report lists them */
async function prepareLostWrites(site) {
  const post = async (path, body = {}) => (await site.must('POST', path, body))?.data;
  for (const type of ['kv-v2', 'pki', 'transit']) await post(`sys/mounts/${type}`, { type });
  for (const path of ['approle', 'unused']) await post(`sys/auth/${path}`, { type: 'approle' });
  for (const name of ['read', 'deny'])
    await post(`sys/policies/acl/${name}`, { policy: `path "a" { capabilities = ["${name}"] }` });
  for (const path of ['sys/namespaces/team', 'transit/keys/k', 'identity/entity/name/eve', 'auth/approle/role/app'])
    await post(path);
  await post('kv-v2/data/leaked', { data: { value: 'a-lost-value' } });
  await post('pki/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '100h' });
  await post('pki/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '10h' });
  const { serial_number: serial } = await post('pki/issue/any', { common_name: 'one' });
  const { secret_id: secretId, secret_id_accessor: accessor } = await post('auth/approle/role/app/secret-id');
  const writes = {
    [`access: revoked certificate ${serial}, repeatable`]: ['POST', 'pki/revoke', { serial_number: serial }],
    [`access: revoked secret-id ${accessor}, repeatable`]: [
      'POST',
      'auth/approle/role/app/secret-id/destroy',
      { secret_id: secretId },
    ],
    'access: deleted policy read, repeatable': ['DELETE', 'sys/policies/acl/read'],
    'access: deleted policy deny': ['DELETE', 'sys/policies/acl/deny'],
    'access: disabled entity eve, repeatable': ['POST', 'identity/entity/name/eve', { disabled: true }],
    'access: disabled mount auth/unused/, repeatable': ['DELETE', 'sys/auth/unused'],
    'access: locked namespace team/, repeatable': ['POST', 'sys/namespaces/api-lock/lock/team'],
    'access: changed secret leaked': ['POST', 'kv-v2/destroy/leaked', { versions: [1] }],
    'key: rotated key k': ['POST', 'transit/keys/k/rotate'],
    'data: created secret new': ['POST', 'kv-v2/data/new', { data: { value: 'a-lost-value' } }],
  };
  return { requests: Object.values(writes), expected: Object.keys(writes) };
}

it('a primary that returns after a promotion is fenced, and reports its lost writes', async (t) => {
  const [a, b] = await linked(t);
  await a.must('POST', `${DR}/config`, { wait: 'none' });
  const token = await newToken(a);
  const { requests, expected } = await prepareLostWrites(a);
  const { term } = (await a.must('GET', 'sys/key-status')).data;
  await caughtUp(a, b);
  await b.kill();
  await a.must('POST', 'auth/token/revoke', { token });
  for (const request of requests) await a.must(...request);
  await a.kill();
  await b.restart();
  assert.equal((await b.must('POST', `${DR}/secondary/promote`, { force: true })).data.lossless, false);
  assert.ok((await b.must('GET', 'sys/key-status')).data.term > term, 'the sites share no encryption key');

  await a.restart();
  await a.until('it is fenced', ({ fenced }) => fenced);
  await a.refuses('POST', 'auth/token/create', {}, 400, /secondary mode/);
  await a.refuses('POST', `${DR}/secondary/promote`, {}, 400, /another site has replaced this one/);
  await a.must('POST', `${DR}/secondary/update-primary`);
  await caughtUp(b, a);
  await assertEqualCopy(a);

  const { data } = await a.must('GET', `${DR}/secondary/lost-writes`);
  const reported = data.objects.map(
    ({ impact, change, type, name, request }) => `${impact}: ${change} ${type} ${name}${request ? ', repeatable' : ''}`,
  );
  for (const line of expected) assert.ok(reported.includes(line), `${line} is not in:\n${reported.join('\n')}`);
  assert.doesNotMatch(JSON.stringify(data), /a-lost-value|PRIVATE KEY/);
  assert.ok(readFileSync(data.snapshot_path).length > 0);
  assert.deepEqual(await statuses(b, token), [200]);
  for (const id of data.revocations_to_repeat) await b.must('POST', 'sys/leases/revoke', { lease_id: id });
  assert.deepEqual(await statuses(b, token), [403]);
  const reader = await newToken(b);
  await caughtUp(b, a);
  await a.refuses('GET', `${DR}/secondary/lost-writes`, undefined, 403, /permission denied/, { token: reader });
});

it('redact_addresses hides the addresses of sites from callers without a valid token', async (t) => {
  const [a, b] = [await start(t), await start(t)];
  const [{ configFile }] = b.nodes;
  await b.kill();
  writeFileSync(configFile, readFileSync(configFile, 'utf8').replace('tls_disable', 'redact_addresses = true\n$&'));
  await b.restart();
  await link(a, b, 'b');
  for (const path of [`${DR}/status`, 'sys/replication/status', 'sys/storage/raft/bootstrap/address']) {
    const read = async (options) => JSON.stringify(await b.must('GET', path, undefined, options));
    assert.match(await read(), /127\.0\.0\.1/, path);
    for (const token of ['', 'wrong']) assert.doesNotMatch(await read({ token }), /127\.0\.0\.1/, path);
  }
});

it('an incident report is incomplete for the time that a secondary was away', async (t) => {
  const [a, b] = await linked(t);
  await a.must('PUT', 'sys/audit/file', { type: 'file', options: { file_path: join(a.cluster.folder, 'audit.log') } });
  const token = await newToken(a);
  await caughtUp(a, b);
  await b.kill();
  await a.must('POST', `${DR}/primary/revoke-secondary`, { id: 'b' });
  const { complete, warnings } = (await a.must('POST', 'sys/incidents/report', { token })).data;
  assert.match(String(warnings), /site "b" left/);
  assert.equal(complete, false);
});

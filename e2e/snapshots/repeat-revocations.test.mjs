/** A restore repeats the revocations that it would undo, before any node serves. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { systemClock } from '../../libs/base/kernel/dist/index.js';
import { eventually, pause } from '../harness/program.mjs';
import { DR, Site, assertEqualCopy, caughtUp, link } from '../harness/sites.mjs';
import { save } from '../harness/snapshots.mjs';

const RESTORE = ['operator', 'raft', 'snapshot', 'restore'];
const TOKENS = Number(process.env.COFFER_TEST_REVOCATIONS ?? 500);

let site;
before(async () => (site = await Site.start({ nodes: 3 })));
after(() => site.stop());

const post = (path, body = {}, options) => site.must('POST', path, body, options);
const statusOf = async (...request) => (await site.request(...request)).status;
const lookUp = (token, node) => statusOf('GET', 'auth/token/lookup-self', undefined, { token, node });
const newToken = async (body, options) => (await post('auth/token/create', body, options)).auth.client_token;
const revoke = (token) => post('auth/token/revoke', { token });

async function saveToFile({ cluster, nodes } = site) {
  const file = join(cluster.folder, 'backup.snap');
  writeFileSync(file, await save(cluster, nodes[0]));
  return file;
}

async function restore(...args) {
  const [standby] = await site.cluster.standbys();
  return site.cluster.cli(standby, [...RESTORE, ...args]);
}

/** Asserts that no node accepts the tokens during `work`, or after it. */
async function neverAccepted(tokens, work) {
  const statuses = new Set();
  let isDone = false;
  const poll = async (node) => {
    for (let at = 0; !isDone; await pause(5))
      statuses.add(await lookUp(tokens[at++ % tokens.length], node).catch(() => 'down'));
  };
  const [result] = await Promise.all([work().finally(() => (isDone = true)), ...site.nodes.map(poll)]);
  assert.ok(statuses.has(403) && !statuses.has(200), [...statuses].join());
  for (const [at, token] of tokens.entries())
    assert.equal(await lookUp(token, site.nodes[at % site.nodes.length]), 403);
  return result;
}

it('repeats each kind, brings deleted objects back, and does so again', async () => {
  const auditFile = join(site.cluster.folder, 'audit.log');
  await post('sys/audit/file', { type: 'file', options: { file_path: auditFile } });
  await post('sys/mounts/kv', { type: 'kv' });
  await post('kv/a', { value: 1 });
  await post('sys/namespaces/team');
  await post('team/sys/auth/approle', { type: 'approle' });
  const secretIds = {};
  for (const role of ['app', 'old']) {
    await post(`team/auth/approle/role/${role}`, { role_id: role });
    secretIds[role] = (await post(`team/auth/approle/role/${role}/secret-id`)).data.secret_id;
  }
  for (const mount of ['people', 'former']) {
    await post(`sys/auth/${mount}`, { type: 'userpass' });
    await post(`auth/${mount}/users/eve`, { password: 'password' });
  }
  const entity = (await post('identity/entity', { name: 'eve' })).data;
  await post('sys/policies/acl/reader', { policy: 'path "a" { capabilities = ["read"] }' });
  await post('sys/mounts/pki', { type: 'pki' });
  await post('pki/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '100h' });
  await post('pki/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '10h' });
  const { serial_number: serial } = (await post('pki/issue/any', { common_name: 'one' })).data;
  const token = await newToken();
  const batch = await newToken({ type: 'batch', policies: ['default'] });
  const parent = await newToken();
  const orphan = await newToken({}, { token: parent });
  const file = await saveToFile();

  await revoke(token);
  await post('auth/token/revoke-orphan', { token: parent });
  await post('auth/token/revoke', { token: batch, batch: true });
  await post('auth/token/revoke-batch', { entity_id: entity.id });
  await post('team/auth/approle/role/app/secret-id/destroy', { secret_id: secretIds.app });
  await post(`identity/entity/id/${entity.id}`, { disabled: true });
  await post('pki/revoke', { serial_number: serial });
  const deleted = ['team/auth/approle/role/old', 'auth/people/users/eve', 'sys/policies/acl/reader'];
  for (const path of [...deleted, 'sys/auth/former', 'kv/a']) await site.must('DELETE', path);
  await post('sys/namespaces/api-lock/lock/team');

  const { code, stdout, stderr } = await neverAccepted([token, batch, parent], () => restore('-format=json', file));
  assert.equal(code, 0, stderr + site.cluster.logs(1e6).match(/the restore undoes.*/g));
  assert.deepEqual(JSON.parse(stdout).repeated, {
    'revoked token': 2,
    'revoked batch-token': 1,
    'revoked batch-tokens': 1,
    'revoked secret-id': 2,
    'revoked certificate': 1,
    'disabled entity': 1,
    'locked namespace': 1,
  });
  assert.match(stderr, /deleted\s+secret/);
  assert.equal(await statusOf('GET', 'kv/a'), 200);
  assert.equal(await lookUp(orphan), 200);
  await post('sys/namespaces/api-lock/unlock/team');
  for (const path of [...deleted, 'auth/former/users/eve']) assert.equal(await statusOf('GET', path), 200, path);
  assert.equal(await statusOf('POST', 'team/auth/approle/login', { role_id: 'app', secret_id: secretIds.app }), 400);
  assert.ok((await site.must('GET', `pki/cert/${serial}`)).data.revocation_time > 0);
  assert.ok((await site.must('GET', `identity/entity/id/${entity.id}`)).data.disabled);
  assert.equal((await site.must('GET', 'auth/token/accessors?list=true')).data.keys.length, 2);
  assert.match(readFileSync(auditFile, 'utf8'), /"repeat-revocations".*"pki\/revoke"/);

  await site.must('DELETE', 'sys/audit/file');
  const again = await neverAccepted([token, batch, parent], () => restore(file));
  assert.equal(again.code, 0, again.stderr);
  await site.must('DELETE', 'sys/audit/file');
});

it('names what it does not repeat, and leaves a deleted engine and namespace whole', async () => {
  await post('auth/people/users/bob', { password: 'old-password' });
  await post('team/sys/policies/acl/own', { policy: 'path "a" { capabilities = ["read"] }' });
  const file = await saveToFile();
  await post('auth/people/users/bob', { password: 'new-password', token_ttl: '1h' });
  for (const path of ['sys/mounts/pki', 'sys/namespaces/team']) await site.must('DELETE', path);
  await eventually('it is deleted', async () => (await statusOf('GET', 'sys/namespaces/team')) === 404);
  assert.equal((await restore(file)).code, 2);
  const { code, stdout, stderr } = await restore('-force', file);
  assert.equal(code, 3, stderr);
  assert.match(stdout, /Kept: 1 password\nRepeated: 1 revoked batch-tokens\nNot repeated: none/);
  assert.match(stderr.replace(/\s+/g, ' '), /Rolled back: .*1 changed user \(auth\/people\/ bob\)/);
  for (const path of ['pki/roles/any', 'team/auth/approle/role/app', 'team/sys/policies/acl/own'])
    await site.must('GET', path);
});

it('revokes tokens during a hold and with a full lease quota, and leases after the hold', async () => {
  await post('sys/mounts/ssh', { type: 'ssh' });
  await post('ssh/roles/otp', { key_type: 'otp', default_user: 'app', cidr_list: '127.0.0.0/8' });
  const lease = { lease_id: (await post('ssh/creds/otp', { ip: '127.0.0.1' })).lease_id };
  const token = await newToken({ ttl: '1h' });
  await post('sys/quotas/lease-count/all', { max_leases: 1 });
  const file = await saveToFile();
  await revoke(token);
  await post('sys/leases/revoke', lease);
  const { stdout, stderr } = await neverAccepted([token], () => restore('-hold', file));
  assert.match(stdout, /Repeated: 1 revoked token, 1 revoked lease\n/, stderr);
  await post('sys/leases/lookup', lease);
  for (const path of ['sys/storage/raft/restore-hold', 'sys/quotas/lease-count/all']) await site.must('DELETE', path);
  await eventually('the lease ends', async () => (await statusOf('POST', 'sys/leases/lookup', lease)) === 400);
});

it('rejects a misspelt option', async () => {
  await site.refuses('POST', 'sys/storage/raft/snapshot?repeat-revocations=true', {}, 400, /mean repeat_revocations/);
  assert.equal(await lookUp(site.cluster.token), 200);
});

it('does not wait for the diverged secondary of a strict primary', async (t) => {
  const [a, b] = await Promise.all([Site.start(), Site.start()]);
  t.after(() => Promise.all([a.stop(), b.stop()]));
  await link(a, b, 'b');
  await a.must('POST', `${DR}/config`, { strict: true });
  const token = (await a.must('POST', 'auth/token/create')).auth.client_token;
  const file = await saveToFile(a);
  await a.must('POST', 'auth/token/revoke', { token });
  const { code, stdout, stderr } = await a.cluster.cli(a.nodes[0], [...RESTORE, file]);
  assert.deepEqual([code, stdout], [0, 'Kept: none\nRepeated: 1 revoked token\nNot repeated: none\n'], stderr);
  await b.must('POST', 'sys/replication/recover');
  await caughtUp(a, b);
  await assertEqualCopy(b);
});

it('waits for a restored audit device that fails, and loses no withdrawal', async (t) => {
  const own = await Site.start();
  t.after(() => own.stop());
  const directory = join(own.cluster.folder, 'audit');
  mkdirSync(directory);
  await own.must('POST', 'sys/audit/old', { type: 'file', options: { file_path: join(directory, 'audit.log') } });
  const filtered = { file_path: `${directory}-kv.log`, filter: 'mount_type == "kv"' };
  await own.must('POST', 'sys/audit/kv', { type: 'file', options: filtered });
  await own.must('POST', 'identity/entity/name/eve');
  const file = await saveToFile(own);
  await own.must('DELETE', 'sys/audit/old');
  await own.must('POST', 'identity/entity/name/eve', { disabled: true });
  rmSync(directory, { recursive: true });
  writeFileSync(directory, '');
  const { code, stderr } = await own.cluster.cli(own.nodes[0], [...RESTORE, file]);
  assert.notEqual(code, 0);
  const checked = await own.cluster.cli(own.nodes[0], ['operator', 'check', '-conditions-only']);
  assert.match(checked.stdout, /audit-device-failing/);
  rmSync(directory);
  mkdirSync(directory);
  own.nodes[0].process.signal('SIGHUP');
  await own.cluster.ready();
  assert.equal((await own.must('GET', 'identity/entity/name/eve')).data.disabled, true);
  assert.match(stderr, /audit-device-failing/);
});

it('repeats revocations while the clock is in doubt, and says what a deleted engine hides', async (t) => {
  let errorMs = 0;
  const own = await Site.start({ runtime: () => ({ clock: { ...systemClock, nowMs: () => Date.now() + errorMs } }) });
  t.after(() => own.stop());
  await own.must('POST', 'sys/mounts/pki', { type: 'pki' });
  await own.must('POST', 'pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
  errorMs = 86_400_000;
  const batch = (await own.must('POST', 'auth/token/create', { type: 'batch', policies: ['default'] })).auth;
  errorMs = 0;
  const token = (await own.must('POST', 'auth/token/create', { ttl: '5h' })).auth.client_token;
  const file = await saveToFile(own);
  await own.must('POST', 'auth/token/revoke', { token });
  await own.must('POST', 'auth/token/revoke-batch', { issued_after: '2020-01-01T00:00:00Z' });
  await own.must('DELETE', 'sys/mounts/pki');
  errorMs = 86_400_000;
  const { code, stderr } = await own.cluster.cli(own.nodes[0], [...RESTORE, '-force', file]);
  errorMs = 0;
  assert.equal(code, 3);
  for (const cause of [/a CA has revoked/, /clock confirm/]) assert.match(stderr.replace(/\s+/g, ' '), cause);
  for (const revoked of [token, batch.client_token])
    assert.equal((await own.request('GET', 'auth/token/lookup-self', undefined, { token: revoked })).status, 403);
});

it('is finished by the next active node after a crash', async () => {
  const inBatch = () => Promise.all(Array.from({ length: 50 }, () => newToken({ no_parent: true })));
  const tokens = [];
  while (tokens.length < TOKENS) tokens.push(...(await inBatch()));
  const file = await saveToFile();
  for (let at = 0; at < TOKENS; at += 50) await Promise.all(tokens.slice(at, at + 50).map(revoke));
  const leader = await site.leader();
  const offsets = new Map(site.nodes.map((node) => [node, node.process.log.length]));
  const logged = (node, text) => node.process.log.includes(text, offsets.get(node));
  await neverAccepted(tokens, async () => {
    const restoring = restore(file);
    await eventually('it begins', () => logged(leader, 'repeating the revocations'), undefined, 5);
    await site.cluster.kill(leader);
    assert.notEqual((await restoring).code, 0);
    await eventually('another node finishes', () => site.nodes.some((node) => logged(node, 'finished repeating')));
  });
});

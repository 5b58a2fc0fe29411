/** The steps of docs/operations/lost-writes.md after a disaster, with default settings and a real PostgreSQL. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import pg from 'pg';
import { runPostgresqlWithPasswords } from '../../libs/testing/dist/databases/index.js';
import { cleanEnvironment } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { DR, Site, caughtUp, link, switchOver } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';

const LOST = `${DR}/secondary/lost-writes`;
const PLAINTEXT = Buffer.from('the plaintext').toString('base64');
const PASSWORD = 'a-user-password';
const grant = (path, ...capabilities) => ({
  policy: `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }`,
});

const post = async (site, path, body = {}) => (await site.must('POST', path, body))?.data;
const get = async (site, path) => (await site.must('GET', path)).data;
const statusOf = async (site, path) => (await site.request('GET', path)).status;
const newToken = async (site, body, options) => (await site.must('POST', 'auth/token/create', body, options)).auth;
const isValid = async (site, { client_token: token }) =>
  (await site.request('GET', 'auth/token/lookup-self', undefined, { token })).status === 200;
const cli = (site, words, token) => site.cluster.cli(site.nodes[0], words.split(' '), token);

function shell({ cluster, nodes }, script) {
  const own = { HOME: cluster.folder, VAULT_ADDR: nodes[0].url, VAULT_TOKEN: cluster.token };
  const env = { ...cleanEnvironment(), ...own, PATH: `${dirname(coffer)}:${process.env.PATH}` };
  return promisify(execFile)('bash', ['--norc', '-eo', 'pipefail', '-c', script], { env });
}

async function repeat(a, b, token) {
  const { code, stdout, stderr } = await cli(
    a,
    `operator replication repeat-revocations -yes -format=json ${b.nodes[0].url}`,
    token,
  );
  assert.notEqual(stdout, '', stderr);
  return { code, ...JSON.parse(stdout) };
}

function find({ objects }, type, name) {
  const found = objects.find((object) => object.type === type && object.name === name);
  assert.ok(found, `no ${type} ${name} in ${objects.map((object) => `${object.type} ${object.name}`).join(', ')}`);
  return found;
}

async function cut(a, b) {
  await caughtUp(a, b);
  for (const { balancer } of [a, b]) balancer.cut();
  await a.until('it is alone', ({ secondaries }) => secondaries[0].connection_status === 'disconnected');
}

const promote = (site) => eventually('a promotion', () => site.must('POST', `${DR}/secondary/promote`));

async function fence(a, b) {
  for (const { balancer } of [a, b]) balancer.heal();
  await a.restart();
  await a.until('it is fenced', ({ fenced }) => fenced);
}

async function failBack(a, b) {
  await fence(a, b);
  await post(a, `${DR}/secondary/update-primary`);
  await caughtUp(b, a);
  return get(a, LOST);
}

/** What both sites have. @returns the credentials */
async function setUp(a, database) {
  for (const name of ['team', 'team/locked', 'gone']) await post(a, name.replace(/[a-z]+$/, 'sys/namespaces/$&'));
  const mounts = { db: 'database', transit: 'transit', pki: 'pki', 'old-pki': 'pki', secret: 'kv-v2' };
  for (const [path, type] of Object.entries(mounts)) await post(a, `sys/mounts/${path}`, { type, seal_wrap: true });
  await post(a, 'team/sys/auth/approle', { type: 'approle' });
  for (const path of ['people', 'unused', 'reused']) await post(a, `sys/auth/${path}`, { type: 'userpass' });
  for (const name of ['ann', 'bob', 'cat', 'dan']) await post(a, `auth/people/users/${name}`, { password: PASSWORD });
  await post(a, 'team/sys/policies/acl/reader', grant('apps/*', 'read'));
  await post(a, 'sys/policies/acl/denier', grant('secret/*', 'deny'));
  await post(a, 'db/config/pg', {
    plugin_name: 'postgresql-database-plugin',
    connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${database.port}/postgres?sslmode=disable`,
    username: 'steward',
    password: 'steward-pw',
    allowed_roles: '*',
  });
  await post(a, 'db/roles/app', {
    db_name: 'pg',
    creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
  });
  await post(a, 'db/static-roles/fixed', { db_name: 'pg', username: 'fixed', rotation_period: '24h' });
  await post(a, 'transit/keys/k');
  await post(a, 'secret/data/leaked', { data: { value: 'a-leaked-value' } });
  await post(a, 'team/auth/approle/role/app', { token_ttl: '1h' });
  const made = {
    secretId: await post(a, 'team/auth/approle/role/app/secret-id'),
    lease: await a.must('GET', 'db/creds/app'),
  };
  for (const mount of ['pki', 'old-pki']) {
    await post(a, `${mount}/root/generate/internal`, { common_name: 'root', key_type: 'ec', ttl: '100h' });
    await post(a, `${mount}/roles/any`, { allow_any_name: true, key_type: 'ec', ttl: '10h' });
    made[mount] = await post(a, `${mount}/issue/any`, { common_name: 'one' });
  }
  made.entity = await post(a, 'team/identity/entity', { name: 'eve' });
  const member = await post(a, 'identity/entity', { name: 'max' });
  await post(a, 'identity/group', { name: 'admins', member_entity_ids: [member.id] });
  for (const name of ['root', 'parent']) made[name] = await newToken(a, {});
  made.child = await newToken(a, {}, { token: made.root.client_token });
  made.orphan = await newToken(a, {}, { token: made.parent.client_token });
  made.renewed = await newToken(a, { policies: ['default'], ttl: '10h' });
  made.batch = await newToken(a, { policies: ['default'], type: 'batch' });
  made.login = (
    await a.must('POST', 'team/auth/approle/login', {
      ...(await get(a, 'team/auth/approle/role/app/role-id')),
      secret_id: made.secretId.secret_id,
    })
  ).auth;
  return made;
}

/** What only the first site gets. */
async function writeWhileCut(a, made) {
  await post(a, 'sys/rotate');
  await post(a, `${DR}/primary/revoke-secondary`, { id: 'c' });
  for (const name of ['root', 'renewed', 'login'])
    await post(a, 'auth/token/revoke', { token: made[name].client_token });
  await post(a, 'auth/token/revoke-orphan', { token: made.parent.client_token });
  await post(a, 'sys/leases/revoke', { lease_id: made.lease.lease_id, sync: true });
  await post(a, 'team/auth/approle/role/app/secret-id/destroy', { secret_id: made.secretId.secret_id });
  made.late = await post(a, 'pki/issue/any', { common_name: 'late' });
  await post(a, 'pki/revoke', { serial_number: made.late.serial_number });
  for (const mount of ['pki', 'old-pki'])
    await post(a, `${mount}/revoke`, { serial_number: made[mount].serial_number });
  for (const name of ['ann', 'bob', 'cat']) await a.must('DELETE', `auth/people/users/${name}`);
  await post(a, 'auth/people/users/dan/password', { password: `${PASSWORD}-2` });
  for (const path of ['auth/unused', 'auth/reused', 'mounts/old-pki', 'policies/acl/denier', 'namespaces/gone'])
    await a.must('DELETE', `sys/${path}`);
  await a.must('DELETE', 'team/sys/policies/acl/reader');
  await post(a, 'team/identity/entity/name/eve', { disabled: true });
  await post(a, 'identity/group/name/admins', { member_entity_ids: [] });
  await post(a, 'team/sys/namespaces/api-lock/lock/locked');
  await post(a, 'secret/destroy/leaked', { versions: [1] });
  await post(a, 'secret/data/new', { data: { value: 'a-lost-value' } });
  await post(a, 'team/sys/mounts/fresh', { type: 'kv' });
  await post(a, 'team/fresh/note', { value: 'a-lost-value' });
  await post(a, 'sys/config/cors', { allowed_origins: 'https://example.com' });
  made.lostLease = await a.must('GET', 'db/creds/app');
  for (const path of ['db/rotate-role/fixed', 'db/rotate-root/pg', 'transit/keys/k/rotate']) await post(a, path);
  made.fixed = await get(a, 'db/static-creds/fixed');
  made.encrypted = await post(a, 'transit/encrypt/k', { plaintext: PLAINTEXT });
}

describe('writes that a disaster lost', () => {
  let a, b, scratch, database, made, report;

  async function logIn({ username: user, password }) {
    const client = new pg.Client({ host: '127.0.0.1', port: database.port, user, password, database: 'postgres' });
    await client.connect().finally(() => client.end());
  }

  before(async () => {
    a = await Site.start({ balanced: true });
    b = await Site.start({ balanced: true, sealKey: '02'.repeat(32) });
    database = await runPostgresqlWithPasswords();
    database.run("CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'; CREATE ROLE fixed LOGIN");
    made = await setUp(a, database);
    await link(a, b, 'b');
    await post(a, `${DR}/primary/secondary-token`, { id: 'c' });
    await cut(a, b);
    await writeWhileCut(a, made);
    await post(a, 'auth/token/revoke', { token: made.batch.client_token, batch: true });
    await post(a, 'team/auth/token/revoke-batch', { entity_id: made.entity.id });
    await a.kill();
    await promote(b);
    await post(b, 'auth/token/renew', { token: made.renewed.client_token });
    await post(b, 'auth/people/users/bob', { token_ttl: '1h' });
    await post(b, 'auth/reused/users/new', { password: PASSWORD });
    await post(b, 'transit/keys/k/rotate');
    report = await failBack(a, b);
  });
  after(async () => {
    await Promise.all([a?.stop(), b?.stop(), scratch?.stop()]);
    await database?.program.remove();
  });

  it('names each object, the most urgent first', () => {
    assert.deepEqual([report.complete, report.incomplete_reasons], [true, []]);
    for (const [type, name, expected] of [
      ['token', made.root.accessor, 'access revoked auth/token/ repeated'],
      ['token', made.renewed.accessor, 'access revoked auth/token/ repeated'],
      ['token', made.login.accessor, 'access revoked team/auth/token/ repeated'],
      ['token', made.parent.accessor, 'access revoked auth/token/ open'],
      ['lease', made.lease.lease_id, 'access revoked sys/ repeated'],
      ['lease', made.lostLease.lease_id, 'external created sys/ open'],
      ['certificate', made.pki.serial_number, 'access revoked pki/ repeated'],
      ['certificate', made['old-pki'].serial_number, 'access revoked old-pki/ open'],
      ['secret-id', made.secretId.secret_id_accessor, 'access revoked team/auth/approle/ repeated'],
      ['user', 'ann', 'access deleted auth/people/ repeated'],
      ['user', 'bob', 'access deleted auth/people/ changed'],
      ['user', 'dan', 'access changed auth/people/ open'],
      ['policy', 'reader', 'access deleted team/sys/ repeated'],
      ['policy', 'denier', 'access deleted sys/ open'],
      ['entity', 'eve', 'access disabled team/identity/ repeated'],
      ['group-member', 'max', 'access deleted identity/ open'],
      ['mount', 'auth/unused/', 'access disabled sys/ repeated'],
      ['mount', 'auth/reused/', 'access disabled sys/ changed'],
      ['mount', 'old-pki/', 'access disabled sys/ open'],
      ['namespace', 'team/locked/', 'access locked team/sys/ repeated'],
      ['namespace', 'gone/', 'access deleted sys/ open'],
      ['secondary', 'c', 'access revoked sys/ open'],
      ['static-role', 'fixed', 'external rotated db/ open'],
      ['connection', 'pg', 'external rotated db/ open'],
      ['key', 'k', 'key rotated transit/ changed'],
      ['secret', 'leaked', 'access changed secret/ open'],
      ['secret', 'note', 'data created team/fresh/ open'],
    ]) {
      const { impact, change, namespace, mount, request, status } = find(report, type, name);
      assert.equal(
        `${impact} ${change} ${namespace}${mount} ${request ? 'repeated' : status}`,
        expected,
        `${type} ${name}`,
      );
    }
    assert.deepEqual(
      [...new Set(report.objects.map(({ impact }) => impact))],
      ['access', 'external', 'key', 'review', 'data'],
    );
    assert.ok(
      report.objects.some(({ type, name, impact }) => type === 'record' && /cors/.test(name) && impact === 'review'),
    );
    assert.ok(!report.objects.some(({ mount }) => mount === 'auth/reused/'));
    assert.deepEqual(find(report, 'key', 'k').details, { lost_versions: [2] });
    assert.deepEqual(find(report, 'secret', 'leaked').details.destroyed_versions, [1]);
    assert.deepEqual(report.leases_to_revoke, [made.lostLease.lease_id]);
  });

  it('holds no secret, and is readable in the CLI', async () => {
    const { root, batch, secretId, lostLease, fixed } = made;
    const secrets = [
      root.client_token,
      batch.client_token,
      secretId.secret_id,
      lostLease.data.password,
      fixed.password,
    ];
    for (const secret of [...secrets, PASSWORD, 'steward-pw', 'a-lost-value', 'a-leaked-value', 'PRIVATE KEY', '$2'])
      assert.ok(!JSON.stringify(report).includes(secret), secret);
    const { code, stdout } = await cli(a, 'operator replication lost-writes');
    assert.equal(code, 2);
    assert.match(stdout, new RegExp(`^Withdrawn access[^]*revoked token "${root.accessor}"[^]*rotate-role/fixed`));
    const none = await cli(b, 'operator replication lost-writes');
    assert.deepEqual([none.code, /has no report/.test(none.stderr)], [2, true]);
  });

  it("repeats nothing beyond the caller's policies, nor with a token that is to be revoked", async () => {
    await post(b, 'sys/policies/acl/report', grant(`${LOST}*`, 'read', 'delete'));
    const { client_token: token } = await newToken(b, { policies: ['report'] });
    const { code, repeated, failed } = await repeat(a, b, token);
    assert.deepEqual([code, repeated, failed.length], [2, [], report.objects.filter(({ request }) => request).length]);
    await a.refuses('DELETE', `${LOST}/all`, undefined, 403, /permission denied/, { token });
    await assert.rejects(repeat(a, b, made.root.client_token), /this token is one of those to revoke/);
    assert.equal(await isValid(b, made.root), true);
  });

  it('recovers the root password, the transit key and a secret from the saved snapshot', async () => {
    await assert.rejects(logIn(await get(b, 'db/static-creds/fixed')), /password authentication failed/);
    scratch = await Site.start({ settings: 'raw_storage_endpoint = true\n' });
    await shell(scratch, `coffer operator raft snapshot restore -force ${report.snapshot_path}`);
    await eventually('it is sealed', async () => (await scratch.must('GET', 'sys/seal-status')).sealed);
    Object.assign(scratch.cluster, { keys: a.cluster.keys, token: a.cluster.token });
    await scratch.cluster.unseal(scratch.nodes[0]);
    await scratch.cluster.ready();
    await shell(
      scratch,
      `B=${b.nodes[0].url} STORAGE_KEY=${find(report, 'connection', 'pg').storage_key}
        coffer read -field=value sys/raw/$STORAGE_KEY | jq -j .details.password |
          coffer write -address=$B db/config/pg password=-
        coffer write transit/keys/k/config exportable=true allow_plaintext_backup=true
        coffer read -field=backup transit/backup/k | coffer write -address=$B transit/restore/k-lost backup=-`,
    );
    await scratch.stop();

    await post(b, 'db/rotate-root/pg');
    await post(b, 'db/rotate-role/fixed');
    for (const path of ['static-creds/fixed', 'creds/app']) await logIn(await get(b, `db/${path}`));
    await logIn(made.lostLease.data);
    database.run(`DROP ROLE "${find(report, 'lease', made.lostLease.lease_id).details.username}"`);
    await assert.rejects(logIn(made.lostLease.data));

    const { ciphertext } = made.encrypted;
    assert.equal((await b.request('POST', 'transit/decrypt/k', { ciphertext })).status, 400);
    assert.equal((await post(b, 'transit/decrypt/k-lost', { ciphertext })).plaintext, PLAINTEXT);
    const restored = await cli(b, `kv restore ${report.snapshot_path} secret/new`);
    assert.equal(restored.code, 0, restored.stderr);
    assert.equal((await get(b, 'secret/data/new')).data.value, 'a-lost-value');
  });

  it('repeats the revocations, and keeps what the new primary has written', async () => {
    await post(b, 'auth/people/users/cat', { token_ttl: '1h' });
    await post(b, 'sys/remount', { from: 'auth/people', to: 'auth/staff' });
    await eventually('it has moved', () => get(b, 'auth/staff/users/ann'));
    const result = await repeat(a, b);
    assert.deepEqual([result.code, result.failed, result.objects.filter(({ request }) => request)], [2, [], []]);
    for (const name of ['root', 'child', 'renewed', 'login', 'batch'])
      assert.equal(await isValid(b, made[name]), false, name);
    assert.equal(await isValid(b, made.orphan), true);
    for (const { serial_number: serial } of [made.pki, made.late])
      assert.ok((await get(b, `pki/cert/${serial}`)).revocation_time > 0);
    for (const path of [
      'auth/staff/users/ann',
      'team/sys/policies/acl/reader',
      'team/auth/approle/role/app/secret-id?list=true',
    ])
      assert.equal(await statusOf(b, path), 404, path);
    for (const path of [
      'auth/staff/users/bob',
      'auth/staff/users/cat',
      'auth/reused/users/new',
      'sys/policies/acl/denier',
    ])
      assert.equal(await statusOf(b, path), 200, path);
    assert.equal((await get(b, 'sys/auth'))['unused/'], undefined);
    assert.equal((await get(b, 'team/identity/entity/name/eve')).disabled, true);
    await b.refuses('POST', 'sys/leases/lookup', { lease_id: made.lease.lease_id }, 400, /invalid lease/);

    await post(b, 'team/sys/namespaces/api-lock/unlock/locked', {
      unlock_key: result.repeated.find((each) => each.unlock_key).unlock_key,
    });
    await post(b, 'team/identity/entity/name/eve', { disabled: false });
    await post(b, 'auth/staff/users/ann', { password: PASSWORD });
    assert.deepEqual((await repeat(a, b)).repeated, []);
  });

  it('carries unhandled objects into the next report, and exits with 0 once nothing remains', async () => {
    await a.refuses('DELETE', `${LOST}/unknown`, undefined, 404, /^id:/);
    for (const { id, name } of report.objects) if (name !== 'dan') await a.must('DELETE', `${LOST}/${id}`);
    await switchOver(b, a);
    const token = await newToken(a, { policies: ['default'] });
    await cut(a, b);
    await post(a, 'auth/token/revoke', { token: token.client_token });
    await promote(b);
    await fence(a, b);
    assert.match(String((await get(a, LOST)).incomplete_reasons), /diverged again/);
    const second = await failBack(a, b);
    assert.deepEqual(
      second.objects.filter(({ type }) => type === 'token' || type === 'user').map(({ name }) => name),
      [token.accessor, 'dan'],
    );
    assert.equal(find(second, 'user', 'dan').snapshot_path, report.snapshot_path);
    for (const { id, type } of second.objects) if (type !== 'token') await a.must('DELETE', `${LOST}/${id}`);
    await switchOver(b, a);
    await caughtUp(a, b);
    assert.deepEqual([(await repeat(a, a)).code, await isValid(a, token)], [0, false]);
    await a.must('DELETE', `${LOST}/all`);
    assert.equal(await statusOf(a, LOST), 404);
  });

  it('does not take what a restore rolled back for a revocation', async () => {
    const archive = await save(a.cluster, a.nodes[0]);
    const token = await newToken(a, { policies: ['default'] });
    await cut(a, b);
    assert.equal((await restore(a.cluster, a.nodes[0], archive)).status, 204);
    await promote(b);
    const third = await failBack(a, b);
    assert.deepEqual([third.complete, find(third, 'token', token.accessor).request], [false, null]);
    assert.match(String(third.incomplete_reasons), /restore/);
  });

  if (!isLong) return;

  it('finds revocations that a compacted log lacks, and says that it is incomplete', async () => {
    await a.must('DELETE', `${LOST}/all`);
    await a.kill();
    a.cluster.nodes[0].storageLines = '  trailing_logs = 16\n  snapshot_threshold = 16\n';
    a.cluster.configure(a.cluster.nodes[0]);
    await a.restart();
    await post(b, `${DR}/config`, { spool_max_bytes: 1000 });
    await caughtUp(b, a);
    await switchOver(b, a);
    const revoked = await newToken(a, {});
    await cut(a, b);
    await post(a, 'auth/token/revoke', { token: revoked.client_token });
    for (let at = 0; at < 100; at++) await post(a, 'secret/data/hot', { data: { at } });
    await promote(b);
    const kept = await newToken(b, {});
    assert.match(String((await failBack(a, b)).incomplete_reasons), /log does not have all writes/);
    assert.deepEqual([(await repeat(a, b)).code, await isValid(b, revoked), await isValid(b, kept)], [2, false, true]);
  });
});

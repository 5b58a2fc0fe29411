/** All that is paused after a held restore of another cluster, ended one after the other. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { after, before } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { Site } from '../harness/sites.mjs';
import { save } from '../harness/snapshots.mjs';
import { startStore } from '../sync/mocks/index.mjs';
import { check, conditionTest } from './condition-test.mjs';

const DESTINATION = 'sys/sync/destinations/gh/ci';
let site, cluster, store, backups;
let deliveries = 0;
const receiver = createServer((_, response) => response.end(String(++deliveries)));
const put = (path, value) => site.must('POST', path, { data: { value } });

const codesIn = async (namespace) => {
  const { conditions } = await check(cluster, site.nodes[0], undefined, [
    '-conditions-only',
    `-namespace=${namespace}`,
  ]);
  return conditions.map(({ code }) => code).sort();
};

async function fill(source) {
  const post = (...request) => source.must('POST', ...request);
  await post('sys/namespaces/team');
  await post('sys/namespaces/other');
  await post('sys/config/internal-addresses', { allowed_in_namespaces: '127.0.0.1/32' });
  await post(`team/${DESTINATION}`, store.fields);
  for (const path of ['sys/mounts/kv', 'team/sys/mounts/kv']) await post(path, { type: 'kv-v2' });
  await post('sys/mounts/pki', { type: 'pki' });
  await post('kv/data/app', { data: { value: 'old' } });
  await post(DESTINATION, { ...store.fields, secret_name_template: '{{.SecretPath}}_{{.SecretKey}}' });
  await post(`${DESTINATION}/associations/set`, { mount: 'kv', secret_name: 'app' });
  await post('sys/events/config', { allowed_internal_addresses: ['127.0.0.1/32'] });
  await post('team/sys/events/webhooks/hook', { url: `http://127.0.0.1:${receiver.address().port}/` });
  await post('sys/storage/raft/snapshot-auto/config/hourly', {
    interval: '1h',
    storage_type: 'local',
    path_prefix: backups,
  });
}

before(async () => {
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  store = await startStore('gh');
  site = await Site.start({ nodes: 2 });
  cluster = site.cluster;
  backups = join(cluster.folder, 'backups');
  const file = join(cluster.folder, 'backup.snap');
  const source = await Site.start();
  try {
    await fill(source);
    writeFileSync(file, await save(source.cluster, source.nodes[0]));
  } finally {
    await source.stop();
  }
  const restore = ['operator', 'raft', 'snapshot', 'restore', '-force', '-hold', file];
  const { code, stderr } = await cluster.cli(await site.leader(), restore);
  assert.equal(code, 0, stderr);
  Object.assign(cluster, { keys: source.cluster.keys, token: source.cluster.token });
  for (const node of site.nodes)
    await eventually('it seals', async () => (await cluster.request(node, 'GET', 'sys/seal-status')).body.sealed);
  await Promise.all(site.nodes.map((node) => cluster.unseal(node)));
  rmSync(backups, { recursive: true, force: true });
});
after(() => Promise.all([site.stop(), store.close(), receiver.close()]));

conditionTest('restore-hold', 'a snapshot was restored on hold', async () => {
  const [node] = site.nodes;
  let token;
  const repair = async () => {
    const codes = (await check(cluster, node)).conditions.map(({ code }) => code);
    assert.deepEqual(codes.filter((code) => /paused|drill/.test(code)).sort(), [
      'snapshot-paused',
      'sync-paused',
      'webhook-paused',
    ]);
    assert.match((await check(cluster, node, '')).conditions[0].message, /restore quarantine or a DR drill/);
    assert.deepEqual(await codesIn('team'), ['restore-hold', 'sync-paused', 'webhook-paused']);
    assert.deepEqual(await codesIn('other'), ['restore-hold']);
    assert.partialDeepStrictEqual(await site.status(), { paused: 'drill', paused_by: 'restore-hold' });
    assert.match((await cluster.cli(node, ['operator', 'replication', 'status'])).stdout, /Paused +quarantine/);
    const root = await site.must('POST', 'pki/root/generate/internal', { common_name: 'ca', key_type: 'ec' });
    assert.match(root.warnings.join(), /restore quarantine.*reject it, now and afterwards/);
    const batch = await site.must('POST', 'auth/token/create', { type: 'batch', policies: ['default'] });
    assert.match(batch.warnings.join(), /restore quarantine.*only until that ends/);
    token = batch.auth.client_token;
    await site.refuses('POST', 'team/sys/events/webhooks/hook/test', {}, 400, /release-hold.*condition: restore-hold/);
    assert.match(cluster.logs(1e8), /in a restore quarantine/);
    assert.doesNotMatch(cluster.logs(1e8), /drill/);
  };
  const verify = async () => {
    await cluster.ready();
    await site.refuses('GET', 'auth/token/lookup-self', undefined, 403, /denied/, { token });
  };
  return { cluster, repair, verify };
});

conditionTest('sync-paused', 'a snapshot was restored', async () => {
  await put('kv/data/app', 'new');
  const repair = ({ since }) => assert.deepEqual([store.value('APP_VALUE'), Date.parse(since) > 0], ['old', true]);
  return { cluster, repair, verify: () => eventually('it is synced', () => store.value('APP_VALUE') === 'new') };
});

conditionTest('webhook-paused', "a tenant's webhook comes from another cluster", async () => {
  await put('team/kv/data/app', 'unsent');
  const verify = async () => {
    await put('team/kv/data/app', 'sent');
    await eventually('an event arrives', () => deliveries > 0);
  };
  return { cluster, repair: () => assert.equal(deliveries, 0), verify };
});

conditionTest('snapshot-paused', 'a schedule comes from another cluster', async () => ({
  cluster,
  repair: () => assert.equal(existsSync(backups), false),
  verify: () => eventually('a snapshot is saved', () => existsSync(backups)),
}));

async function restoreFile(saved, ...flags) {
  const file = join(cluster.folder, 'other.snap');
  writeFileSync(file, saved);
  const { code, stderr } = await cluster.cli(await site.leader(), [
    'operator',
    'raft',
    'snapshot',
    'restore',
    ...flags,
    file,
  ]);
  assert.equal(code, 0, stderr);
}

conditionTest('restore-leftovers', 'a lease was issued by a mount that the snapshot lacks', async () => {
  const saved = await save(cluster, await site.leader());
  await site.must('POST', 'sys/mounts/ssh', { type: 'ssh' });
  await site.must('POST', 'ssh/roles/otp', { key_type: 'otp', default_user: 'app', cidr_list: '127.0.0.0/8' });
  const { lease_id: id } = await site.must('POST', 'ssh/creds/otp', { ip: '127.0.0.1' });
  await restoreFile(saved);
  const repair = async () => {
    const { stdout } = await cluster.cli(site.nodes[0], ['list', '-detailed', 'sys/storage/raft/restore-leftovers']);
    assert.ok(stdout.includes(id), stdout);
  };
  return { cluster, repair };
});

conditionTest('import-hold', 'a mount was imported', async () => {
  await site.must('POST', 'sys/mounts/imported', { type: 'ssh', import_hold: 'vault' });
  const lease = { lease_id: 'imported/creds/role/1' };
  const times = { issue_time: new Date(), expire_time: new Date(Date.now() + 3_600_000) };
  await site.must('POST', 'sys/leases/import', { ...lease, ...times, type: 'imported-otp', internal: { id: 'x' } });
  await site.refuses('POST', 'sys/leases/revoke', lease, 400, /condition: import-hold/);
  return { cluster, verify: () => site.must('POST', 'sys/leases/revoke', lease) };
});

conditionTest('import-left-behind', 'a mount was not imported', async () => {
  const items = [{ component: "ann's/ (terraform)", what: 'all stored data', count: 3, why: 'it needs a plugin' }];
  await site.must('POST', 'sys/import-left-behind/vault', { items });
  return { cluster };
});

conditionTest('takeover-pending', "another cluster's snapshot was restored", async (t) => {
  const source = await Site.start();
  t.after(() => source.stop());
  await restoreFile(await save(source.cluster, source.nodes[0]), '-force');
  Object.assign(cluster, { keys: source.cluster.keys, token: source.cluster.token });
  await Promise.all(site.nodes.map((node) => cluster.unseal(node)));
  await cluster.ready();
  return { cluster };
});

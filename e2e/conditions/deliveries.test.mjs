/** Audit entries, synced secrets, events and snapshots that do not arrive. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';
import { startStore } from '../sync/mocks/index.mjs';
import { check, conditionTest } from './condition-test.mjs';

let cluster;
before(async () => {
  cluster = await Cluster.start({ nodes: 2 });
  await cluster.must('POST', 'sys/namespaces/team');
  await cluster.must('POST', 'sys/config/internal-addresses', { allowed_in_namespaces: '127.0.0.1/32' });
  await cluster.must('POST', 'team/sys/mounts/kv', { type: 'kv-v2' });
});
after(() => cluster.stop());

const put = (name, value) => cluster.must('POST', `team/kv/data/${name}`, { data: { k: value } });

conditionTest('sync-failing', 'a destination rejects the credentials', async (t) => {
  const store = await startStore('gh', { delayMs: 0, writesMax: Infinity });
  t.after(() => store.close());
  const path = 'team/sys/sync/destinations/gh/prod';
  await cluster.must('POST', path, {
    ...store.fields,
    granularity: 'secret-key',
    secret_name_template: '{{.SecretPath}}{{.SecretKey}}',
  });
  for (const name of ['a', 'b', 'c']) {
    await put(name, 'old');
    await cluster.must('POST', `${path}/associations/set`, { mount: 'kv', secret_name: name });
  }
  store.intercept(({ name }) => (name === 'CK' ? undefined : 401));
  for (const name of ['a', 'b']) await put(name, 'new');
  const repair = async ({ namespace, message }) => {
    assert.equal(namespace, 'team/');
    // The third secret fails too if its confirming read meets the pause.
    assert.match(message, /^Sync to gh\/prod fails for [23] of its secrets: it rejects the credentials/);
    store.intercept();
  };
  return { cluster, repair, verify: async () => assert.equal(String(store.value('BK')), 'new') };
});

conditionTest('webhook-failing', 'the receiver responds with 500', async (t) => {
  const accepted = [];
  let status = 500;
  const receiver = createServer(async (request, response) => {
    if (status === 204) accepted.push((await json(request)).data.event_type);
    response.writeHead(status).end();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  t.after(() => receiver.close());
  await cluster.must('POST', 'sys/events/config', { allowed_internal_addresses: '127.0.0.1' });
  await cluster.must('POST', 'team/sys/events/webhooks/ci', { url: `http://127.0.0.1:${receiver.address().port}/` });
  await put('d', 'new');
  const verify = async () => assert.deepEqual(accepted.toSorted(), ['events/test', 'kv-v2/data-write']);
  return { cluster, repair: async () => (status = 204), verify };
});

conditionTest('owner-lost-access', 'the policy that set an association is deleted', async (t) => {
  const store = await startStore('gh', { delayMs: 0, writesMax: Infinity });
  t.after(() => store.close());
  const path = 'team/sys/sync/destinations/gh/owned';
  await cluster.must('POST', path, store.fields);
  await put('e', 'old');
  await cluster.must('POST', 'team/sys/policies/acl/all', { policy: 'path "*" { capabilities = ["read", "update"] }' });
  const { url } = cluster.nodes[0];
  const body = { policies: ['all'] };
  const created = await call(url, 'POST', 'team/auth/token/create', { token: cluster.token, body });
  const token = created.body.auth.client_token;
  await call(url, 'POST', `${path}/associations/set`, { token, body: { mount: 'kv', secret_name: 'e' } });
  await cluster.must('DELETE', 'team/sys/policies/acl/all');
  const repair = async ({ message }) => assert.match(message, /1 of the associations of gh\/owned.*not allowed/);
  return { cluster, repair };
});

conditionTest('snapshot-failing', 'the directory is a file', async (t) => {
  const directory = join(cluster.folder, 'snapshots');
  const path = 'sys/storage/raft/snapshot-auto/config/local';
  writeFileSync(directory, '');
  await cluster.must('POST', path, {
    storage_type: 'local',
    path_prefix: directory,
    interval: 2,
    local_max_space: 1e8,
  });
  t.after(() => cluster.must('DELETE', path));
  const repair = async () => {
    rmSync(directory);
    mkdirSync(directory);
  };
  return { cluster, repair, verify: async () => assert.match(readdirSync(directory).join(), /\.snap/) };
});

conditionTest('audit-device-failing', 'the only device has lost its directory', async () => {
  const directory = join(cluster.folder, 'audit');
  const file = join(directory, 'audit.log');
  const reload = () => cluster.nodes.forEach((node) => node.process.signal('SIGHUP'));
  mkdirSync(directory);
  await cluster.must('PUT', 'sys/audit/file', { type: 'file', options: { file_path: file } });
  await cluster.ready();
  rmSync(directory, { recursive: true });
  writeFileSync(directory, '');
  reload();
  const repair = async () => {
    const active = await cluster.active();
    const { status, body } = await cluster.request(active, 'GET', 'team/kv/metadata/a');
    assert.equal(status, 500);
    assert.match(body.errors[0], /\(condition: audit-device-failing\)/);
    const listed = (await check(cluster, active)).conditions.filter(({ code }) => code === 'audit-device-failing');
    assert.deepEqual(
      listed.map(({ node }) => node),
      ['node-1', 'node-2'],
    );
    rmSync(directory);
    mkdirSync(directory);
    reload();
  };
  const verify = async () => {
    await cluster.must('GET', 'sys/mounts');
    assert.match(readFileSync(file, 'utf8'), /"sys\/mounts"/);
  };
  return { cluster, repair, verify };
});

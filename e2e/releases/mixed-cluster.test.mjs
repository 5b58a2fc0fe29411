/** This build beside earlier releases, two of them called 0.3.0: what it rejects, and whose behavior it keeps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { Cluster } from '../harness/cluster.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { eventually } from '../harness/program.mjs';
import { verifyStorage } from '../harness/verify.mjs';
import { startStore } from '../sync/mocks/index.mjs';
import { RELEASE_TIMING, releaseOf, serverCommandOf } from './releases.mjs';

const ROLE = { certificate: rootCertificates[0] };
const FORMAT_4_FIELD = ['auth/cert/certs/web', { ...ROLE, allowed_organizations: 'bank' }];
const FORMAT_4_TYPE = ['sys/mounts/nomad', { type: 'nomad' }];
const FORMAT_5_ROUTE = ['sys/config/credential-moves', { allow_sudo: true }];
/** Lets a token list `kv/team` only since 59bc3c2b. */
const POLICY = 'path "kv/*" { capabilities = ["list"] }\npath "kv/team/*" { capabilities = ["read"] }';

async function startRelease(t, commit, nodes) {
  const command = await serverCommandOf(releaseOf(commit));
  const cluster = await Cluster.start({ nodes, command, ...RELEASE_TIMING });
  t.after(() => cluster.stop());
  await cluster.mountKv();
  await cluster.must('POST', 'kv/team/a', { a: 'b' });
  await cluster.must('POST', 'sys/auth/cert', { type: 'cert' });
  await cluster.must('POST', 'sys/policy/team', { policy: POLICY });
  const token = (await cluster.must('POST', 'auth/token/create', { policies: ['team'] })).auth.client_token;
  const list = async (node) => (await cluster.request(node, 'LIST', 'kv/team', { token })).status;
  const write = (node, [path, body], options) => cluster.request(node, 'POST', path, { body, ...options });
  const upgrade = (node) => cluster.upgrade(node).then(() => cluster.ready());
  return { cluster, command, token, list, write, upgrade };
}

function assertRejected({ status, body }, feature, older) {
  assert.equal(status, 400, JSON.stringify(body));
  assert.match(body.errors[0], new RegExp(`may not support .*${feature}.* upgrade or remove .*${older.id}`));
}

const assertAccepted = ({ status, body }) => assert.ok(status < 300, JSON.stringify(body));

const moveLeadershipFrom = (cluster, node) =>
  eventually('another leader', async () => {
    if ((await cluster.active()) !== node) return true;
    await cluster.request(node, 'PUT', 'sys/step-down');
    return false;
  });

test('beside 851e0565, newer fields are rejected and stored policies keep their meaning', async (t) => {
  const { cluster, command, token, list, write, upgrade } = await startRelease(t, '851e0565', 3);
  const old = await cluster.active();
  const [first, second] = await cluster.standbys();

  await upgrade(first);
  assert.equal(await list(first), 403);
  assertRejected(await write(first, FORMAT_4_FIELD), 'allowed_organizations', old);
  assertRejected(await write(first, FORMAT_4_TYPE), 'nomad', old);
  for (const unauthorized of [token, 'invalid', undefined])
    assert.equal((await write(first, FORMAT_4_FIELD, { token: unauthorized })).status, 403);
  assertAccepted(await write(first, ['auth/cert/certs/plain', { ...ROLE, allowed_organizations: [] }]));
  assertAccepted(await write(first, ['kv/config', { alias_metadata: 'the name of a secret' }]));
  const etagAt = async (node) =>
    (await cluster.request(node, 'GET', 'kv/team/a', { headers: { 'X-Coffer-Details': 'true' } })).headers.get(
      'x-coffer-etag',
    );
  assert.equal(await etagAt(first), null);
  const conditional = { body: { a: 'c' }, headers: { 'X-Coffer-If-Match': 'A'.repeat(43) } };
  for (const method of ['POST', 'DELETE'])
    assertRejected(await cluster.request(first, method, 'kv/team/a', conditional), 'X-Coffer-If-Match', old);
  // The standby may not have loaded this namespace and mount yet.
  await cluster.must('POST', 'sys/namespaces/a');
  await cluster.must('POST', 'a/sys/auth/x/y', { type: 'cert' });
  assertRejected(await write(first, ['a/auth/x/y/certs/web', FORMAT_4_FIELD[1]]), 'allowed_organizations', old);

  await upgrade(second);
  await moveLeadershipFrom(cluster, old);
  for (const node of cluster.nodes) assertRejected(await write(node, FORMAT_4_FIELD), 'allowed_organizations', old);
  assert.equal((await cluster.request(first, 'GET', FORMAT_4_FIELD[0])).status, 404);

  await upgrade(old);
  for (const request of [FORMAT_4_FIELD, FORMAT_4_TYPE, FORMAT_5_ROUTE]) assertAccepted(await write(old, request));
  assert.deepEqual((await cluster.must('GET', FORMAT_4_FIELD[0])).data.allowed_organizations, ['bank']);
  const [standby] = await cluster.standbys();
  const headers = { 'X-Coffer-If-Match': await eventually('an ETag', () => etagAt(standby)) };
  assertAccepted(await write(standby, ['kv/team/a', { a: 'c' }], { headers }));
  assert.equal((await write(standby, ['kv/team/a', { a: 'd' }], { headers })).status, 400);

  await cluster.stop({ keepData: true });
  await Promise.all([first, second].map((node) => cluster.restart(node)));
  await cluster.ready([first, second]);
  assert.deepEqual([await list(first), await list(second)], [403, 403]);
  old.command = command;
  await assert.rejects(cluster.launch(old), /a downgrade that cannot work/);
});

test('beside 59bc3c2b, its own fields and rules stay, also while its last node is down', async (t) => {
  const { cluster, command, list, write, upgrade } = await startRelease(t, '59bc3c2b', 3);
  const old = await cluster.active();
  const [first, second] = await cluster.standbys();

  await upgrade(first);
  assert.equal(await list(first), 200);
  assertAccepted(await write(first, FORMAT_4_FIELD));
  assertRejected(await write(first, FORMAT_5_ROUTE), 'this endpoint', old);
  const toStderr = ['sys/audit/file', { type: 'file', options: { file_path: '/dev/stderr' } }];
  assertRejected(await write(first, toStderr), 'options.file_path', old);
  assertAccepted(await write(first, ['sys/config/control-group', { max_ttl: '1h' }]));
  await cluster.must('POST', 'sys/namespaces/a');
  const groupWithMemberOf = async (namespace) => {
    const { id } = (await cluster.must('POST', `${namespace}identity/group`)).data;
    return ['a/identity/group', { member_group_ids: [id] }];
  };
  assertAccepted(await write(first, await groupWithMemberOf('a/')));
  const enterprise = {
    member_group_ids: await groupWithMemberOf(''),
    'options.filter': ['sys/audit/kv', { type: 'file', options: { file_path: 'discard', filter: 'path == "a"' } }],
    'this endpoint': ['sys/mfa/method/totp/phone', { issuer: 'bank' }],
  };
  for (const [feature, request] of Object.entries(enterprise))
    assertRejected(await write(first, request), feature, old);

  await upgrade(second);
  assertAccepted(await write(second, FORMAT_4_FIELD));
  await old.process.end();
  await cluster.ready([first, second]);
  assertAccepted(await write(first, FORMAT_4_TYPE));
  await cluster.must('POST', 'sys/mounts/directory', { type: 'openldap' });
  assertRejected(await write(first, ['directory/config', { self_managed: 'true' }]), 'self_managed', old);
  assertRejected(await write(second, FORMAT_5_ROUTE), 'this endpoint', old);
  for (const [feature, request] of Object.entries(enterprise))
    assertRejected(await write(first, request), feature, old);

  await cluster.restart(old);
  await cluster.ready();
  for (const node of cluster.nodes) assert.equal(await list(node), 200);
  assert.doesNotMatch(first.process.log, /compatibility/);
  // Nothing of a format that it does not read was stored.
  await cluster.upgrade(first, command);
  await cluster.ready();
  assert.equal(await list(first), 200);
});

test('beside 0.4.0, secrets sync is rejected until the last node is upgraded', async (t) => {
  const { cluster, write, upgrade } = await startRelease(t, 'd327d131', 3);
  const store = await startStore('gh');
  t.after(() => store.close());
  await cluster.must('POST', 'sys/mounts/apps', { type: 'kv-v2' });
  await cluster.must('POST', 'apps/data/db', { data: { password: 'synced' } });
  const [destination, source] = ['sys/sync/destinations/gh/ci', { mount: 'apps', secret_name: 'db' }];
  const requests = [
    ['sys/sync/config', { disabled: false }],
    ['sys/sync/resume', {}],
    ['sys/sync/github-apps/ci', store.app],
    [destination, store.fields],
    ...['remove', 'preview', 'set'].map((action) => [`${destination}/associations/${action}`, source]),
  ];
  const old = await cluster.active();
  const [first, second] = await cluster.standbys();

  await upgrade(first);
  for (const request of requests) assertRejected(await write(first, request), 'this endpoint', old);
  await upgrade(second);
  await moveLeadershipFrom(cluster, old);
  for (const node of [first, second])
    for (const request of requests) assertRejected(await write(node, request), 'this endpoint', old);
  assert.deepEqual(store.requests, []);

  await upgrade(old);
  for (const request of requests) assertAccepted(await write(old, request));
  await eventually('the secret is synced', async () => store.value(store.names()[0]) === 'synced');
});

for (const [commit, status] of [
  ['851e0565', 403],
  ['59bc3c2b', 200],
])
  test(`a single node of ${commit} warns that its release is unknown, and its snapshot identifies it`, async (t) => {
    const { cluster, list, upgrade } = await startRelease(t, commit, 1);
    const [node] = cluster.nodes;
    const snapshot = await save(cluster, node);
    await upgrade(node);
    assert.match(node.process.log, /compatibility is not set, and it is unknown/);

    assert.equal((await restore(cluster, node, snapshot)).status, 204);
    await cluster.ready();
    assert.equal(await list(node), status);
    const logged = node.process.log.length;
    await upgrade(node);
    assert.equal(await list(node), status);
    assert.doesNotMatch(node.process.log.slice(logged), /it is unknown/);
    await verifyStorage(cluster);
  });

test('a standby forwards no dry run that a leader of 0.5.0 would execute', async (t) => {
  const { cluster, write, upgrade } = await startRelease(t, 'b65a16bd', 3);
  const old = await cluster.active();
  const [standby] = await cluster.standbys();
  await upgrade(standby);
  assert.equal(await cluster.active(), old);
  await cluster.must('POST', 'sys/namespaces/team', {});
  const move = { from: 'kv/team/a', to: 'kv/team/b' };
  for (const { status, body } of [
    await write(standby, ['sys/secrets/move?dry_run=true', move]),
    await write(standby, ['sys/secrets/move', { ...move, 'dry-run': true }]),
    await cluster.request(standby, 'DELETE', 'sys/namespaces/team?dry_run=true'),
  ])
    assert.match(`${status} ${body?.errors}`, /^400 .*dry_run/);
  await cluster.must('GET', 'kv/team/a');
  assertAccepted(await write(standby, ['sys/secrets/move?ticket=1', move]));
});

/** The runbook for corrupt data on a single node: name the objects, rewrite or delete them, and repair without loss. */
import assert from 'node:assert/strict';
import { after, before, it } from 'node:test';
import { check } from '../conditions/condition-test.mjs';
import { damageRecord } from '../damage/records.mjs';
import { Cluster } from '../harness/cluster.mjs';
import { save } from '../harness/snapshots.mjs';

const rule = (path, ...capabilities) => ({
  policy: `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }`,
});
const LARGE = { data: { value: 'x'.repeat(500) } };

/** The path and body that create an object, its storage key, how `verify` names it, and the remedy if not that write. */
const OBJECTS = [
  ['kv/written', { a: 1 }, /entries\/written$/, 'secret kv/written'],
  ['kv/deleted', { a: 1 }, /entries\/deleted$/, 'secret kv/deleted', ['DELETE', 'kv/deleted']],
  ['team/kv/app', { a: 1 }, /entries\/app$/, 'secret kv/app in namespace team/'],
  ['v2/data/key', LARGE, /metadata\/key$/, 'secret v2/key', ['DELETE', 'v2/metadata/key']],
  ['v2/data/old', LARGE, /versions\/old\/1$/, 'secret v2/old, version 1', ['PUT', 'v2/destroy/old', { versions: [1] }]],
  ['sys/policy/restrict', rule('kv/whole', 'deny'), /root\/restrict$/, 'policy restrict'],
  [
    'team/sys/policy/x',
    rule('a', 'read'),
    /policy\/\w+\/x$/,
    'policy x in namespace team/',
    ['DELETE', 'team/sys/policy/x'],
  ],
  [
    'auth/approle/role/job',
    { role_id: 'job' },
    /role\/job$/,
    'record auth/approle/role/job',
    ['DELETE', 'auth/approle/role/job'],
  ],
  ['pki/roles/web', { ttl: '1h' }, /roles?\/web$/, 'record pki/role/web'],
  [
    'auth/userpass/users/ann',
    { password: 'p' },
    /users?\/ann$/,
    'record auth/userpass/user/ann',
    ['DELETE', 'auth/userpass/users/ann'],
  ],
];

let cluster;
let node;
let token;
const raft = (...args) => cluster.cli(node, ['operator', 'raft', ...args]);
const tokenWith = async (...policies) =>
  (await cluster.must('POST', 'auth/token/create', { policies })).auth.client_token;

before(async () => {
  cluster = await Cluster.start({ nodes: 1, settings: 'raw_storage_endpoint = true\n' });
  [node] = cluster.nodes;
  await cluster.mountKv();
  for (const [path, body] of [
    ['sys/audit/file', { type: 'file', options: { file_path: `${cluster.folder}/audit.log` } }],
    ['sys/namespaces/team'],
    ['sys/quotas/tenant/team', { max_storage_bytes: 150_000 }],
    ['team/sys/mounts/kv', { type: 'kv' }],
    ['sys/mounts/v2', { type: 'kv-v2' }],
    ['sys/mounts/pki', { type: 'pki' }],
    ['sys/auth/approle', { type: 'approle' }],
    ['sys/auth/userpass', { type: 'userpass' }],
    ['sys/policy/app', rule('kv/*', 'create', 'read')],
    ['sys/policy/verify', rule('sys/storage/raft/verify', 'update', 'sudo')],
    ['kv/whole', { a: 1 }],
    ['v2/data/key/below', LARGE],
    ...OBJECTS,
    ['auth/approle/role/job/custom-secret-id', { secret_id: 'old' }],
  ])
    await cluster.must('POST', path, body);
  token = await tokenWith('app', 'restrict');
  await cluster.upgrade(node);
  await cluster.ready();
  for (const [, , pattern] of OBJECTS) damageRecord(node.folder, { pattern, isValue: true });
});
after(() => cluster?.stop());

it('names the damaged objects, and the way to repair a single node', async () => {
  const { code, stdout } = await raft('verify');
  assert.equal(code, 2);
  assert.deepEqual(stdout.match(/(?<=^ {2})\S.*/gm)?.sort(), OBJECTS.map(([, , , name]) => name).sort());
  assert.match(stdout, /rewrite or delete[^]*raft repair -local/);
  assert.doesNotMatch(stdout, /another node leads/);
  const { conditions } = await check(cluster, node);
  assert.deepEqual(
    conditions.map((one) => [one.code, one.node]),
    [['storage-damaged', node.id]],
  );
});

it('names only what the caller may read', async () => {
  const { stdout } = await cluster.cli(node, ['operator', 'raft', 'verify'], await tokenWith('verify', 'app'));
  assert.deepEqual(stdout.match(/(?<=^ {2})\S.*/gm), ['secret kv/deleted', 'secret kv/written']);
  assert.match(stdout, new RegExp(`Damaged records: ${OBJECTS.length}`));
});

it('grants nothing because of a damaged record', async () => {
  const { body } = await cluster.request(node, 'GET', 'kv/whole', { token });
  assert.deepEqual(body.errors, ['stored data is corrupt: see the server log (condition: storage-damaged)']);
  const write = async (path, options) => (await cluster.request(node, 'PUT', path, options)).status;
  assert.equal(await write('kv/written', { body: { a: 2 }, token: await tokenWith('app') }), 403);
  assert.equal(await write('sys/policies/acl/restrict', { body: { ...rule('a', 'read'), cas: -1 } }), 500);
  // A partial update would drop the user's restrictions.
  assert.equal(await write('auth/userpass/users/ann', { body: { password: 'q' } }), 500);
  assert.ok((await cluster.must('LIST', 'sys/policies/acl')).data.keys.includes('restrict'));
});

for (const [path, body, , name, remedy = ['PUT', path, body]] of OBJECTS)
  it(`accepts ${remedy[0]} for the ${name}`, () => cluster.must(...remedy));

it('accepts no secret ID of the damaged role for its replacement', async () => {
  await cluster.must('PUT', 'auth/approle/role/job', { role_id: 'job' });
  await assert.rejects(cluster.must('PUT', 'auth/approle/login', { role_id: 'job', secret_id: 'old' }), /invalid/);
});

it('then saves a snapshot, and repairs without -accept-data-loss', async () => {
  assert.match((await raft('verify')).stdout, /Damaged records: 0/);
  await save(cluster, node);
  await node.process.end();
  const { code, stderr } = await raft('repair', '-local', `-config=${node.configFile}`);
  assert.equal(code, 0, stderr);
  await cluster.restart(node);
  await cluster.ready();
  assert.equal((await raft('verify')).code, 0);
  assert.equal((await cluster.request(node, 'GET', 'kv/whole', { token })).status, 403);
  const { uuid } = (await cluster.must('GET', 'sys/mounts/v2')).data;
  assert.deepEqual((await cluster.must('LIST', `sys/raw/logical/${uuid}/versions/key`)).data.keys, ['below/']);
});

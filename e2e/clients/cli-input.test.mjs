/** The CLI changes what it was told to change, and no input is lost silently. All requests go through a standby. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { after, it } from 'node:test';
import { must } from '../harness/call.mjs';
import { Cluster, call, cleanEnvironment } from '../harness/cluster.mjs';
import { shell, textOf } from '../harness/printed-examples.mjs';
import { coffer } from '../harness/program.mjs';

const cluster = await Cluster.start({ nodes: 2 });
after(() => cluster.stop());
const health = await Promise.all(cluster.nodes.map(({ url }) => call(url, 'GET', 'sys/health')));
const { url } = cluster.nodes.find((_node, at) => health[at].body.standby);
const { token } = cluster;

const post = (path, body) => must({ url, token }, 'POST', encodeURI(path), body);
const stored = async (name) => (await call(url, 'GET', encodeURI(`kv/data/${name}`), { token })).body.data?.data;
await post('sys/mounts/kv', { type: 'kv-v2' });

/** @param args as a shell reads them */
const run = (args, { input, as = token } = {}) =>
  spawnSync('sh', ['-c', `"$0" ${args}`, coffer], {
    env: { ...cleanEnvironment(), VAULT_ADDR: url, VAULT_TOKEN: as },
    encoding: 'utf8',
    input,
  });

async function tokenWith(...capabilities) {
  const name = capabilities.join('-');
  await post(`sys/policies/acl/${name}`, { policy: `path "kv/*" { capabilities = ${JSON.stringify(capabilities)} }` });
  return run(`token create -field=token -policy=${name}`).stdout;
}

for (const [method, effect, db] of [
  ['', 'merges', { user: 'u', pw: '2' }],
  ['rw', 'replaces', { pw: '2', old: null }],
])
  it(`kv patch -method=${method} ${effect} objects, and checks -cas without the patch capability`, async () => {
    const as = await tokenWith('read', 'update');
    await post(`kv/data/app${method}`, { data: { db: { user: 'u', pw: '1', old: 'x' }, k: '1', 'k ': '2' } });
    const patch = (input) =>
      run(`kv patch -method=${method} -cas=1 -remove-data='k ' kv/app${method} -`, { input, as });
    assert.equal(patch('{"db":{"pw":"2","old":null}}').status, 0);
    const stale = patch('{"a":3}');
    assert.equal(stale.status, 2);
    assert.match(stale.stderr, /^Error.*check-and-set/m);
    assert.deepEqual(await stored(`app${method}`), { db, k: '1' });
  });

it('kv patch does not tell a read-only token that data was written', async () => {
  const { status, stderr } = run('kv patch kv/app a=1', { as: await tokenWith('read') });
  assert.equal(status, 2);
  assert.doesNotMatch(stderr, /was written/);
});

it('kv rollback takes a version that will be deleted, but none that was', async () => {
  await post('kv/metadata/expiring', { delete_version_after: '1h' });
  for (const v of ['1', '2']) await post('kv/data/expiring', { data: { v } });
  await post('kv/delete/expiring', { versions: [2] });
  assert.equal(run('kv rollback -version=1 kv/expiring').status, 0);
  assert.match(run('kv rollback -version=2 kv/expiring').stderr, /has been deleted/);
  assert.deepEqual(await stored('expiring'), { v: '1' });
});

const DESTRUCTIVE = [
  'kv metadata delete "kv/NAME "',
  'kv destroy -versions=1 -mount=kv "NAME "',
  'delete "kv/data/NAME "',
  'write "kv/destroy/NAME " versions=1',
];

for (const capability of ['read', 'list'])
  it(`a name with a space is used if ${capability} shows that it exists`, async () => {
    const as = await tokenWith(capability, 'update', 'delete');
    for (const [at, args] of DESTRUCTIVE.entries()) {
      const name = `${capability}/${at}`;
      for (const v of [name, `${name} `]) await post(`kv/data/${v}`, { data: { v } });
      assert.equal(run(args.replace('NAME', name), { as }).stderr, '', args);
      assert.deepEqual([await stored(name), (await stored(`${name} `)) ?? null], [{ v: name }, null], args);
    }
  });

it('otherwise the space is trimmed with a warning', async () => {
  const writer = await tokenWith('create', 'update', 'delete');
  for (const [at, args] of DESTRUCTIVE.entries()) {
    const [name, as] = [`trimmed-${at}`, at % 2 === 0 ? token : writer];
    for (const [line, expected] of [
      ['kv put "kv/NAME " v=1', { v: '1' }],
      [args, null],
    ]) {
      const { status, stderr } = run(line.replace('NAME', name), { as });
      assert.match(
        stderr,
        as === writer ? /^WARNING! It is unknown whether ".* " exists/ : /^WARNING! Nothing can be read/,
      );
      assert.deepEqual([status, (await stored(name)) ?? null], [0, expected], line);
    }
  }
});

it('a name between slashes keeps its space', async () => {
  await post('kv/data/a', { data: { v: 'a' } });
  assert.equal(run('kv put "/kv/a /" v=new').stderr, '');
  assert.deepEqual([await stored('a'), run('kv get -field=v "kv/a "').stdout], [{ v: 'a' }, 'new']);
});

it('a key to remove is trimmed unless it exists', async () => {
  const keys = { a: '1', b: '2', 'b ': '3' };
  await post('kv/data/keys', { data: keys });
  await post('kv/metadata/keys', { custom_metadata: keys });
  for (const [command, flag] of [
    ['kv patch', '-remove-data'],
    ['kv metadata patch', '-remove-custom-metadata'],
  ])
    assert.match(run(`${command} ${flag}='a ' ${flag}='b ' kv/keys`).stderr, /^WARNING! .*"a ", so "a" is used.\n$/);
  const { data, metadata } = (await must({ url, token }, 'GET', 'kv/data/keys')).data;
  assert.deepEqual([data, metadata.custom_metadata], [{ b: '2' }, { b: '2' }]);
});

it('stray white space does not stop a read, or a write to another engine', async () => {
  await post('kv/data/b', { data: { v: 'b' } });
  assert.equal(run('kv get -field=v " kv/b\r"').stdout, 'b');
  const { stdout, stderr } = run('kv get -field=v "kv/b "');
  assert.deepEqual([stdout, stderr], ['b', 'WARNING! Nothing can be read at "kv/b ", so "kv/b" is used.\n']);
  assert.equal(run('write -f "sys/tools/random "').status, 0);
  await post('auth/token/roles/stray', {});
  assert.equal(run('delete "auth/token/roles/stray "').status, 0);
  assert.equal((await call(url, 'GET', 'auth/token/roles/stray', { token })).status, 404);
});

it('a folder in -mount is not ignored silently', () => {
  assert.match(run('kv get -mount=kv/team b').stderr, /"team" in -mount is ignored/);
});

it("the changelog's script finds keys with a backslash", async () => {
  await post('sys/mounts/secret', { type: 'kv-v2' });
  await post('secret/data/team/app ', { data: { db: { 'cl\\': '1' }, intact: 'a\\b' } });
  const [, script] = /### Damaged JSON keys[^]*?```sh\n([^]*?)```/.exec(textOf('../CHANGELOG.md'));
  assert.equal(await shell(script, cluster.folder, { VAULT_ADDR: url, VAULT_TOKEN: token }), 'team/app : cl\\');
});

it('lossy input is stored with a warning that names its field', () => {
  for (const [args, input, warning] of [
    [`kv put kv/lossy v="$(printf 'S3cret\\344')"`, '', /"v" has U\+FFFD/],
    ['kv put kv/lossy -', '{"v":"S3cret","v":"S3cret"}', /"v" is a duplicate/],
    ['kv put kv/lossy -', '{"v":"S3cret\\ud800"}', /"data\.v" has an unpaired/],
    ['write cubbyhole/lossy -', '{"v":"S3cret\\ud800"}', /"v" has an unpaired/],
    ['kv put kv/lossy v=-', '\ufffd', /^$/],
  ]) {
    const { status, stderr } = run(args, { input });
    assert.equal(status, 0);
    assert.match(stderr, warning);
    assert.doesNotMatch(stderr, /S3cret/);
  }
});

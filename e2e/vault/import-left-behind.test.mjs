/** What stays behind in a real Vault is named at the cut-over, and can follow it. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, must } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { pluginDirectory, register, removeDirectory, skipWithoutGo } from '../plugins/programs.mjs';
import { snapshot, startNode, startRelay } from './import-catch-up/servers.mjs';
import { environment, skipWithout, vault } from './programs.mjs';

const skip = skipWithoutGo || skipWithout(vault);
const SNOWFLAKE = 'snowflake-database-plugin';
const servers = [];
const leases = {};
const logins = {};
let folder, directory, source, owner;

const post = (server, path, body = {}) => must(server, 'POST', path, body);
const read = async (server, path) => (await must(server, 'GET', path)).data;
const ask = ({ url, token }, method, path, body) => call(url, method, path, { token, body });
const logIn = ({ url }, name) => ask({ url, token: '' }, 'POST', 'auth/people/login', { name, password: 'right' });
const lookUp = async (server, id) => (await ask(server, 'POST', 'sys/leases/lookup', { lease_id: id })).status;

/** Runs a line in a shell, as an operator who pastes it does. */
async function sh({ url, token }, line, expected = 0) {
  const env = environment({ HOME: folder, VAULT_ADDR: url, VAULT_TOKEN: token });
  const script = `PATH=${dirname(vault)}:$PATH; coffer() { ${coffer} "$@"; }; ${line}`;
  const result = await new Promise((resolve) => {
    execFile('sh', ['-c', script], { env, cwd: folder }, (error, stdout, stderr) =>
      resolve({ status: error?.code ?? 0, stdout, stderr }),
    );
  });
  assert.equal(result.status, expected, result.stdout + result.stderr);
  return result;
}
const importTo = (target, words, expected) =>
  sh(target, `coffer operator import -keys-file=source.keys -yes ${words}`, expected);
/** Succeeds although the mounts whose plugins are not registered stay behind. */
const importSome = (target, words) => importTo(target, `-force ${words}`);

async function start(program, name, env) {
  const server = await startNode(program, name, folder, `plugin_directory = "${directory}"`, env);
  servers.push(server);
  return server;
}

async function fillLogins() {
  await register(source, directory, 'auth', 'people', 'auth');
  await post(source, 'sys/auth/people', { type: 'people' });
  await post(source, 'sys/auth/guarded', { type: 'people' });
  await post(source, 'auth/guarded/users/ann', { password: 'right' });
  for (const name of ['ann', 'bob', 'cat']) {
    await post(source, `auth/people/users/${name}`, { password: 'right', token_ttl: '1h' });
    logins[name] = (await logIn(source, name)).body.auth;
  }
  const methods = await read(source, 'sys/auth');
  const { id } = (await post(source, 'identity/group', { name: 'staff', type: 'external' })).data;
  const alias = { name: 'staff', canonical_id: id, mount_accessor: methods['people/'].accessor };
  await post(source, 'identity/group-alias', alias);
  await post(source, 'identity/mfa/login-enforcement/guard', {
    mfa_method_ids: (await post(source, 'identity/mfa/method/totp', { issuer: 'test' })).data.method_id,
    auth_method_accessors: methods['guarded/'].accessor,
  });
}

before(async () => {
  if (skip) return;
  folder = mkdtempSync(join(tmpdir(), 'coffer-left-behind-'));
  directory = pluginDirectory('secrets', 'auth', 'database');
  source = await start(vault, 'source');
  await register(source, directory, 'secret', 'app', 'secrets');
  await register(source, directory, 'database', SNOWFLAKE, 'database');
  for (const type of ['app', 'kv', 'database', 'terraform']) await post(source, `sys/mounts/${type}`, { type });
  await post(source, 'sys/mounts/gcp', { type: 'gcp' });
  await post(source, 'gcp/config', { ttl: 1234 });
  for (const path of ['app/items/kept', 'app/items/deleted', 'kv/changed', 'kv/deleted'])
    await post(source, path, { value: 1 });
  owner = { url: source.url, token: (await post(source, 'auth/token/create', { ttl: '2h' })).auth.client_token };
  leases.live = (await post(source, 'app/pass', { holder: 'ann' })).lease_id;
  leases.orphaned = (await post(owner, 'app/pass', { holder: 'bob' })).lease_id;
  for (const id of Object.values(leases)) await post(source, 'sys/leases/renew', { lease_id: id, increment: '1h' });
  const connection = { plugin_name: SNOWFLAKE, allowed_roles: '*', file: join(folder, 'users'), password: 'root' };
  await post(source, 'database/config/snow', connection);
  await post(source, 'database/roles/reader', { db_name: 'snow' });
  leases.database = (await must(source, 'GET', 'database/creds/reader')).lease_id;
  await post(source, 'sys/audit/file', { type: 'file', options: { file_path: 'discard' } });
  await fillLogins();
  await snapshot(source, 'final.snap');
});
after(async () => {
  if (skip) return;
  await Promise.all(servers.map((server) => server.stop()));
  removeDirectory(directory);
  rmSync(folder, { recursive: true });
});

async function changeInCoffer(target) {
  await post(target, 'kv/changed', { value: 2 });
  await must(target, 'DELETE', 'kv/deleted');
  for (const token of [owner.token, logins.ann.client_token]) await post(target, 'auth/token/revoke', { token });
}

async function assertChangesKept(target) {
  assert.deepEqual((await must(target, 'LIST', 'kv')).data.keys, ['changed']);
  assert.deepEqual(await read(target, 'kv/changed'), { value: 2 });
  const statuses = [];
  for (const token of [owner.token, logins.ann.client_token, logins.cat.client_token])
    statuses.push((await ask(target, 'POST', 'auth/token/lookup', { token })).status);
  assert.deepEqual(statuses, [403, 403, 200]);
}

describe('what stays behind', { skip }, () => {
  let target;
  const left = async () => (await read(target, 'sys/import-hold')).left_behind ?? [];
  before(async () => void (target = await start(coffer, 'target')));

  it('fails the import and the cut-over, and is named by the status, a forced cut-over and the check', async () => {
    assert.match((await importTo(target, 'final.snap', 2)).stderr, /import is incomplete.* terraform\//);
    const { stderr } = await sh(target, 'coffer operator import cut-over -yes', 2);
    assert.match(stderr, /would stay behind .*terraform\/.* audit devices/);
    const outputs = [
      (await sh(target, 'coffer operator import status')).stdout,
      (await sh(target, 'coffer operator import cut-over -yes -force')).stderr,
      (await sh(target, 'coffer operator check -conditions-only', 2)).stdout,
    ];
    const names = [
      ...['terraform/ (terraform)', 'auth/people/ (people)', 'connection "snow"', 'audit device file/'],
      ...['coffer plugin install', 'revoke -prefix app/pass/', 'revoke -prefix database/creds/reader/'],
    ];
    for (const output of outputs) for (const name of names) assert.ok(output.includes(name), `${name} in ${output}`);
    await changeInCoffer(target);
  });

  it('no longer includes an audit device that was enabled as printed', async () => {
    const device = async () => (await left()).find(({ component }) => component === 'audit devices');
    await sh(target, (await device()).remedy);
    assert.equal(await device(), undefined);
  });

  it('brings leases into a mount that is not staged only with -cut-over', async () => {
    await register(target, directory, 'secret', 'app', 'secrets');
    await register(target, directory, 'database', SNOWFLAKE, 'database');
    assert.match((await importTo(target, '-force final.snap', 2)).stderr, /not staged: database\/ .* import -cut-over/);
    assert.equal(await lookUp(target, leases.database), 400);
  });

  it('cannot be cut over half imported', async () => {
    const relay = await startRelay(target, (request, response) => {
      if (request === 'POST database/roles/reader') response.writeHead(501).end('{"errors":["interrupted"]}');
    });
    servers.push(relay);
    await importTo(relay, '-cut-over final.snap', 2);
    assert.match((await sh(target, 'coffer operator import cut-over -yes', 2)).stderr, /was interrupted/);
  });

  it('follows with its leases, and changes nothing else', async () => {
    await importSome(target, '-cut-over -overwrite final.snap');
    assert.deepEqual(await read(target, 'app/items/kept'), { value: 1 });
    await eventually('the lease of the revoked token ends', () => read(target, 'app/items/revoked-bob'));
    await post(target, 'sys/leases/renew', { lease_id: leases.live });
    await post(target, 'sys/leases/revoke', { lease_id: leases.database, sync: true });
    assert.match(readFileSync(join(folder, 'users'), 'utf8'), /"delete"/);
    await assertChangesKept(target);
    assert.doesNotMatch(JSON.stringify(await left()), /app\/|database\//);
  });

  it('follows only once', async () => {
    for (const path of ['app/items/deleted', 'database/roles/reader']) await must(target, 'DELETE', path);
    await importSome(target, 'final.snap');
    await importTo(target, '-overwrite final.snap', 2);
    for (const path of ['app/items/deleted', 'database/roles/reader'])
      assert.equal((await ask(target, 'GET', path)).status, 404);
    assert.equal(await lookUp(target, leases.database), 400);
    await assertChangesKept(target);
  });

  it('holds back an auth method while an entity of it is missing', async () => {
    await register(target, directory, 'auth', 'people', 'auth');
    await post(target, `identity/entity/id/${logins.ann.entity_id}`, { metadata: { team: 'new' } });
    await must(target, 'DELETE', `identity/entity/id/${logins.bob.entity_id}`);
    assert.match((await importTo(target, 'final.snap', 2)).stderr, /held back because one of the aliases/);
    assert.equal((await logIn(target, 'bob')).status, 403);
    await assertChangesKept(target);
  });

  it('brings an auth method with its aliases and MFA', async () => {
    await post(target, `sys/import/${(await left())[0].source}`, { part: 'identity/ (identity)' });
    await importSome(target, '-cut-over final.snap');
    assert.equal((await logIn(target, 'ann')).body.auth.entity_id, logins.ann.entity_id);
    assert.deepEqual((await read(target, `identity/entity/id/${logins.ann.entity_id}`)).metadata, { team: 'new' });
    assert.equal((await read(target, 'identity/group/name/staff')).alias.name, 'staff');
    const { body } = await ask(target, 'POST', 'auth/guarded/login', { name: 'ann', password: 'right' });
    assert.ok(body.auth.mfa_requirement);
    await assertChangesKept(target);
  });

  it('follows from a newer snapshot, whose other changes are ignored', async () => {
    await sh(source, 'vault lease revoke -sync -prefix app/pass/');
    await post(source, 'kv/changed', { value: 3 });
    await post(source, 'sys/mounts/newer', { type: 'kv' });
    await snapshot(source, 'newer.snap');
    assert.match((await importTo(target, 'newer.snap', 2)).stderr, /took over from the source/);
    const { remedy } = (await left()).find(({ component }) => component.startsWith('terraform/'));
    await sh(target, /"(coffer .*) FILE"/.exec(remedy)[1] + ` ${directory}/secrets`);
    for (const run of ['first', 'second'])
      assert.match((await importSome(target, 'newer.snap')).stdout, /kv\/ \(kv\) +changes since the cut-over/, run);
    await sh(target, 'coffer operator import cut-over -yes -force');
    await post(target, 'terraform/items/a', { value: 1 });
    assert.equal((await read(target, 'sys/mounts'))['newer/'], undefined);
    assert.equal(await lookUp(target, leases.live), 200);
    await assertChangesKept(target);
  });

  it("has a way to get each of Vault's built-in types", async () => {
    const ours = await read(target, 'sys/plugins/catalog');
    const { detailed } = await read(source, 'sys/plugins/catalog');
    const missing = detailed.filter(({ builtin, type, name }) => builtin && !ours[type].includes(name));
    assert.ok(missing.length > 0);
    for (const { type, name } of missing.filter((each) => each.type !== 'database')) {
      const { body } = await ask(target, 'POST', `sys/${type === 'auth' ? 'auth' : 'mounts'}/x`, { type: name });
      assert.match(body.errors[0], /^plugin not found in the catalog: .*coffer plugin install/, name);
    }
  });
});

describe('the plugins of an import', { skip }, () => {
  let target;
  before(async () => void (target = await start(coffer, 'checked', { SSL_CERT_DIR: folder })));

  it('are checked by the dry run and the import', async () => {
    await register(target, directory, 'secret', 'gcp', 'secrets', { version: 'v1.0.0' });
    await register(target, directory, 'secret', 'app', 'secrets', { sha256: 'a'.repeat(64) });
    await register(target, directory, 'database', SNOWFLAKE, 'database');
    for (const flag of ['-dry-run', '']) {
      const { stderr } = await importSome(target, `${flag} -hold final.snap`);
      assert.match(stderr, /secret plugin "app" does not start on checked: .*checksum/);
      assert.match(stderr, /database plugin "snowflake-database-plugin" lacks .*SSL_CERT_DIR/);
    }
  });

  it('are checked for the namespace that needs them', async () => {
    const { problems } = await read(target, `sys/import-check?plugins=database/${SNOWFLAKE}@@team/`);
    assert.match(problems.join(), /in namespace team\/ was not started/);
  });

  it('keep their mounts in a catch-up, also in place of a built-in type', async () => {
    await must(target, 'DELETE', 'sys/plugins/catalog/secret/gcp?version=v1.0.0&force=true');
    assert.match((await importSome(target, 'final.snap')).stdout, /nothing left to import/);
    assert.equal((await read(target, 'sys/mounts/gcp')).running_plugin_version, 'v1.0.0');
  });

  it('are checked again by the cut-over, which needs force', async () => {
    const { status, body } = await ask(target, 'POST', 'sys/import-cut-over', {});
    assert.match(`${status} ${body.errors}`, /^400 .*"app" does not start.* or use force/);
    const warnings = (await post(target, 'sys/import-cut-over', { force: true })).warnings.join('\n');
    for (const text of [/"app" does not start/, /"gcp" .*not found/, /"snowflake.* lacks/, /terraform\//])
      assert.match(warnings, text);
  });
});

it('keeps a lease whose token was renewed only in Vault', { skip }, async () => {
  const target = await start(coffer, 'renewed');
  const token = (await post(source, 'auth/token/create', { ttl: '20s' })).auth.client_token;
  await snapshot(source, 'short.snap');
  await post(source, 'auth/token/renew', { token, increment: '1h' });
  await importSome(target, '-cut-over short.snap');
  const { lease_id } = await post({ url: source.url, token }, 'app/pass', { holder: 'cat' });
  await post(source, 'sys/leases/renew', { lease_id, increment: '1h' });
  await snapshot(source, 'renewed.snap');
  await register(target, directory, 'secret', 'app', 'secrets');
  const hasExpired = async () => (await ask(target, 'POST', 'auth/token/lookup', { token })).status === 403;
  await eventually("Coffer's copy of the token expires", hasExpired);
  const { stdout, stderr } = await importSome(target, '-cut-over renewed.snap');
  assert.match(stdout + stderr, /keeps its own expiry/);
  assert.ok((await post(target, 'sys/leases/lookup', { lease_id })).data.ttl > 0);
});

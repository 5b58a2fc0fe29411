/** A rehearsal, and catch-ups from newer snapshots of the same real Vault. Each test continues the one before. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { run } from './cut-over/vault-node.mjs';
import { importFrom, many, snapshot, startNode, startRelay } from './import-catch-up/servers.mjs';
import { skipWithout, vault } from './programs.mjs';

const read = async (server, path) => (await must(server, 'GET', path)).data;
const statusOf = async ({ url, token }, path, as = token) => (await call(url, 'GET', path, { token: as })).status;
const login = async ({ url }, path, body) => call(url, 'POST', `auth/${path}`, { body });
const READS = 'path "kv/*" { capabilities = ["read"] }\npath "auth/token/create" { capabilities = ["update"] }';

describe('operator import of newer snapshots', { skip: skipWithout(vault) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-catch-up-'));
  const servers = [];
  const [tokens, ids, secretIds] = [{}, {}, {}];
  let source, target, other;
  let snapshots = 0;

  const put = (path, body = {}, as = source) => must(as, 'POST', path, body);
  const remove = (path) => must(source, 'DELETE', path);
  const withToken = (server, name) => ({ url: server.url, token: tokens[name].client_token });
  const works = async (name) => (await statusOf(target, 'auth/token/lookup-self', tokens[name].client_token)) === 200;
  const newToken = async (name, body, parent) => {
    const as = parent ? withToken(source, parent) : source;
    tokens[name] = (await put('auth/token/create', { policies: ['app'], ttl: '2h', ...body }, as)).auth;
  };
  const newSecretId = async (name, role) => {
    const { role_id } = await read(source, `auth/approle/role/${role}/role-id`);
    secretIds[name] = { role_id, secret_id: (await put(`auth/approle/role/${role}/secret-id`)).data.secret_id };
  };
  const save = () => snapshot(source, `${++snapshots}.snap`);
  const catchUp = async (...flags) => importFrom(source, await save(), target, '-yes', ...flags);
  const succeeds = async (running) => {
    const result = await running;
    assert.equal(result.status, 0, result.output);
    return result;
  };
  const emptyServer = async () => {
    const server = await startDevServer();
    servers.push(server);
    return server;
  };
  const assertEqual = async (path, ...fields) => {
    const [theirs, ours] = [await read(source, path), await read(target, path)];
    for (const field of fields) assert.deepEqual(ours[field], theirs[field], `${path}: ${field}`);
  };

  before(async () => {
    [source, other, target] = await Promise.all([
      startNode(vault, 'vault', folder),
      startNode(vault, 'other', folder),
      emptyServer(),
    ]);
    servers.push(source, other);
    await put('sys/mounts/foreign', { type: 'kv' }, other);
    for (const path of ['kv', 'gone', 'moved', 'anew']) await put(`sys/mounts/${path}`, { type: 'kv' });
    await put('sys/mounts/kv/tune', { max_lease_ttl: '9h', audit_non_hmac_request_keys: 'a' });
    for (const path of ['kv/same', 'kv/changed', 'kv/deleted', 'kv/both', 'gone/a', 'moved/a', 'anew/a'])
      await put(path, { value: 'old' });
    for (const name of ['app', 'tightened', 'deleted']) await put(`sys/policies/acl/${name}`, { policy: READS });
    for (const type of ['userpass', 'approle']) await put(`sys/auth/${type}`, { type });
    await put('sys/auth/token/tune', { max_lease_ttl: '2000h' });
    await put('sys/mounts/identity/tune', { audit_non_hmac_request_keys: 'name' });
    await put('sys/config/cors', { allowed_origins: 'https://example.com' });
    await put('sys/quotas/rate-limit/gone', { rate: 900, path: 'gone/' });
    for (const name of ['ann', 'bob', 'eve', 'new'])
      await put(`auth/userpass/users/${name}`, { password: 'old', token_policies: 'app' });
    for (const name of ['ann', 'bob']) {
      tokens[name] = (await login(source, `userpass/login/${name}`, { password: 'old' })).body.auth;
      ids[name] = tokens[name].entity_id;
      await put(`identity/entity/id/${ids[name]}`, { name });
    }
    ids.group = (await put('identity/group', { name: 'ops', member_entity_ids: [ids.ann, ids.bob] })).data.id;
    ids.method = (await put('identity/mfa/method/totp', { issuer: 'Old' })).data.method_id;
    await put('identity/mfa/method/totp/admin-generate', { method_id: ids.method, entity_id: ids.ann });
    await put('identity/mfa/login-enforcement/unused', { mfa_method_ids: ids.method, identity_entity_ids: ids.bob });
    await put('identity/oidc/key/main', { allowed_client_ids: '*' });
    await put('identity/oidc/role/job', { key: 'main' });
    for (const role of ['web', 'anew']) await put(`auth/approle/role/${role}`, { token_policies: 'app' });
    for (const name of ['kept', 'destroyed']) await newSecretId(name, 'web');
    await newSecretId('ofOldRole', 'anew');
    for (const name of ['same', 'revoked', 'renewed', 'parent']) await newToken(name);
    await newToken('tightened', { policies: ['tightened'] });
    await newToken('orphaned', {}, 'parent');
    await newToken('grandchild', {}, 'orphaned');
    for (const name of ['grandchild', 'renewed'])
      for (const path of ['a', 'b']) await put(`cubbyhole/${path}`, { value: 'old' }, withToken(source, name));
    await succeeds(catchUp('-hold'));
  });
  after(async () => {
    await Promise.all(servers.map((server) => server.stop()));
    rmSync(folder, { recursive: true, force: true });
  });

  it('keeps the IDs of mounts and MFA enforcements, and the creation time of groups', async () => {
    for (const path of ['sys/mounts/kv', 'sys/auth/userpass']) await assertEqual(path, 'uuid', 'accessor');
    await assertEqual('identity/mfa/login-enforcement/unused', 'id');
    const created = async (server) => Date.parse((await read(server, `identity/group/id/${ids.group}`)).creation_time);
    assert.equal(await created(target), await created(source));
  });

  it('sends requests only for what changed', async () => {
    await put('kv/changed', { value: 'newer' });
    const requests = [];
    const relay = await startRelay(target, (line) => requests.push(line));
    await succeeds(importFrom(source, await save(), relay, '-yes')).finally(relay.stop);
    const others = requests.filter(
      (line) => !/^\w+ sys\/(import|seal-status|plugins\/catalog|mounts$|auth$)/.test(line),
    );
    assert.deepEqual(new Set(others.map((line) => line.split(' ')[1])), new Set(['kv/changed']));
    await assertEqual('kv/changed', 'value');
  });

  describe('after changes, deletions and revocations', () => {
    before(async () => {
      await put('kv/changed', { other: 'new' });
      await put('kv/created', { value: 'new' });
      for (const path of ['kv/deleted', 'sys/mounts/gone', 'sys/mounts/anew', 'sys/policies/acl/deleted'])
        await remove(path);
      await put('sys/mounts/anew', { type: 'kv' });
      await put('anew/b', { value: 'new' });
      await put('sys/remount', { from: 'moved', to: 'there' });
      await put('sys/mounts/kv/tune', { max_lease_ttl: 'system', audit_non_hmac_request_keys: [''], description: 'd' });
      await put('sys/auth/token/tune', { max_lease_ttl: 'system' });
      await remove('sys/config/cors');
      await put('sys/policies/acl/tightened', { policy: 'path "kv/same" { capabilities = ["read"] }' });
      await put('auth/userpass/users/ann/password', { password: 'new' });
      await remove('auth/userpass/users/eve');
      await put(`identity/entity/id/${ids.ann}`, { name: 'spare' });
      await put(`identity/entity/id/${ids.bob}`, { name: 'ann', disabled: true });
      await put(`identity/entity/id/${ids.ann}`, { name: 'bob' });
      await put(`identity/group/id/${ids.group}`, { member_entity_ids: [ids.ann], policies: ['app'] });
      await put(`identity/mfa/method/totp/${ids.method}`, { issuer: 'New' });
      await put('identity/mfa/method/totp/admin-destroy', { method_id: ids.method, entity_id: ids.ann });
      await put('identity/oidc/key/main/rotate');
      await put('auth/approle/role/web', { token_ttl: '5m' });
      await put('auth/approle/role/web/secret-id/destroy', { secret_id: secretIds.destroyed.secret_id });
      await remove('auth/approle/role/anew');
      await put('auth/approle/role/anew', { token_policies: 'app' });
      await newSecretId('ofNewRole', 'anew');
      await put('auth/token/revoke', { token: tokens.revoked.client_token });
      await put('auth/token/revoke-orphan', { token: tokens.parent.client_token });
      await put('auth/token/renew', { token: tokens.renewed.client_token, increment: '9h' });
      await put('cubbyhole/a', { value: 'new' }, withToken(source, 'renewed'));
      await must(withToken(source, 'renewed'), 'DELETE', 'cubbyhole/b');
      await newToken('created');
      // What a rehearsal does is no conflict.
      assert.equal((await login(target, 'userpass/login/ann', { password: 'old' })).status, 200);
      await put('auth/token/renew-self', {}, withToken(target, 'renewed'));
      await put('kv/own', { value: 'own' }, target);
      await sleep(300);
    });

    it('predicts the same report in a dry run, which changes nothing', async () => {
      const file = await save();
      const dry = await succeeds(importFrom(source, file, target, '-dry-run', '-format=json'));
      assert.equal(await works('revoked'), true);
      const real = await succeeds(importFrom(source, file, target, '-yes', '-format=json'));
      assert.deepEqual(JSON.parse(dry.stdout), JSON.parse(real.stdout));
      const { parts } = JSON.parse(real.stdout);
      assert.deepEqual(parts.find(({ name }) => name === 'kv/ (kv)').changes, { create: 1, update: 2, delete: 1 });
    });

    it('has the same secrets and mounts', async () => {
      for (const path of ['kv/changed', 'kv/created', 'anew/b', 'there/a']) await assertEqual(path, 'value', 'other');
      for (const path of ['kv/deleted', 'gone/a', 'anew/a', 'moved/a', 'sys/quotas/rate-limit/gone'])
        assert.equal(await statusOf(target, path), 404, path);
      await assertEqual('sys/mounts/anew', 'uuid', 'accessor');
      await assertEqual('sys/mounts/kv/tune', 'max_lease_ttl', 'audit_non_hmac_request_keys', 'description');
      await assertEqual('sys/auth/token/tune', 'max_lease_ttl');
      await assertEqual('sys/config/cors', 'enabled');
      assert.equal((await read(target, 'kv/own')).value, 'own');
    });

    it('has the same tokens and cubbyholes', async () => {
      for (const name of ['revoked', 'parent', 'bob']) assert.equal(await works(name), false, name);
      for (const name of ['same', 'created', 'orphaned', 'grandchild']) assert.equal(await works(name), true, name);
      assert.ok((await read(withToken(target, 'renewed'), 'auth/token/lookup-self')).ttl > 8 * 3600);
      assert.equal((await read(withToken(target, 'grandchild'), 'cubbyhole/a')).value, 'old');
      assert.equal((await read(withToken(target, 'renewed'), 'cubbyhole/a')).value, 'new');
      assert.equal(await statusOf(withToken(target, 'renewed'), 'cubbyhole/b'), 404);
    });

    it('has the same policies and credentials', async () => {
      assert.equal(await statusOf(withToken(target, 'tightened'), 'kv/changed'), 403);
      assert.equal(await statusOf(withToken(target, 'tightened'), 'kv/same'), 200);
      assert.equal(await statusOf(target, 'sys/policies/acl/deleted'), 404);
      for (const [user, password, status] of [
        ['ann', 'old', 400],
        ['ann', 'new', 200],
        ['eve', 'old', 400],
      ])
        assert.equal((await login(target, `userpass/login/${user}`, { password })).status, status, user);
      for (const [name, status] of Object.entries({ kept: 200, destroyed: 400, ofOldRole: 400, ofNewRole: 200 }))
        assert.equal((await login(target, 'approle/login', secretIds[name])).status, status, name);
      await assertEqual('auth/approle/role/web', 'token_ttl');
    });

    it('has the same identities and keys', async () => {
      for (const name of ['ann', 'bob']) await assertEqual(`identity/entity/name/${name}`, 'id', 'disabled');
      await assertEqual(`identity/group/id/${ids.group}`, 'member_entity_ids', 'policies');
      await assertEqual(`identity/mfa/method/totp/${ids.method}`, 'issuer');
      const owner = { method_id: ids.method, entity_id: ids.ann };
      assert.ok((await put('identity/mfa/method/totp/admin-generate', owner, target)).data.url);
      const keyIds = async (server) =>
        (await must(server, 'GET', 'identity/oidc/.well-known/keys')).keys.map(({ kid }) => kid);
      // Vault also publishes its default key, which no role uses.
      const theirs = await keyIds(source);
      assert.equal((await keyIds(target)).filter((id) => theirs.includes(id)).length, 3);
    });
  });

  it('keeps the aliases of an auth method that was moved', async () => {
    await put('sys/remount', { from: 'auth/userpass', to: 'auth/people' });
    await sleep(500);
    await succeeds(catchUp());
    assert.equal((await login(target, 'people/login/ann', { password: 'new' })).body.auth.entity_id, ids.ann);
    // His entity is disabled.
    assert.equal((await login(target, 'people/login/bob', { password: 'old' })).status, 400);
  });

  it('brings back the children of a token that expired in Coffer, and was renewed in Vault', async () => {
    await newToken('short', { ttl: '6s' });
    await newToken('ofShort', {}, 'short');
    const file = await save();
    await put('auth/token/renew', { token: tokens.short.client_token, increment: '1h' });
    await succeeds(importFrom(source, file, target, '-yes'));
    while (await works('ofShort')) await sleep(200);
    await succeeds(catchUp());
    assert.deepEqual([await works('short'), await works('ofShort')], [true, true]);
  });

  it('refuses with a list if it would overwrite changes made in Coffer, until -overwrite discards them', async () => {
    for (const [server, value] of [
      [source, 'theirs'],
      [target, 'ours'],
    ]) {
      for (const path of ['kv/both', 'kv/twice']) await put(path, { value }, server);
      await put('auth/people/users/ann/password', { password: value }, server);
      ids[value] = (await login(server, 'people/login/new', { password: 'old' })).body.auth.entity_id;
    }
    await put('kv/same', { value: 'ours' }, target);
    await put('cubbyhole/a', { value: 'ours' }, withToken(target, 'grandchild'));
    await put('kv/created', { value: 'ours' }, target);
    await remove('kv/created');
    await put('there/own', { value: 'ours' }, target);
    await remove('sys/mounts/there');
    await put('auth/token/revoke', { token: tokens.same.client_token }, target);
    await put('auth/token/renew', { token: tokens.same.client_token, increment: '3h' });
    await put('kv/harmless', { value: 'new' });

    const { status, stderr } = await catchUp();
    assert.equal(status, 2, stderr);
    const expected = ['kv/both', 'kv/twice', 'kv/created', 'there/own', 'auth/people/users/ann'].concat(
      `auth/token/accessors/${tokens.same.accessor}`,
      `identity/entity/id/${ids.theirs}`,
    );
    assert.deepEqual([...stderr.matchAll(/^ {2}(\S+): /gm)].map(([, object]) => object).sort(), expected.sort());
    assert.equal(await statusOf(target, 'kv/harmless'), 404);
    assert.equal((await read(target, 'kv/both')).value, 'ours');

    await succeeds(catchUp('-overwrite'));
    for (const name of ['both', 'twice', 'same', 'harmless']) await assertEqual(`kv/${name}`, 'value');
    assert.equal((await login(target, 'people/login/new', { password: 'old' })).body.auth.entity_id, ids.theirs);
    assert.equal(await statusOf(target, `identity/entity/id/${ids.ours}`), 404);
    assert.equal(await works('same'), true);
    assert.equal((await read(withToken(target, 'grandchild'), 'cubbyhole/a')).value, 'old');
  });

  it('leaves no rights in place that a rejected policy would have taken away', async () => {
    const rehearsal = (await put('auth/token/create', { policies: ['app', 'tightened'] }, target)).auth.client_token;
    // Coffer rejects a repeated attribute.
    const policy = 'path "kv/same" {\n capabilities = ["deny"]\n capabilities = ["deny"]\n}';
    await put('sys/policies/acl/tightened', { policy });
    const file = await save();
    const dry = await importFrom(source, file, target, '-dry-run');
    const real = await importFrom(source, file, target, '-yes');
    assert.deepEqual([dry.status, real.status, dry.stdout], [2, 2, real.stdout], real.output);
    assert.equal(await works('tightened'), false);
    assert.equal(await statusOf(target, 'kv/same', rehearsal), 403);
    assert.equal(await works('same'), true);

    await put('sys/policies/acl/tightened', { policy: READS });
    await succeeds(catchUp());
    assert.equal(await statusOf(withToken(target, 'tightened'), 'kv/same'), 200);
  });

  it('predicts a rejection that only the server can find, and what it holds back', async () => {
    const { id } = (await put('identity/entity', { name: 'x'.repeat(10_000) })).data;
    const file = await save();
    const dry = await importFrom(source, file, target, '-dry-run', '-format=json');
    const real = await importFrom(source, file, target, '-yes', '-format=json');
    assert.deepEqual([dry.status, real.status], [2, 2], real.output);
    assert.deepEqual(JSON.parse(dry.stdout), JSON.parse(real.stdout));
    assert.equal(await works('same'), false);
    await remove(`identity/entity/id/${id}`);
    await succeeds(catchUp());
    assert.equal(await works('same'), true);
  });

  it('waits for a rate limit instead of rejecting secrets', async () => {
    await put('sys/quotas/rate-limit/slow', { rate: 4, path: 'anew/' }, target);
    await many(6, (number) => put(`anew/${number}`, { number }));
    await succeeds(importFrom(source, await save(), { ...target, env: { VAULT_MAX_RETRIES: '0' } }, '-yes'));
    await must(target, 'DELETE', 'sys/quotas/rate-limit/slow');
    await assertEqual('anew/?list=true', 'keys');
  });

  it('refuses an older snapshot, and that of another cluster', async () => {
    const older = await importFrom(source, '1.snap', target, '-yes');
    assert.match(older.stderr, /is older than the one imported last.*Nothing was changed/);
    const foreign = await importFrom(other, await snapshot(other, 'other.snap'), target, '-yes');
    assert.match(foreign.stderr, /another cluster .* migration is unfinished.*Nothing was changed/);
    assert.deepEqual([older.status, foreign.status, await works('revoked')], [2, 2, false]);
    assert.equal('foreign/' in (await read(target, 'sys/mounts')), false);
  });

  it('lets only one import append to the journal', async () => {
    const append = (page, writer) =>
      call(target.url, 'POST', `sys/import/test/log/${page}`, {
        token: target.token,
        body: { events: '[]', writer, finished: true },
      });
    const statuses = [];
    for (const [page, writer] of [
      [0, 'a'],
      [0, 'a'],
      [0, 'b'],
      [2, 'a'],
      ['x', 'a'],
      [1, 'b'],
    ])
      statuses.push((await append(page, writer)).status);
    assert.deepEqual(statuses, [204, 204, 400, 400, 400, 204]);
  });

  it('imports no changes after the cut-over', async () => {
    await succeeds(catchUp('-cut-over'));
    await put('kv/late', { value: 'late' });
    const { status, stderr } = await catchUp();
    assert.match(stderr, /took over from the source at/);
    assert.deepEqual([status, await statusOf(target, 'kv/late')], [2, 404]);
  });

  it('counts the journal of an earlier release', async () => {
    const server = await emptyServer();
    const { uuid } = (await read(source, 'sys/mounts'))['sys/'];
    await put('sys/mounts/kv', { type: 'kv' }, server);
    for (const part of ['kv/ (kv)', 'tokens']) await put(`sys/import/${uuid}`, { part }, server);
    const file = await save();
    for (const run of ['first', 'second']) {
      const { stdout } = await succeeds(importFrom(source, file, server, '-yes'));
      assert.match(stdout, /kv\/ \(kv\) .* skipped/, run);
      assert.deepEqual([await statusOf(server, 'kv/same'), await statusOf(server, 'anew/b')], [404, 200], run);
      assert.equal(await statusOf(server, 'kv/same', tokens.same.client_token), 403, run);
    }
  });

  it('resumes after a kill, also with a newer snapshot', async () => {
    await many(1100, (number) => put(`foreign/${String(number).padStart(4, '0')}`, { number }, other));
    const server = await emptyServer();
    let writes = 0;
    let running;
    const relay = await startRelay(server, (line) => {
      if (line.startsWith('POST foreign/') && ++writes === 700) running.child.kill('SIGKILL');
    });
    servers.push(relay);
    running = importFrom(other, await snapshot(other, 'other.snap'), relay, '-yes', '-hold');
    assert.equal((await running).status, 'SIGKILL');
    assert.equal((await read(server, 'sys/import-hold')).unfinished.length, 1);
    const early = await call(server.url, 'POST', 'sys/import-cut-over', { token: server.token, body: {} });
    assert.match(early.body.errors[0], /is running or was interrupted/);
    assert.match((await importFrom(source, '1.snap', server, '-yes')).stderr, /migration is unfinished/);

    await must(server, 'DELETE', 'foreign/0001');
    await must(other, 'DELETE', 'foreign/0600');
    await put('foreign/0601', { number: 'changed' }, other);
    const { stderr } = await succeeds(importFrom(other, await snapshot(other, 'other.snap'), relay, '-yes'));
    assert.match(stderr, /foreign\/ \(kv\): 1000 of 1100/);
    assert.ok(writes <= 1100 + 20, `${writes} writes`);
    const { keys } = await read(server, 'foreign/?list=true');
    assert.deepEqual([keys.length, keys.includes('0001'), keys.includes('0600')], [1098, false, false]);
    assert.equal((await read(server, 'foreign/0601')).number, 'changed');
    assert.equal((await put('sys/import-cut-over', {}, server)).data.mounts.length, 1);
  });
});

describe('catch-ups that fail or overlap', { skip: skipWithout(vault) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-catch-up-'));
  const servers = [];
  let source, target, id;
  let snapshots = 0;

  const put = (path, body = {}, as = source) => must(as, 'POST', path, body);
  const save = () => snapshot(source, `${++snapshots}.snap`);
  const start = (from, to = target, ...flags) =>
    importFrom(
      source,
      from,
      { ...to, env: { VAULT_SOURCE_TOKEN: source.token, VAULT_MAX_RETRIES: '0' } },
      '-yes',
      '-hold',
      ...flags,
    );
  const ends = async (status, running, message = /^/) => {
    const result = await running;
    assert.equal(result.status, status, result.output);
    assert.match(result.output, message);
  };
  const valueOf = async (path) => (await call(target.url, 'GET', path, { token: target.token })).body?.data?.value;
  const cutOver = (body = {}) => call(target.url, 'POST', 'sys/import-cut-over', { token: target.token, body });
  const assertUnfinished = async () => {
    assert.deepEqual((await read(target, 'sys/import-hold')).unfinished, [id]);
    assert.match((await cutOver()).body.errors[0], /is running or was interrupted/);
  };
  const relayTo = async (server, onRequest) => {
    servers.push(await startRelay(server, onRequest));
    return servers.at(-1);
  };
  /** A relay that delays the first request which matches, until `resume` is called. */
  const suspending = async (server, pattern) => {
    const [reached, resumed] = [Promise.withResolvers(), Promise.withResolvers()];
    const relay = await relayTo(server, (line) => pattern.test(line) && (reached.resolve(), resumed.promise));
    return { ...relay, reached: reached.promise, resume: resumed.resolve };
  };
  const rehearse = async () => {
    servers.push((target = await startDevServer()));
    await ends(0, start(await save()));
  };

  before(async () => {
    servers.push((source = await startNode(vault, 'vault', folder, 'raw_storage_endpoint = true')));
    await put('sys/mounts/kv', { type: 'kv' });
    for (const name of ['a', 'b']) await put(`kv/${name}`, { value: 'old' });
    id = (await read(source, 'sys/mounts'))['sys/'].uuid;
    await rehearse();
  });
  after(async () => {
    await Promise.all(servers.map((server) => server.stop()));
    rmSync(folder, { recursive: true, force: true });
  });

  it('records no attempt for a dry run or wrong keys', async () => {
    const before = await read(target, `sys/import/${id}`);
    writeFileSync(join(folder, 'wrong.keys'), '00'.repeat(32));
    await ends(2, start('1.snap', target, '-keys-file=wrong.keys'), /do not decrypt/);
    await ends(0, start('1.snap', target, '-dry-run'));
    assert.deepEqual(await read(target, `sys/import/${id}`), before);
  });

  it('rejects the cut-over after conflicts, also once the former snapshot is tried again', async () => {
    await put('kv/a', { value: 'ours' }, target);
    await put('kv/a', { value: 'theirs' });
    const file = await save();
    await ends(2, start(file), /would overwrite/);
    await assertUnfinished();
    await ends(2, start('1.snap'), /is older than/);
    await ends(0, start(file, target, '-overwrite'));
    assert.equal((await read(target, 'sys/import-hold')).unfinished, undefined);
  });

  it("deletes nothing when a proxy's 404 takes the place of the source, and rejects the cut-over", async () => {
    for (const [from, body] of [
      [/sys\/raw\/logical\?/, '404 page not found'],
      [/sys\/raw\/logical\/.*\/a\?/, '{"errors":[]}'],
    ]) {
      let isGone = false;
      const proxy = await relayTo(source, (line, response) => {
        isGone ||= from.test(line);
        if (isGone) response.writeHead(404).end(body);
      });
      await ends(2, start(proxy.url), /Error reading the source/);
      assert.equal(await valueOf('kv/b'), 'old');
      await assertUnfinished();
    }
  });

  it("does not take a proxy's 404 for a deletion in Coffer", async () => {
    await must(source, 'DELETE', 'kv/b');
    const file = await save();
    const proxy = await relayTo(
      target,
      (line, response) => line === 'DELETE kv/b' && response.writeHead(404).end('no'),
    );
    await ends(2, start(file, proxy), /did not come from Coffer/);
    await ends(0, start(file));
    assert.equal(await valueOf('kv/b'), undefined);
  });

  it('orders snapshots and imports from the running server', async () => {
    const older = await save();
    await put('kv/b', { value: 'live' });
    await ends(0, start(source.url));
    await ends(2, start(older), /is older than/);
    assert.equal(await valueOf('kv/b'), 'live');
    await ends(0, start(await save()));
  });

  it('requires -overwrite for changes whose order is unknown', async () => {
    const older = await save();
    await put('kv/b', { value: 'unordered' });
    // As a server without Raft storage responds.
    const noRaft = await relayTo(
      source,
      (line, response) => line === 'GET sys/leader' && response.end('{"ha_enabled":false}'),
    );
    await ends(0, start(noRaft.url));
    for (let tries = 0; tries < 2; tries++) await ends(2, start(older), /cannot tell whether.*-overwrite/);
    assert.equal(await valueOf('kv/b'), 'unordered');
    await ends(0, start(await save()));
  });

  it('does not cut over if the source changes during the run, and copies no half of a write', async () => {
    await put('sys/mounts/kv2', { type: 'kv-v2' });
    await eventually('KV version 2', () => put('kv2/data/a', { data: { n: 1 } }));
    let write = () => Promise.all([put('kv2/data/a', { data: { n: 2 } }), put('kv/during', { value: 'new' })]);
    // The keys are listed by then.
    const relay = await relayTo(source, async (line) => {
      if (!line.includes('sys/raw/sys/token/salt')) return;
      await write?.();
      write = undefined;
    });
    await ends(2, start(relay.url), /The copy is incomplete, .*: kv\/ \(kv\)\. /);
    assert.deepEqual((await read(target, 'kv2/data/a')).data, { n: 2 });
    await assertUnfinished();

    write = () => put('auth/token/create');
    await ends(2, start(relay.url, target, '-hold=false', '-cut-over'), /The copy is incomplete, .*: tokens\. /);
    assert.equal(await valueOf('kv/during'), 'new');
    await assertUnfinished();
    await must(source, 'DELETE', 'sys/mounts/kv2');
  });

  it('slows down for a global rate limit, and so does verify', async () => {
    const quota = 'sys/quotas/rate-limit/global';
    // The relay uses up the quota once, however slow the machine is.
    let isUsedUp = false;
    const relay = await relayTo(source, async () => {
      while (!isUsedUp)
        isUsedUp = (await Promise.all(Array.from({ length: 30 }, () => statusOf(source, quota)))).includes(429);
    });
    await must(target, 'DELETE', 'sys/mounts/secret');
    await put(quota, { rate: 40, block_interval: '3s' });
    try {
      await ends(0, start(relay.url), /rate limit of .*: slowing down/);
      isUsedUp = false;
      const args = ['operator', 'import', 'verify', '-ignore=auth/token/accessors/', relay.url];
      await ends(0, run(coffer, target, args, { VAULT_SOURCE_TOKEN: source.token }), /slowing down/);
    } finally {
      for (const server of [source, target])
        await eventually('no quota', () => must(server, 'DELETE', quota).then(() => true));
    }
    assert.equal((await read(target, 'sys/import-hold')).unfinished, undefined);
  });

  it('reports every mount, a type name that is lost, and the warnings of its writes', async () => {
    const types = { unsupported: 'terraform', shared: 'generic', db: 'database' };
    for (const [path, type] of Object.entries(types)) await put(`sys/mounts/${path}`, { type });
    await put('sys/mounts/shared', { type: 'kv' }, target);
    await put('db/config/mongo', {
      plugin_name: 'mongodb-database-plugin',
      connection_url: 'mongodb://127.0.0.1:1',
      verify_connection: false,
    });
    await put('db/roles/app', { db_name: 'mongo', creation_statements: 'no JSON' });
    const running = start(await save());
    for (const row of [
      /unsupported\/ \(terraform\) +empty mount +1 +Coffer does not support/,
      /shared\/ \(kv\) +mount that Coffer already has/,
      /shared\/ \(kv\) +type name "generic" +1 .*Terraform would replace it/,
      /Imported with warnings in db\/ \(database\):\n(.*\n)? +db\/roles\/app: .*creation_statements/,
    ])
      await ends(2, running, row);
    for (const path of ['unsupported', 'shared']) await must(source, 'DELETE', `sys/mounts/${path}`);
    await ends(0, start(await save()));
  });

  it('stops a suspended import once a newer one has begun', async () => {
    await put('kv/a', { value: 'older' });
    const relay = await suspending(target, /^POST kv\/a/);
    const suspended = start(await save(), relay);
    await Promise.race([relay.reached, suspended]);
    await put('kv/a', { value: 'newer' });
    await ends(0, start(await save()));
    relay.resume();
    await ends(2, suspended, /another import/);
    assert.equal(await valueOf('kv/a'), 'newer');
  });

  it('restores what a stopped import had deleted, if the source has it again', async () => {
    await must(source, 'DELETE', 'kv/a');
    let isDeleted = false;
    const relay = await relayTo(target, (line, response) => {
      if (isDeleted) response.writeHead(502).end();
      isDeleted ||= line === 'DELETE kv/a';
    });
    await ends(2, start(await save(), relay));
    await put('kv/a', { value: 'newer' });
    await ends(0, start(await save()));
    assert.equal(await valueOf('kv/a'), 'newer');
  });

  it('rejects the cut-over while the source is read, and stops the import if it is forced', async () => {
    await put('sys/mounts/late', { type: 'kv' });
    const relay = await suspending(source, /sys\/raw\/logical\/.*\/a\?/);
    const reading = start(relay.url);
    await Promise.race([relay.reached, reading]);
    try {
      await assertUnfinished();
      assert.equal((await cutOver({ force: true })).status, 200);
    } finally {
      relay.resume();
    }
    await ends(2, reading, /cut over/);
    assert.equal('late/' in (await read(target, 'sys/mounts')), false);
  });

  it('rejects the cut-over while objects are rejected, and restores their dependents after a forced one', async () => {
    await put('sys/mounts/ssh', { type: 'ssh' });
    await put('ssh/roles/once', { key_type: 'otp', default_user: 'u', cidr_list: '127.0.0.0/8' });
    for (const name of ['app', 'own'])
      await put(`sys/policies/acl/${name}`, { policy: `${READS}\npath "ssh/*" { capabilities = ["update"] }` });
    const create = async (policies, as) => (await put('auth/token/create', { policies }, as)).auth.client_token;
    const parent = await create(['app', 'own']);
    const child = await create(['app'], { url: source.url, token: parent });
    await put('cubbyhole/a', { value: 'kept' }, { url: source.url, token: child });
    const { lease_id } = await put('ssh/creds/once', { ip: '127.0.0.1' }, { url: source.url, token: child });
    const hasLease = async () =>
      (await call(target.url, 'POST', 'sys/leases/lookup', { token: target.token, body: { lease_id } })).status === 200;
    await rehearse();

    await put('sys/policies/acl/own', { policy: 'path "a" {\n capabilities = ["deny"]\n capabilities = ["deny"]\n}' });
    await ends(2, start(await save()), /held back/);
    assert.deepEqual((await read(target, 'sys/import-hold')).rejected, { [id]: ['policies', 'tokens'] });
    assert.match((await cutOver()).body.errors[0], /rejected objects in: policies, tokens/);
    assert.equal(await hasLease(), true);

    assert.equal((await cutOver({ force: true })).status, 200);
    await eventually('the lease is revoked', async () => !(await hasLease()));
    await put('sys/policies/acl/own', { policy: READS });
    await ends(0, start(await save()));
    for (const token of [parent, child]) assert.equal(await statusOf(target, 'kv/a', token), 200);
    assert.equal((await read({ url: target.url, token: child }, 'cubbyhole/a')).value, 'kept');
    // Its credential is gone.
    assert.equal(await hasLease(), false);
  });

  it('allows the cut-over once the source has deleted a mount that was rejected', async () => {
    await put('sys/mounts/rejected', { type: 'kv' });
    servers.push((target = await startDevServer()));
    // A mount of Coffer's own is in its way.
    await put('sys/mounts/rejected/own', { type: 'kv' }, target);
    await ends(2, start(await save()), /Rejected in rejected/);
    await must(source, 'DELETE', 'sys/mounts/rejected');
    await ends(0, start(await save()));
    assert.equal((await cutOver()).status, 200);
  });
});

/** The mounts of external plugins, imported from a real Vault. `setup/go-plugins` has built the plugins. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { devFlags, pluginDirectory, register, removeDirectory, skipWithoutGo } from '../plugins/programs.mjs';
import { eventually } from '../harness/program.mjs';
import { importFrom, snapshot, startNode } from './import-catch-up/servers.mjs';
import { skipWithout, vault } from './programs.mjs';

describe('operator import of plugin mounts', { skip: skipWithoutGo || skipWithout(vault) }, () => {
  const servers = [];
  let folder, directory, source, target, lease, login, databaseLease;
  const ask = (method, path, body, token = target.token) => call(target.url, method, path, { token, body });
  const LOGIN = { name: 'ann', password: 'right' };

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-import-plugins-'));
    directory = pluginDirectory('secrets', 'auth', 'database', 'kv');
    servers.push((source = await startNode(vault, 'source', folder, `plugin_directory = "${directory}"`)));
    servers.push((target = await startDevServer({ flags: devFlags(directory) })));
    for (const server of servers) {
      for (const version of ['v1.0.0', 'v2.0.0'])
        await register(server, directory, 'secret', 'app', 'secrets', { version });
      await register(server, directory, 'secret', 'store', 'kv', { args: ['-versioned'] });
      await register(server, directory, 'auth', 'people', 'auth');
      for (const version of ['v1.0.0', 'v2.0.0'])
        await register(server, directory, 'database', 'file', 'database', { version });
      // As for a plugin that Vault has built in and Coffer lacks.
      await register(server, directory, 'database', 'snowflake-database-plugin', 'database');
    }
    await must(source, 'POST', 'sys/mounts/app', { type: 'app', config: { plugin_version: 'v1.0.0' } });
    await must(source, 'POST', 'sys/mounts/store', { type: 'store' });
    await must(source, 'POST', 'sys/auth/people', { type: 'people' });
    for (const name of ['kept', 'changed', 'deleted']) await must(source, 'POST', `app/items/${name}`, { value: 1 });
    await eventually('KV serves', () => must(source, 'POST', 'store/data/a', { data: { value: 1 } }));
    lease = (await must(source, 'POST', 'app/pass', { holder: 'ann' })).lease_id;
    await must(source, 'POST', 'sys/leases/renew', { lease_id: lease, increment: '1h' });
    await must(source, 'POST', 'auth/people/users/ann', { ...LOGIN, token_ttl: '1h' });
    login = (await must(source, 'POST', 'auth/people/login', LOGIN)).auth;
    await must(source, 'POST', 'auth/token/renew', { token: login.client_token });
    await must(source, 'POST', 'sys/mounts/db', { type: 'database' });
    const connection = { allowed_roles: '*', file: join(folder, 'database'), password: 'root', nested: { list: [1] } };
    await must(source, 'POST', 'db/config/main', { ...connection, plugin_name: 'file', plugin_version: 'v1.0.0' });
    await must(source, 'POST', 'db/config/other', { ...connection, plugin_name: 'snowflake-database-plugin' });
    for (const name of ['main', 'other']) await must(source, 'POST', `db/roles/${name}`, { db_name: name });
    await must(source, 'POST', 'db/config/keys', { ...connection, plugin_name: 'file', file: join(folder, 'keys') });
    const keyPair = { db_name: 'keys', username: 'app', rotation_period: '1h', credential_type: 'rsa_private_key' };
    await must(source, 'POST', 'db/static-roles/keys', { ...keyPair, rotation_statements: ['a {{public_key}}; b'] });
    // Vault's built-in engines go to a plugin of their name only if that is registered before the first import.
    await register(target, directory, 'secret', 'gcp', 'secrets', { version: 'v1.0.0' });
    for (const type of ['gcp', 'azure']) await must(source, 'POST', `sys/mounts/${type}`, { type });
    await must(source, 'POST', 'gcp/config', { ttl: '1h' });
    databaseLease = (await must(source, 'GET', 'db/creds/other')).lease_id;
  });
  after(async () => {
    await Promise.all(servers.map((server) => server.stop()));
    removeDirectory(directory);
    rmSync(folder, { recursive: true });
  });

  it('takes a backend UUID only for a mount on hold', async () => {
    const { status, body } = await ask('POST', 'sys/mounts/app', { type: 'app', backend_uuid: crypto.randomUUID() });
    assert.equal(status, 400);
    assert.match(body.errors[0], /import_hold/);
  });

  it('copies their data, catches up, and starts plugins only to check them', async () => {
    const started = () => target.process.log.match(/plugin process started/g).length;
    const before = started();
    const first = await importFrom(source, await snapshot(source, '1.snap'), target, '-yes', '-hold');
    assert.equal(first.status, 0, first.output);
    await must(source, 'POST', 'app/items/changed', { value: 2 });
    await must(source, 'DELETE', 'app/items/deleted');
    const second = await importFrom(source, await snapshot(source, '2.snap'), target, '-yes');
    assert.equal(second.status, 0, second.output);
    assert.match((await ask('GET', 'app/items/kept')).body.errors[0], /before the cut-over/);
    assert.equal(started() - before, 14, 'two imports check seven plugins');
  });

  it('keeps each mount with its engine when a plugin is registered before a catch-up', async () => {
    await register(target, directory, 'secret', 'azure', 'secrets');
    await must(source, 'POST', 'azure/config', { subscription_id: 'one', tenant_id: 'two' });
    const { status, output } = await importFrom(source, await snapshot(source, 'late.snap'), target, '-yes');
    assert.equal(status, 0, output);
    assert.equal((await must(target, 'GET', 'azure/config')).data.tenant_id, 'two');
    assert.equal((await must(target, 'GET', 'sys/mounts/gcp')).data.running_plugin_version, 'v1.0.0');
  });

  it('serves the same data, leases and entities after it', async () => {
    await must(target, 'POST', 'sys/import-cut-over', {});
    assert.equal((await ask('POST', 'auth/people/login', LOGIN, '')).body.auth.entity_id, login.entity_id);
    assert.deepEqual((await must(target, 'LIST', 'app/items')).data.keys, ['changed', 'kept']);
    assert.deepEqual((await must(target, 'GET', 'app/items/changed')).data, { value: 2 });
    assert.equal((await must(target, 'GET', 'sys/mounts/app')).data.running_plugin_version, 'v1.0.0');
    // Its keys begin with the backend UUID.
    const stored = await eventually('KV serves', () => must(target, 'GET', 'store/data/a'));
    assert.deepEqual(stored.data.data, { value: 1 });
    await must(target, 'POST', 'sys/leases/renew', { lease_id: lease });
    await must(target, 'POST', 'sys/leases/revoke', { lease_id: lease, sync: true });
    assert.equal((await must(target, 'GET', 'app/items/revoked-ann')).data.internal.renewals, '++');
  });

  it('renews their tokens by asking the plugin', async () => {
    const renew = () => ask('POST', 'auth/token/renew-self', {}, login.client_token);
    await must(target, 'POST', 'auth/people/users/ann', { ...LOGIN, token_ttl: '2h' });
    assert.equal((await renew()).body.auth?.lease_duration, 7200);
    await must(target, 'POST', 'auth/people/users/ann', { password: '' });
    assert.match((await renew()).body.errors[0], /user ann of alias ann cannot log in, after renewals: \+\+(?!\+)/);
    await must(target, 'DELETE', 'auth/people/users/ann');
    assert.equal((await renew()).status, 403);
  });

  it('has the connections of database plugins, with their roles and leases', async () => {
    for (const name of ['main', 'other']) {
      const read = async (server) => {
        const { data } = await must(server, 'GET', `db/config/${name}`);
        return [data.plugin_name, data.plugin_version, data.connection_details];
      };
      assert.deepEqual(await read(target), await read(source));
    }
    await must(target, 'GET', 'db/creds/main');
    await must(target, 'POST', 'sys/leases/revoke', { lease_id: databaseLease, sync: true });
    const lines = readFileSync(join(folder, 'database'), 'utf8').trim().split('\n');
    assert.deepEqual(
      lines.map((line) => JSON.parse(line)).map(({ call, user, as }) => `${call} ${user.split('-').at(-1)} as ${as}`),
      ['create other as root', 'create main as root', 'delete other as root'],
    );
  });

  it('has the key pair of a static role, and rotates it with the same call', async () => {
    const varying = { ttl: 0, last_vault_rotation: '' };
    for (const path of ['db/static-roles/keys', 'db/static-creds/keys']) {
      const read = async (server) => ({ ...(await must(server, 'GET', path)).data, ...varying });
      assert.deepEqual(await read(target), await read(source));
    }
    await must(target, 'POST', 'db/rotate-role/keys');
    const [vaults, ours] = readFileSync(join(folder, 'keys'), 'utf8')
      .replace(/(?<=\\n)[\w+/=]+/g, '')
      .split('\n');
    assert.equal(ours, vaults);
  });

  it("no longer writes to a plugin's storage", async () => {
    const { status, body } = await ask('POST', 'sys/plugins/import', { mount: 'app/', key: 'items/a', value: 'e30=' });
    assert.equal(status, 400);
    assert.match(body.errors[0], /staged/);
  });
});

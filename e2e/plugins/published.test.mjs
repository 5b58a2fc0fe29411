/** Plugins of others, imported as Go modules: Vault's Redis plugin, and one built with OpenBao's SDK. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { REDIS_ADMIN, runRedis } from '../../libs/testing/dist/databases/index.js';
import { warningsOf } from '../harness/call.mjs';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { buildPlugins, pluginDirectory, skipWithoutGo } from './programs.mjs';

buildPlugins();

describe('published plugins', { skip: skipWithoutGo }, () => {
  let directory;
  let server;
  before(async () => {
    directory = pluginDirectory('kv', 'redis', 'openbao');
    server = await startDevServer({ flags: [`-dev-plugin-dir=${directory}`] });
    await eventually('the plugins are registered', () => server.process.log.includes('Root Token'));
  });
  after(async () => {
    await server?.stop();
    rmSync(directory, { recursive: true });
  });

  it('-dev-plugin-dir registers each with the type that it reports', async () => {
    const { detailed } = (await must(server, 'GET', 'sys/plugins/catalog')).data;
    const external = detailed.filter(({ builtin }) => !builtin).map(({ type, name }) => `${type}/${name}`);
    assert.deepEqual(external, ['database/redis', 'secret/kv', 'secret/openbao']);
  });

  it('as in Vault, the name kv stays that of the built-in engine', async () => {
    await must(server, 'POST', 'sys/mounts/new', { type: 'kv' });
    assert.equal((await must(server, 'GET', 'sys/mounts/new')).data.running_sha256, '');
  });

  it("Vault's Redis plugin manages users in a real Redis", async (t) => {
    const { program, port } = await runRedis();
    t.after(() => program.remove());
    const logsIn = ({ username, password }) =>
      spawnSync('redis-cli', ['-p', String(port), 'AUTH', username, password], { encoding: 'utf8' }).stdout === 'OK\n';
    await must(server, 'POST', 'sys/mounts/db', { type: 'database' });
    const connection = { plugin_name: 'redis', host: '127.0.0.1', port, allowed_roles: '*', ...REDIS_ADMIN };
    const { url, token } = server;
    const wrong = await call(url, 'POST', 'db/config/cache', { token, body: { ...connection, password: 'wrong' } });
    assert.match(wrong.body.errors[0], /error verifying connection.*WRONGPASS/);
    await must(server, 'POST', 'db/config/cache', connection);
    await must(server, 'POST', 'db/rotate-root/cache');
    assert.equal(logsIn(REDIS_ADMIN), false);
    await must(server, 'POST', 'db/roles/app', { db_name: 'cache', creation_statements: '["~*", "+@read"]' });
    const { data, lease_id } = await must(server, 'GET', 'db/creds/app');
    assert.equal(logsIn(data), true);
    await must(server, 'POST', 'db/static-roles/own', {
      db_name: 'cache',
      username: data.username,
      rotation_period: 600,
    });
    const rotated = (await must(server, 'GET', 'db/static-creds/own')).data;
    assert.deepEqual([logsIn(data), logsIn(rotated)], [false, true]);
    await must(server, 'POST', 'sys/leases/revoke', { lease_id, sync: true });
    assert.equal(logsIn(rotated), false);
    const moved = await call(url, 'POST', 'db/config/cache', {
      token,
      body: { host: 'localhost', verify_connection: false },
    });
    assert.match(warningsOf(moved)[0], /^password is now used with the new server settings/);
  });

  it("a plugin built with OpenBao's SDK writes, and lists in pages", async () => {
    await must(server, 'POST', 'sys/mounts/bao', { type: 'openbao' });
    for (const name of ['a', 'b', 'c', 'd']) await must(server, 'POST', `bao/names/${name}`, {});
    assert.deepEqual((await must(server, 'LIST', 'bao/names')).data.keys, ['a', 'b', 'c', 'd']);
    assert.deepEqual((await must(server, 'LIST', 'bao/names?after=a&limit=2')).data.keys, ['b', 'c']);
  });
});

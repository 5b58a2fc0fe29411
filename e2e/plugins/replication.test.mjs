/** External plugins on two sites. A plugin may act on other systems by itself, so it runs only where that is safe. */
import assert from 'node:assert/strict';
import { readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { DR, Site, caughtUp, link, switchOver } from '../harness/sites.mjs';
import { eventually } from '../harness/program.mjs';
import { buildPlugins, pluginDirectory, processesOf, register, removeDirectory, skipWithoutGo } from './programs.mjs';

buildPlugins();

async function startSite() {
  const directory = pluginDirectory('secrets', 'database');
  const settings = `plugin_directory = "${directory}"\nplugin_tmpdir = "${directory}"\n`;
  return Object.assign(await Site.start({ settings }), { directory });
}

describe('plugins under DR replication', { skip: skipWithoutGo }, () => {
  let a;
  let b;
  let file;
  const runsPlugin = (site) => processesOf(site.directory).length > 0;
  const databaseCalls = () =>
    readFileSync(file, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line).call);

  before(async () => {
    [a, b] = await Promise.all([startSite(), startSite()]);
    const server = { url: a.nodes[0].url, token: a.cluster.token };
    await register(server, a.directory, 'secret', 'app', 'secrets');
    await register(server, a.directory, 'database', 'file', 'database');
    await a.must('POST', 'sys/mounts/app', { type: 'app' });
    await a.must('POST', 'app/items/a', { color: 'red' });
    await a.must('POST', 'sys/mounts/db', { type: 'database' });
    file = join(a.directory, 'calls');
    await a.must('POST', 'db/config/main', { plugin_name: 'file', file, password: 'hunter2', allowed_roles: '*' });
    await a.must('POST', 'db/roles/reader', { db_name: 'main', creation_statements: 'create' });
    await link(a, b, 'b');
  });
  after(async () => {
    await Promise.all([a?.stop(), b?.stop()]);
    for (const site of [a, b]) if (site) removeDirectory(site.directory);
  });

  it('a secondary starts none, and is not ready without their files', async () => {
    await b.until('it is ready', (status) => status.ready_to_promote);
    assert.deepEqual([runsPlugin(a), runsPlugin(b)], [true, false]);
    renameSync(join(b.directory, 'secrets'), join(b.directory, 'moved'));
    assert.match(JSON.stringify(await b.until('it is not ready', (status) => !status.ready_to_promote)), /plugin/);
    renameSync(join(b.directory, 'moved'), join(b.directory, 'secrets'));
    await b.until('it is ready again', (status) => status.ready_to_promote);
  });

  it('they move with a switchover', async () => {
    await switchOver(a, b);
    assert.equal((await b.must('GET', 'app/items/a')).data.color, 'red');
    await eventually('the former primary runs none', () => !runsPlugin(a));
    await caughtUp(b, a);
  });

  it('a primary that may have been replaced starts one only for a request', async () => {
    await Promise.all([a.kill(), b.kill()]);
    await eventually('its plugins have ended', () => !runsPlugin(b));
    await b.restart();
    await b.until('it pauses', ({ paused }) => paused === 'unverified');
    await b.refuses('POST', 'sys/mounts/broken', { type: 'app', options: { fail: 'setup' } }, 400, /options are wrong/);
    await eventually('it runs no plugin', () => !runsPlugin(b));
    assert.equal((await b.must('GET', 'app/items/a')).data.color, 'red');
    await a.restart();
    await caughtUp(b, a);
  });

  it("a drill starts none, so it revokes none of production's credentials", async () => {
    const revocationOf = async (path) => ({ lease_id: (await b.must('GET', path)).lease_id, sync: true });
    const [ofEngine, ofDatabase] = [await revocationOf('app/pass'), await revocationOf('db/creds/reader')];
    await caughtUp(b, a);
    await a.must('POST', `${DR}/secondary/disable`);
    await a.refuses('GET', 'app/items/a', undefined, 400, /drill/);
    await a.refuses('POST', 'sys/mounts/other', { type: 'app' }, 400, /drill/);
    await a.refuses('POST', 'sys/plugins/reload/secret/app', {}, 400, /drill/);
    await a.refuses('POST', 'sys/leases/revoke', ofEngine, 400, /drill/);
    await a.refuses('POST', 'sys/leases/revoke', ofDatabase, 500, /drill/);
    assert.deepEqual([runsPlugin(a), databaseCalls()], [false, ['create']]);

    await a.must('POST', `${DR}/resume`);
    assert.equal((await a.must('GET', 'app/items/a')).data.color, 'red');
    await a.must('POST', 'sys/leases/revoke', ofDatabase);
    // Revocation is at least once: this request can meet the background retry of the rejected one.
    assert.deepEqual([...new Set(databaseCalls())], ['create', 'delete']);
  });
});

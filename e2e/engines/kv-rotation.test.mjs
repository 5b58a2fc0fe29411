/** Rotated KV values with the manual's commands and endpoint, a running application, and nodes that are killed. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { runCommand } from '../conditions/condition-test.mjs';
import { Cluster, cleanEnvironment } from '../harness/cluster.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { coffer, eventually, freePort, node as nodeProgram } from '../harness/program.mjs';
import { Site, caughtUp, link, switchOver } from '../harness/sites.mjs';
import { PAGE, Vendor, startManualEndpoint, vendorFor } from './rotation/vendor.mjs';

const ROTATIONS = 'sys/secrets/rotations/secret/';
const APPLICATION = `
  const headers = { authorization: 'Bearer ' + process.env.MAIL_KEY };
  setInterval(() => fetch(process.argv[1] + '/mail', { method: 'POST', headers }), 20);`;

let cluster;
before(async () => {
  cluster = await Cluster.start();
  await cluster.must('POST', 'sys/mounts/secret', { type: 'kv-v2' });
  await cluster.must('PUT', 'sys/audit/file', {
    type: 'file',
    options: { file_path: join(cluster.folder, 'audit.log') },
  });
});
after(() => cluster.stop());

const statusOf = async (server, name) => (await server.must('GET', ROTATIONS + name)).data;

/** Waits until the vendor has exactly the current key, which the secret holds. */
const untilSettled = (server, vendor, name) =>
  eventually('the vendor has the recorded keys', async () => {
    const { current_id: id, former_values: formerValues, status } = await statusOf(server, name);
    assert.deepEqual([status, formerValues, vendor.names], ['active', [], [id]]);
    assert.equal((await server.must('GET', `secret/data/${name}`)).data.data.MAIL_KEY, vendor.keyNamed(id));
    return id;
  });

it("an application sends through 20 rotations by the manual's commands, and no request fails", async (t) => {
  const vendor = await Vendor.start();
  t.after(() => vendor.close());
  const [standby] = await cluster.standbys();
  const shell = async (command) => (await runCommand(command, { cluster, node: standby })).stdout;
  await shell('coffer kv put secret/shop/prod HOST=mail.example.com');

  const [set, now, ...reports] = blocksOf(PAGE, 'Rotate API keys')[0].trim().split('\n');
  const port = await freePort();
  const local = `http://127.0.0.1:${port} -allowed-internal-addresses=127.0.0.1`;
  const [secret] = /whsec_\S+/.exec(await shell(set.replace('https://rotator.example.com', local)));
  await assert.rejects(shell(now), { code: 2, stderr: /the endpoint's create failed: 127.0.0.1:\d+: .*refused/i });
  await assert.rejects(shell(reports[1]), { code: 2, stdout: /secret\/shop\/prod +failing/ });
  t.after((await startManualEndpoint(vendor, { port, secret })).stop);
  await shell(now);

  const env = { ...cleanEnvironment(), HOME: cluster.folder, VAULT_ADDR: standby.url, VAULT_TOKEN: cluster.token };
  const run = ['run', '-watch', '-watch-interval=1s', '-path=secret/shop/prod', '--', nodeProgram, '-e', APPLICATION];
  const application = spawn(coffer, [...run, vendor.url], { env, stdio: 'ignore' });
  t.after(() => application.kill());
  const untilCurrent = () =>
    eventually('the application has the current key', async () => {
      const { current_id: id } = await statusOf(cluster, 'shop/prod');
      return vendor.mails.lastKey === vendor.keyNamed(id);
    });
  await untilCurrent();
  for (let round = 0; round < 20; round++) {
    assert.match(await shell(now), /^Success! Version \d+ of secret\/shop\/prod/);
    await untilCurrent();
    await cluster.must('POST', 'sys/secrets/revoke-former/secret/shop/prod');
  }
  application.kill();
  await once(application, 'exit');

  t.diagnostic(`${vendor.mails.accepted} requests`);
  assert.equal(vendor.mails.rejected, 0);
  const id = await untilSettled(cluster, vendor, 'shop/prod');
  assert.match(await shell(reports.join('\n')), new RegExp(`Current ID +${id}[^]*secret/shop/prod +active +MAIL_KEY`));
  assert.match(await shell('coffer kv get -field=HOST secret/shop/prod'), /^mail.example.com$/);
});

for (const step of [
  'before POST /keys',
  'after POST /keys',
  'after GET /account',
  'before DELETE /keys',
  'after DELETE /keys',
])
  it(`the vendor ends with the recorded keys if the active node is killed ${step}`, async (t) => {
    const { vendor, settings } = await vendorFor(t);
    const name = step.replaceAll(/\W+/g, '-');
    await cluster.must('POST', `secret/data/${name}`, { data: {} });
    await cluster.must('POST', ROTATIONS + name, { ...settings, overlap: 0 });
    const first = (await cluster.must('POST', `sys/secrets/rotate/secret/${name}`)).data.id;

    const active = await cluster.active();
    const killed = Promise.withResolvers();
    vendor.intercept = async (reached) => {
      if (reached !== step) return;
      vendor.intercept = () => undefined;
      await cluster.kill(active);
      killed.resolve();
    };
    await cluster.must('POST', ROTATIONS + name, { period: 5 });
    await killed.promise;
    await eventually('a rotation has ended', async () => (await statusOf(cluster, name)).current_id !== first);
    await cluster.must('POST', ROTATIONS + name, { period: '720h' });
    await untilSettled(cluster, vendor, name);
    await cluster.restart(active);
    await cluster.ready();
  });

it('only the primary rotates, and its successor revokes what it left', async (t) => {
  const { vendor, settings } = await vendorFor(t);
  const primary = await Site.start({ balanced: true });
  t.after(() => primary.stop());
  const secondary = await Site.start({ balanced: true });
  t.after(() => secondary.stop());
  await link(primary, secondary, 'recovery');
  await primary.must('POST', 'sys/mounts/secret', { type: 'kv-v2' });
  await primary.must('POST', 'secret/data/app', { data: {} });
  await primary.must('POST', `${ROTATIONS}app`, { ...settings, overlap: 4 });
  for (let round = 0; round < 2; round++) await primary.must('POST', 'sys/secrets/rotate/secret/app');
  await caughtUp(primary, secondary);
  await switchOver(primary, secondary);
  await untilSettled(secondary, vendor, 'app');
  assert.notEqual((await primary.request('POST', 'sys/secrets/rotate/secret/app')).status, 200);
  const { id } = (await secondary.must('POST', 'sys/secrets/rotate/secret/app')).data;
  assert.equal(await untilSettled(secondary, vendor, 'app'), id);
});

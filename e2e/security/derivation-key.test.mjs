/** A rotation of the derivation key reaches every node and site, and loses nothing that is stored. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { DR, Site, caughtUp, link, switchOver } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { PERFORMANCE, linkRegion } from '../replication/regions.mjs';

const KEY = 'sys/rotate/derivation-key';
const SELF = 'auth/token/lookup-self';

async function start(t, options) {
  const site = await Site.start(options);
  t.after(() => site.stop());
  return site;
}

const newToken = async (site, type) =>
  (await site.must('POST', 'auth/token/create-orphan', { type, policies: ['default'] })).auth.client_token;
const statusOf = async (site, token, node) => (await site.request('GET', SELF, undefined, { token, node })).status;
const versionOf = async (site) => (await site.must('GET', KEY)).data.version;
const cli = (site, line) => site.cluster.cli(site.nodes[0], line.split(' '));

/** @returns a function that uses the session, and returns the status */
async function newSession(node, token) {
  const send = (headers) => fetch(`${node.url}/ui/v1/${SELF}`, { headers });
  const { headers } = await send({ 'x-coffer-session': 'begin', 'x-vault-token': token });
  const session = { cookie: headers.get('set-cookie').split(';')[0], 'x-coffer-half': headers.get('x-coffer-half') };
  return async () => (await send({ ...session, 'x-coffer-session': 'idle' })).status;
}

it('three nodes change keys twice, and their logs verify after a failover and a restart', async (t) => {
  const auditFolder = mkdtempSync(join(tmpdir(), 'coffer-derivation-'));
  const site = await start(t, { nodes: 3, auditFolder, settings: 'ui = true' });
  t.after(() => rmSync(auditFolder, { recursive: true }));
  const log = join(auditFolder, 'audit.log');
  await site.must('PUT', 'sys/audit/file', { type: 'file', options: { file_path: log } });
  await site.must('POST', 'sys/auth/approle', { type: 'approle' });
  await site.must('POST', 'auth/approle/role/a', { role_id: 'a' });
  const { secret_id } = (await site.must('POST', 'auth/approle/role/a/secret-id')).data;
  const token = await newToken(site, 'service');
  assert.match((await cli(site, 'operator derivation-key -rotate')).stderr, /Nothing was changed/);

  for (const version of [2, 3]) {
    const batch = await newToken(site, 'batch');
    const sessions = await Promise.all(site.nodes.map((node) => newSession(node, token)));
    const accepted = async () => {
      const sent = site.nodes.flatMap((node, index) => [statusOf(site, batch, node), sessions[index]()]);
      return (await Promise.all(sent)).filter((status) => status === 200).length;
    };
    assert.equal(await accepted(), 6);
    const { stdout } = await cli(site, 'operator derivation-key -rotate -yes');
    assert.match(stdout, new RegExp(`\n${version} +\\d{4}-[^]*Replaced[^]*Not those`));
    // A standby reads a cookie before it catches up, which any request makes it do.
    for (const node of site.nodes) assert.equal(await statusOf(site, token, node), 200);
    assert.equal(await accepted(), 0);
    await (await site.cluster.active()).process.end();
    await site.restart();
    await site.cluster.ready();
  }

  await site.must('POST', 'auth/approle/login', { role_id: 'a', secret_id });
  assert.equal(new Set(readFileSync(log, 'utf8').match(/"chain":\{"id":"\w{8}/g)).size, 3);
  for (const line of ['audit verify', `audit verify ${log}`]) {
    const { code, stdout, stderr } = await cli(site, line);
    assert.equal(code, 0, stdout + stderr);
  }
  const { complete, warnings } = (await site.must('POST', 'sys/incidents/report', { token })).data;
  assert.equal(complete, true, warnings.join('\n'));
});

it('a restore does not bring back the old key', async (t) => {
  const site = await start(t);
  const { cluster, nodes } = site;
  const older = await newToken(site, 'batch');
  const before = await save(cluster, nodes[0]);
  await site.must('POST', KEY);
  const newer = await newToken(site, 'batch');
  for (const archive of [before, await save(cluster, nodes[0])]) {
    assert.equal((await restore(cluster, nodes[0], archive)).status, 204);
    assert.equal(await eventually('the node serves', () => versionOf(site)), 2);
    assert.equal(await statusOf(site, older), 403);
  }
  assert.equal(await statusOf(site, newer), 200);
});

for (const mode of [DR, PERFORMANCE])
  it(`a secondary of ${mode} follows`, async (t) => {
    const a = await start(t);
    const b = await start(t);
    await a.must('POST', KEY);
    await a.must('POST', `${mode}/primary/enable`);
    await (mode === DR ? link(a, b, 'b') : linkRegion(a, b, { id: 'b' }));
    const older = await newToken(a, 'batch');
    await (mode === DR ? a : b).must('POST', KEY);
    const newer = await newToken(a, 'batch');
    if (mode === DR) {
      await caughtUp(a, b);
      await switchOver(a, b);
    }
    assert.deepEqual([await statusOf(b, older), await statusOf(b, newer), await versionOf(b)], [403, 200, 3]);
  });

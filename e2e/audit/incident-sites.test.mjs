/** Incident response with disaster recovery replication: two one-node sites, each with its own audit log. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { eventually, serverCommand } from '../harness/program.mjs';
import { commandWithOwnLogs, logsOf, noMounts } from '../harness/own-logs.mjs';
import { DR, Site, caughtUp, link, switchOver } from '../harness/sites.mjs';

const ADMIN = 'path "*" { capabilities = ["create", "read", "update", "sudo"] }';

describe('incident response on two sites', { skip: noMounts && 'needs Linux and root' }, () => {
  let folder;
  let a;
  let b;

  const admin = async () => (await a.must('POST', 'auth/token/create', { policies: ['admin'] })).auth.client_token;
  const isValid = async (site, token) =>
    (await site.request('GET', 'auth/token/lookup-self', undefined, { token })).status === 200;
  const respond = async (site, token) => (await site.must('POST', 'sys/incidents/respond', { token })).data;
  const invite = async (token) =>
    (await a.must('POST', `${DR}/primary/secondary-token`, { id: 'b' }, { token })).wrap_info.token;
  const statuses = (rows) => rows.map(({ type, status }) => `${type} ${status}`);

  const startSite = () => Site.start({ auditFolder: folder, command: commandWithOwnLogs(serverCommand(), folder) });
  const logFile = (name) => join(logsOf(a.nodes[0]), name);

  /** A token that has read a secret and created an orphan. */
  async function leak() {
    const token = await admin();
    await a.must('GET', 'kv/db', undefined, { token });
    return { token, orphan: (await a.must('POST', 'auth/token/create-orphan', {}, { token })).auth.client_token };
  }

  async function rotateLog(name) {
    renameSync(logFile('audit.log'), logFile(name));
    a.nodes[0].process.signal('SIGHUP');
    await eventually('a new audit file', async () => {
      await a.must('GET', 'kv/db');
      return readFileSync(logFile('audit.log')).length > 0;
    });
    return logFile(name);
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-incident-'));
    a = await startSite();
    b = await startSite();
    await a.must('POST', 'sys/audit/file', { type: 'file', options: { file_path: join(folder, 'audit.log') } });
    await a.must('POST', 'sys/policies/acl/admin', { policy: ADMIN });
    await a.cluster.mountKv();
    await a.must('POST', 'kv/db', { password: 'p' });
    await a.must('POST', `${DR}/primary/enable`);
  });
  after(async () => {
    await Promise.all([a?.stop(), b?.stop()]);
    rmSync(folder, { recursive: true });
  });

  it('reads a compressed file between two others, and is incomplete without it', async () => {
    await rotateLog('audit.log.2');
    const [first, second] = [await leak(), await leak()];
    const file = await rotateLog('audit.log.1');
    const compressed = gzipSync(readFileSync(file));
    rmSync(file);
    assert.deepEqual([(await respond(a, first.token)).complete, await isValid(a, first.orphan)], [false, false]);
    writeFileSync(`${file}.gz`, compressed);
    const { warnings, contained, still_exposed: exposed } = await respond(a, second.token);
    assert.deepEqual([warnings, contained, statuses(exposed)], [[], true, ['secret exposed']]);
  });

  let activator;

  it('revokes an activation token, and not a later one with the same ID', async () => {
    const leaked = await admin();
    const token = await invite(leaked);
    const { tokens, credentials, still_exposed: exposed } = await respond(a, leaked);
    assert.deepEqual(statuses([...tokens, ...credentials, ...exposed]), [
      'service revoked',
      'activation-token revoked',
    ]);
    await b.refuses('POST', `${DR}/secondary/enable`, { token }, 400, /revoked/);
    activator = await admin();
    await link(a, b, 'b', { token: await invite(activator) });
    assert.deepEqual(statuses((await respond(a, leaked)).credentials), ['activation-token inactive']);
    await caughtUp(a, b);
  });

  it("revokes orphans after a switchover, and does not claim to cover the other site's log", async () => {
    const { token, orphan } = await leak();
    await switchOver(a, b);
    const { complete, contained } = await respond(b, token);
    assert.deepEqual([complete, contained, await isValid(b, orphan)], [false, false, false]);
    await caughtUp(b, a);
    await switchOver(b, a);
    await caughtUp(a, b);
  });

  it('prints the report although no secondary confirms under strict', async () => {
    const { token, orphan } = await leak();
    await a.must('POST', `${DR}/config`, { strict: true });
    await b.kill();
    const { code, stdout, stderr } = await a.cluster.cli(a.nodes[0], ['incident', 'respond', '-yes', token]);
    assert.deepEqual([code, await isValid(a, token), await isValid(a, orphan)], [2, false, false]);
    assert.match(stdout, /^Still exposed[^]*kv\/db +.*exposed/, stderr);
    await a.must('POST', `${DR}/config`, { strict: false });
  });

  it('revokes the secondary that used an activation token, and lists its copy for review', async () => {
    const { credentials, still_exposed: exposed } = await respond(a, activator);
    assert.deepEqual(statuses([...credentials, ...exposed]), [
      'activation-token revoked',
      'activation-token needs-review',
    ]);
    assert.deepEqual((await a.status()).known_secondaries, []);
  });
});

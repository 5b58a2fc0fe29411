/** An incident report is complete only if the audit log of every node and site that served is whole. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { eventually } from '../harness/program.mjs';
import { commandWithOwnLogs, logsOf, noMounts, untilEachNodeAudits } from '../harness/own-logs.mjs';
import { DR, Site, caughtUp, link, switchOver } from '../harness/sites.mjs';

const skip = noMounts && 'needs Linux and root';
const logs = mkdtempSync(join(tmpdir(), 'coffer-coverage-'));
after(() => rmSync(logs, { recursive: true }));

const start = (nodes) => Site.start({ nodes, auditFolder: logs, command: commandWithOwnLogs(undefined, logs) });
const enable = (site) =>
  site.must('PUT', 'sys/audit/file', { type: 'file', options: { file_path: join(logs, 'audit.log') } });
const logOf = (node) => join(logsOf(node), 'audit.log');
const verify = (site, ...args) => site.cluster.cli(site.nodes[0], ['audit', 'verify', ...args]);
const report = async (site, token) => (await site.must('POST', 'sys/incidents/report', { token })).data;

/** A new token that each running node has served. */
async function usedToken(site) {
  const token = (await site.must('POST', 'auth/token/create', { policies: ['default'] })).auth.client_token;
  for (const node of site.nodes) await site.must('GET', 'auth/token/lookup-self', undefined, { node, token });
  return token;
}

async function assertComplete(site, token) {
  const { complete, warnings } = await report(site, token);
  assert.equal(complete, true, warnings.join('\n'));
}

async function assertGap(site, token, pattern) {
  const { complete, warnings } = await report(site, token);
  assert.match(warnings.join('\n'), new RegExp(pattern));
  assert.equal(complete, false);
}

describe('the coverage of three nodes', { skip }, () => {
  let site;
  let cluster;
  before(async () => {
    site = await start(3);
    ({ cluster } = site);
    await enable(site);
    await untilEachNodeAudits(cluster);
  });
  after(() => site?.stop());

  it('holds across a key rotation, a seal and a restart', async () => {
    const token = await usedToken(site);
    await site.must('POST', 'sys/rotate');
    const sealed = await cluster.active();
    await site.must('PUT', 'sys/seal', undefined, { node: sealed });
    await eventually('it is sealed', async () => (await cluster.request(sealed, 'GET', 'sys/seal-status')).body.sealed);
    await cluster.unseal(sealed);
    await cluster.ready();
    await (await cluster.active()).process.end();
    await site.restart();
    await cluster.ready();
    await assertComplete(site, token);
    const { code, stdout } = await verify(site);
    assert.equal(code, 0, stdout);
    assert.match(stdout, /Verified \d+ audit entries[^]*cannot detect/);
  });

  it('misses the truncated tail of an idle standby', async () => {
    await untilEachNodeAudits(cluster);
    const token = await usedToken(site);
    const node = (await cluster.standbys()).at(-1);
    const whole = readFileSync(logOf(node), 'utf8');
    writeFileSync(logOf(node), whole.replace(/[^\n]*\n$/, ''));
    await assertGap(site, token, `missing audit entry \\d+ of node "${node.id}"`);
    writeFileSync(logOf(node), whole);
    await assertComplete(site, token);
  });

  it('names a node that crashed, and one that was removed', async () => {
    const token = await usedToken(site);
    const node = (await cluster.standbys()).at(-1);
    await cluster.kill(node);
    await site.restart();
    await cluster.ready();
    await assertGap(site, token, `node "${node.id}".* has no final entry.* from .* until`);
    await untilEachNodeAudits(cluster);
    const later = await usedToken(site);
    await assertComplete(site, later);
    await node.process.end();
    await cluster.must('POST', 'sys/storage/raft/remove-peer', { server_id: node.id });
    await assertGap(site, later, `node "${node.id}".* served from .* until`);
    await assertComplete(site, await usedToken(site));
  });

  it('names the period that a restore rolled back', async () => {
    const token = await usedToken(site);
    for (const action of ['save', 'restore']) {
      const { code, stderr } = await cluster.cli(await cluster.active(), [
        'operator',
        'raft',
        'snapshot',
        action,
        join(cluster.folder, 'a.snap'),
      ]);
      assert.equal(code, 0, stderr);
    }
    await cluster.ready(site.nodes);
    await assertGap(site, token, 'restore .* from .* until .* node "');
    await assertComplete(site, await usedToken(site));
  });
});

describe('the coverage of two sites', { skip }, () => {
  let a;
  let b;
  before(async () => {
    [a, b] = await Promise.all([start(1), start(1)]);
    await enable(a);
    await link(a, b, 'b');
  });
  after(() => Promise.all([a?.stop(), b?.stop()]));

  const follow = async (primary, secondary) => {
    await secondary.must('POST', `${DR}/secondary/update-primary`, {});
    await caughtUp(primary, secondary);
  };

  it('names the other site after a switchover, and verifies its files', async () => {
    const token = await usedToken(a);
    await assertComplete(a, token);
    await switchOver(a, b);
    await follow(b, a);
    await assertGap(b, token, `${a.nodes[0].url}\\) of site .* served from .* until`);
    await assertComplete(b, await usedToken(b));
    assert.equal((await verify(b)).code, 2);
    await eventually('the former primary ends its chain', () =>
      readFileSync(logOf(a.nodes[0])).includes('"last":true'),
    );
    const [archive, text] = [join(b.cluster.folder, 'a.log.gz'), readFileSync(logOf(a.nodes[0]), 'utf8')];
    writeFileSync(archive, gzipSync(text));
    const whole = await verify(b, '-nodes', archive);
    assert.equal(whole.code, 0, whole.stdout + whole.stderr);
    writeFileSync(archive, gzipSync(text.replace('"update"', '"read"')));
    const altered = await verify(b, archive);
    assert.equal(altered.code, 2);
    assert.match(altered.stdout, /a\.log\.gz:1: altered/);
  });

  it('names the lost site after a disaster, also once it is back', async () => {
    const token = await usedToken(b);
    await caughtUp(b, a);
    await b.kill();
    await a.must('POST', `${DR}/secondary/promote`, { force: true });
    await assertGap(a, token, 'of site "b" served from .* until');
    const later = await usedToken(a);
    const { complete, warnings } = await report(a, later);
    assert.deepEqual([complete, warnings.filter((warning) => /served from/.test(warning))], [false, []]);
    assert.match(warnings.join('\n'), /former primary .* is not fenced/);
    await b.restart();
    await b.until('it is fenced', ({ mode }) => mode === 'secondary');
    await follow(a, b);
    await assertGap(a, token, 'of site "b" served from .* until');
    await assertComplete(a, later);
  });

  it('names a drill on both sites, also after it', async () => {
    const token = await usedToken(a);
    await caughtUp(a, b);
    await b.must('POST', `${DR}/secondary/disable`);
    await assertGap(b, token, `${a.nodes[0].url}\\) of site .* served`);
    await assertGap(a, token, 'site "b" is not replicating.* drill');
    await a.must('POST', `${DR}/primary/revoke-secondary`, { id: 'b' });
    await assertGap(a, token, 'site "b" left .* from .* until');
    await assertComplete(a, await usedToken(a));
  });
});

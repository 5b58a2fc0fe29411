/** A cluster that can decrypt a snapshot keeps its own seal. One that cannot says so. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { it } from 'node:test';
import { isLong } from '../harness/long.mjs';
import { eventually } from '../harness/program.mjs';
import { DR, Site, assertEqualCopy, caughtUp, link } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';

const [KEY_A, KEY_B, KEY_C] = ['a', 'b', 'c'].map((digit) => digit.repeat(64));
const sealBlock = (name, key, more = '') =>
  `seal "static" {\n name = "${name}"\n current_key_id = "1"\n current_key = "${key}"\n ${more}\n}\n`;

async function start(test, options) {
  const site = await Site.start(options);
  test.after(() => site.stop());
  return site;
}

const mount = (site) => site.must('POST', 'sys/mounts/kv', { type: 'kv', seal_wrap: true });
const valueOn = async (site) => (await site.must('GET', 'kv/a')).data.value;

async function saveWith(site, value) {
  await site.must('POST', 'kv/a', { value });
  return save(site.cluster, site.nodes[0]);
}

/** Proves that the site's shares are valid, and replaces them. */
async function rekey(site) {
  const path = (await site.must('GET', 'sys/seal-status')).recovery_seal ? 'sys/rekey-recovery-key' : 'sys/rekey';
  const { nonce } = await site.must('PUT', `${path}/init`, { secret_shares: 1, secret_threshold: 1 });
  site.cluster.keys = (await site.must('PUT', `${path}/update`, { nonce, key: site.cluster.keys[0] })).keys_base64;
}

async function restart(site) {
  await site.kill();
  await site.restart();
}

async function reconfigure(site, settings) {
  const { cluster } = site;
  await site.kill();
  cluster.settings = settings;
  cluster.configure(cluster.nodes[0]);
  await cluster.launch(cluster.nodes[0]);
}

async function migrate(site, settings) {
  await reconfigure(site, settings);
  await site.must('PUT', 'sys/unseal', { key: site.cluster.keys[0], migrate: true });
  await eventually('the migration', async () => site.nodes[0].process.log.includes('seal migration complete'));
}

async function recover({ nodes, cluster }, body) {
  const url = `${nodes[0].url}/v1/sys/secrets/recover?path=kv/a&overwrite=true`;
  const response = await fetch(url, { method: 'POST', headers: { 'X-Vault-Token': cluster.token }, body });
  return `${response.status} ${await response.text()}`;
}

function restoreByCli({ nodes, cluster }, archive, ...flags) {
  const file = join(cluster.folder, 'backup.snap');
  writeFileSync(file, archive);
  return cluster.cli(nodes.at(-1), ['operator', 'raft', 'snapshot', 'restore', ...flags, file]);
}

async function disaster(from, to) {
  await from.kill();
  await to.must('POST', `${DR}/secondary/promote`, { force: true });
  await to.cluster.ready();
}

const PAIRS = [
  ['a static key to Shamir', { sealKey: KEY_A }, {}],
  ['Shamir to a static key', {}, { sealKey: KEY_B }],
];
if (isLong) {
  const multiseal = { sealKey: KEY_B, settings: `enable_multiseal = true\n${sealBlock('c', KEY_C, 'priority = 2')}` };
  PAIRS.push(
    ['Shamir to Shamir on three nodes', {}, { nodes: 3 }],
    ['a static key to two others', { sealKey: KEY_A }, multiseal],
  );
}

for (const [name, ofA, ofB] of PAIRS)
  it(`restores the backups of the replication set after a failover from ${name}`, async (test) => {
    const a = await start(test, { ...ofA, balanced: true });
    const b = await start(test, ofB);
    await mount(a);
    const backups = { unreplicated: await saveWith(a, 'unreplicated') };
    await link(a, b, 'b');
    await a.must('POST', 'sys/rotate');
    await rekey(a);
    backups.rekeyed = await saveWith(a, 'rekeyed');
    await a.must('POST', 'kv/a', { value: 'secondary' });
    await caughtUp(a, b);
    backups.secondary = await save(b.cluster, b.nodes[0]);
    a.balancer.cut();
    await a.must('POST', 'sys/rotate');
    backups.lostTerm = await saveWith(a, 'lostTerm');
    await disaster(a, b);
    await rekey(b);

    for (const [value, archive] of Object.entries(backups)) {
      assert.match(await recover(b, archive), /^200 /, value);
      assert.equal(await valueOn(b), value);
    }
    // The first restore rolls back the encryption key that opens the second snapshot.
    for (const [value, archive] of Object.entries(backups)) {
      assert.deepEqual(await restore(b.cluster, b.nodes.at(-1), archive), { status: 204, text: '' }, value);
      await b.cluster.ready();
      assert.equal(await valueOn(b), value);
    }
    const { code, stderr } = await restoreByCli(b, backups.rekeyed, '-force');
    assert.equal(code, 0, stderr);
    assert.match(stderr.replace(/\s+/g, ' '), /keeps its current seal/);
    assert.doesNotMatch(stderr, /-hold/);
    await restart(b);
    await b.cluster.ready();
    assert.equal(await valueOn(b), 'rekeyed');
    assert.equal((await b.status()).mode, 'primary');
    await rekey(b);
  });

it('keeps a migrated seal, and its secondary follows with its own', async (test) => {
  const [a, b] = [await start(test), await start(test)];
  await mount(a);
  await link(a, b, 'b');
  const archive = await saveWith(a, 'before');
  await migrate(a, sealBlock('a', KEY_A));
  await a.must('POST', 'kv/a', { value: 'after' });
  await caughtUp(a, b);
  assert.equal((await restore(a.cluster, a.nodes[0], archive)).status, 204);
  await reconfigure(a, a.cluster.settings);
  await a.cluster.ready();
  await b.until('it has diverged', ({ diverged }) => diverged);
  await b.must('POST', 'sys/replication/recover');
  await caughtUp(a, b);
  await assertEqualCopy(b);
  await restart(b);
  await disaster(a, b);
  assert.equal(await valueOn(b), 'before');
});

it('reports seal-wrapped values and snapshots that no configured seal decrypts', async (test) => {
  const [a, b] = [await start(test, { balanced: true }), await start(test)];
  await mount(a);
  await link(a, b, 'b');
  a.balancer.cut();
  await migrate(a, sealBlock('a', KEY_A));
  const wrapped = await saveWith(a, 'wrapped');
  await a.must('POST', 'sys/rotate');
  await rekey(a);
  const undecryptable = await saveWith(a, 'undecryptable');
  await disaster(a, b);

  assert.match(await recover(b, wrapped), /^400 .*seal-wrapped/);
  for (const options of [{}, { force: true }, { force: true, query: '?skip_seal_check=true' }]) {
    const { status, text } = await restore(b.cluster, b.nodes[0], wrapped, options);
    assert.equal(status, options.query ? 200 : 400);
    assert.match(text, /No configured seal can decrypt 1 of/);
  }
  await reconfigure(b, sealBlock('a', KEY_A, 'disabled = "true"'));
  await b.cluster.unseal(b.nodes[0]);
  await b.cluster.ready();
  assert.equal((await restore(b.cluster, b.nodes[0], wrapped)).status, 204);
  await reconfigure(b, sealBlock('a', KEY_B, 'disabled = "true"'));
  await b.cluster.unseal(b.nodes[0]);
  await b.cluster.ready();
  assert.equal(await valueOn(b), 'wrapped');

  const rejection = await recover(b, undecryptable);
  assert.match(rejection, /^400 .*on the cluster that saved it/);
  assert.doesNotMatch(rejection, /force/);
  assert.equal((await restore(b.cluster, b.nodes[0], undecryptable)).status, 400);
  const { code, stderr } = await restoreByCli(b, undecryptable, '-force', '-skip-seal-check');
  assert.equal(code, 2);
  assert.match(
    stderr.replace(/\s+/g, ' '),
    /Replication is disabled. The nodes cannot unseal: auto-unseal provider "a" failed/,
  );
  await reconfigure(b, sealBlock('a', KEY_A));
  await b.cluster.ready();
  assert.equal(await valueOn(b), 'undecryptable');
});

it('ends subscriptions and notifies webhooks, whose cached secrets are stale', async (test) => {
  const site = await start(test);
  const types = [];
  const receiver = createServer(async (request, response) => {
    types.push((await json(request)).data.event_type);
    response.end();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  test.after(() => receiver.close());
  await site.must('POST', 'sys/events/config', { allowed_internal_addresses: ['127.0.0.1/32'] });
  await site.must('POST', 'sys/events/webhooks/hook', { url: `http://127.0.0.1:${receiver.address().port}/` });
  const [{ cluster }, [node]] = [site, site.nodes];
  const headers = { 'X-Vault-Token': cluster.token };
  const socket = new WebSocket(`${node.url}/v1/sys/events/subscribe/kv*?json=true`, { headers });
  await once(socket, 'open');
  assert.equal((await restore(cluster, node, await save(cluster, node))).status, 204);
  await eventually('the subscription ends', async () => socket.readyState === WebSocket.CLOSED);
  await eventually('the webhook is notified', async () => types.includes('events/missed'));
});

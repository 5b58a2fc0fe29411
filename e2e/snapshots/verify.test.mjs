/** `operator raft snapshot verify`, on snapshots of this program and of releases. */
import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { Site, staticSeal } from '../harness/sites.mjs';
import { save } from '../harness/snapshots.mjs';
import { descriptionOf, frozenNames, snapshotOf } from '../storage/releases/frozen-data.mjs';

const KEY = 'a'.repeat(64);

/** With secrets under two encryption keys. */
async function start(t, options) {
  const site = await Site.start(options);
  t.after(() => site.stop());
  await site.must('POST', 'sys/mounts/kv', { type: 'kv', seal_wrap: true });
  await site.must('POST', 'kv/first-secret', { value: 1 });
  await site.must('POST', 'sys/rotate');
  await site.must('POST', 'kv/second-secret', { value: 2 });
  return site;
}

const saveOf = ({ cluster, nodes }) => save(cluster, nodes[0]);

async function verify({ cluster }, archive, flag = 'keys-file', text = cluster.keys.join('\n')) {
  const [file, input] = [join(cluster.folder, 'backup.snap'), join(cluster.folder, 'input.hcl')];
  writeFileSync(file, archive);
  writeFileSync(input, text);
  const before = readdirSync(cluster.folder);
  const args = ['operator', 'raft', 'snapshot', 'verify', '-format=json', `-${flag}=${input}`, file];
  const { code, stdout, stderr } = await cluster.cli(cluster.nodes[0], args, '');
  assert.deepEqual(readdirSync(cluster.folder), before);
  return { code, stderr, ...(stdout && JSON.parse(stdout)) };
}

function assertVerified(result) {
  assert.deepEqual([result.code, result.status, result.key_terms], [0, 'verified', [1, 2]], result.stderr);
  assert.equal(result.decrypted + result.unencrypted, result.records);
}

function assertFails({ code, status, stderr }, message) {
  assert.match(stderr, message);
  assert.notEqual(code, 0);
  assert.notEqual(status, 'verified');
}

it('needs enough unseal keys of the snapshot and a whole file, but no server', async (t) => {
  const site = await start(t);
  const [retired] = site.cluster.keys;
  const { nonce } = await site.must('PUT', 'sys/rekey/init', { secret_shares: 3, secret_threshold: 2 });
  const { keys, keys_base64: others } = await site.must('PUT', 'sys/rekey/update', { nonce, key: retired });
  const archive = await saveOf(site);
  await site.kill();
  const using = (...shares) => verify(site, archive, 'keys-file', shares.join('\n'));
  assertVerified(await using(keys[0], others[2]));
  assertFails(await using(keys[0]), /2 are needed/);
  assertFails(await using(keys[0], keys[0]), /2 different unseal keys/);
  assertFails(await using(keys[0], '0'.repeat(16) + keys[1].slice(16)), /not the keys of the snapshot/);
  assertFails(await verify(site, archive.subarray(0, -100)), /truncated/);
});

it('unwraps seal-wrapped values with auto-unseal, in namespaces too', async (t) => {
  const site = await start(t, { sealKey: KEY });
  await site.must('POST', 'sys/namespaces/team');
  await site.must('POST', 'team/sys/mounts/kv', { type: 'kv', seal_wrap: true });
  await site.must('POST', 'team/kv/a', { value: 3 });
  const archive = await saveOf(site);
  const result = await verify(site, archive, 'seal-config', staticSeal(KEY));
  assertVerified(result);
  assert.equal(result.seal_wrapped, 3);
  assertFails(await verify(site, archive), /-seal-config must declare seal "static"/);
  assertFails(await verify(site, archive, 'seal-config', staticSeal('b'.repeat(64))), /provider "static" failed/);
});

it('verifies the snapshot of every release', async (t) => {
  const site = await start(t);
  for (const name of frozenNames()) {
    const result = await verify(site, snapshotOf(name), 'keys-file', descriptionOf(name).keys.join('\n'));
    assert.deepEqual([result.code, result.status], [0, 'verified'], `${name}: ${result.stderr}`);
  }
});

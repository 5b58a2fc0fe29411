/** Clients fill a small volume, with default settings: growth is rejected, all else goes on, and deleting helps. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmdirSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { eventually } from '../harness/program.mjs';
import { noSmallDisks, smallVolume } from '../harness/small-disk.mjs';

const VOLUME_BYTES = isLong ? 300e6 : 150e6;
const body = { value: 'x'.repeat(900_000) };
const skip = noSmallDisks();

/** The last node has its data on the small volume. */
async function start(nodes) {
  const root = mkdtempSync(join(tmpdir(), 'coffer-volume-'));
  const volume = smallVolume(root, VOLUME_BYTES);
  const [folder, auditFolder] = ['data', 'logs'].map((name) => mkdirSync(join(root, name), { recursive: true }));
  const advertise = (node) => {
    if (node.id === `node-${nodes}`) node.folder = folder;
    return node.clusterPort;
  };
  const cluster = await Cluster.start({ nodes, advertise, auditFolder });
  await cluster.mountKv();
  const stop = async () => {
    await cluster.stop();
    volume.remove();
    rmdirSync(root);
  };
  return { cluster, node: cluster.nodes.at(-1), volume, stop };
}

function freeBytes(node) {
  const { bavail, bsize } = statfsSync(node.folder);
  return bavail * bsize;
}

/** Tokens with only `default` write to their cubbyholes side by side, until the data itself is near the reserve. */
async function fill(cluster, bytesMin = VOLUME_BYTES / 2) {
  const active = await cluster.active();
  const tokens = [];
  while (tokens.length < 16)
    tokens.push((await cluster.must('POST', 'auth/token/create', { policies: ['default'] })).auth.client_token);
  let sent = 0;
  let storedBytes = 0;
  const failures = [];
  const writer = async (token) => {
    while (storedBytes < VOLUME_BYTES) {
      const response = await cluster.request(active, 'PUT', `cubbyhole/${sent++}`, { token, body });
      if (response.status !== 204) return void failures.push(`${response.status} ${response.body.errors}`);
      storedBytes += body.value.length;
    }
  };
  const unexpected = () => failures.filter((text) => !/^507 the disk is nearly full|max_cubbyhole_size/.test(text));
  // Compaction makes space for more in between.
  await eventually(
    'the data is near the reserve',
    async () => {
      await Promise.all(tokens.map(writer));
      return storedBytes > bytesMin || unexpected().length > 0;
    },
    600_000,
  );
  assert.deepEqual(unexpected(), []);
  return { tokens, rejection: failures.find((text) => text.startsWith('507')) };
}

async function revokeAndRecover({ cluster, node }, tokens, freeShare = 0.5) {
  for (const token of tokens) await cluster.must('POST', 'auth/token/revoke', { token });
  await eventually('the space is free again', () => freeBytes(node) > VOLUME_BYTES * freeShare);
  await eventually('a write succeeds', () => cluster.must('PUT', 'kv/after', body).then(() => true));
  assert.doesNotMatch(node.process.log, /the disk failed/);
}

describe('one node with its audit log on a small volume', { skip }, () => {
  let site;
  let tokens;
  before(async () => {
    site = await start(1);
    const { cluster, node } = site;
    await cluster.must('PUT', 'sys/audit/file', {
      type: 'file',
      options: { file_path: join(node.auditFolder, 'audit.log') },
    });
    await cluster.must('PUT', 'kv/kept', { a: 'b' });
    await cluster.must('POST', 'sys/auth/userpass', { type: 'userpass' });
    await cluster.must('POST', 'auth/userpass/users/operator', { password: 'secret' });
  });
  after(() => site?.stop());

  it('rejects fast writers before the disk is full', async () => {
    const filled = await fill(site.cluster);
    ({ tokens } = filled);
    assert.match(filled.rejection, /on node "node-1".*min_free_space/);
  });

  it('serves reads, logins and snapshots from the reserve, also after a restart', async () => {
    const { cluster, node, volume } = site;
    await cluster.kill(node);
    await cluster.restart(node);
    await eventually('even a small write is rejected, and the metric shows it', async () => {
      volume.fill(VOLUME_BYTES * 0.3);
      const { status } = await cluster.request(node, 'POST', 'auth/token/create', { body: {} });
      const metrics = await cluster.must('GET', 'sys/metrics?format=prometheus');
      return status === 507 && /^vault_raft_storage_disk_nearly_full 1$/m.test(metrics);
    });
    assert.deepEqual((await cluster.must('GET', 'kv/kept')).data, { a: 'b' });
    await cluster.must('POST', 'auth/userpass/login/operator', { password: 'secret' });
    await cluster.must('GET', 'sys/health');
    const snapshot = await fetch(`${node.url}/v1/sys/storage/raft/snapshot`, {
      headers: { 'X-Vault-Token': cluster.token },
    });
    assert.ok((await snapshot.arrayBuffer()).byteLength > VOLUME_BYTES / 2);
  });

  it('frees the space of revoked tokens', () => revokeAndRecover(site, tokens));

  it('recovers after another program has filled the disk completely', async () => {
    const { cluster, node, volume } = site;
    await cluster.must('DELETE', 'sys/audit/file');
    await eventually('the disk fails', async () => {
      volume.fill();
      await cluster.request(node, 'DELETE', `kv/${'x'.repeat(2000)}`, { timeoutMs: 2000 }).catch(() => undefined);
      return (await cluster.request(node, 'GET', 'sys/health')).body.storage_status === 'full';
    });
    volume.free();
    await eventually('a write succeeds', () => cluster.must('PUT', 'kv/again', body).then(() => true));
    assert.deepEqual((await cluster.must('GET', 'kv/kept')).data, { a: 'b' });
  });
});

it('a standby with a smaller volume limits growth, and stays in the cluster', { skip }, async (t) => {
  const site = await start(isLong ? 3 : 2);
  t.after(site.stop);
  if (!isLong) {
    site.volume.fill(VOLUME_BYTES / 2);
    await eventually('the standby has measured it', async () => {
      const { body: status } = await site.cluster.request(site.node, 'GET', 'sys/storage/raft/status');
      return status.data.disk_free_bytes <= VOLUME_BYTES / 2;
    });
  }
  const { tokens, rejection } = await fill(site.cluster, VOLUME_BYTES * (isLong ? 0.5 : 0.05));
  assert.match(rejection, new RegExp(`on node "${site.node.id}"`));
  await revokeAndRecover(site, tokens, 0.4);
});

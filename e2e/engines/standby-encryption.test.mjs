/** `transit/encrypt` on a standby: served there for an existing key, forwarded where it writes. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { commandWithOwnLogs, logsOf, noMounts, untilEachNodeAudits } from '../harness/own-logs.mjs';

describe('encryption on a standby', { skip: noMounts }, () => {
  const plaintext = 'c2VjcmV0';
  let cluster, active, standby;
  const post = async (node, path, body = {}) => {
    const response = await cluster.request(node, 'POST', path, { body });
    assert.ok(response.status < 300, `${path}: ${JSON.stringify(response.body)}`);
    return response.body;
  };
  const encrypt = async (key) => (await post(standby, `transit/encrypt/${key}`, { plaintext })).data;
  const auditedOperations = (node, key) =>
    readFileSync(join(logsOf(node), 'audit.log'), 'utf8')
      .split('\n')
      .filter((line) => line.includes(`"transit/encrypt/${key}"`))
      .map((line) => JSON.parse(line))
      .filter(({ type }) => type === 'response')
      .map(({ request }) => request.operation);

  before(async () => {
    cluster = await Cluster.start({ nodes: 2, command: commandWithOwnLogs() });
    active = await cluster.active();
    [standby] = await cluster.standbys();
    await post(active, 'sys/mounts/transit', { type: 'transit' });
  });
  after(() => cluster?.stop());

  it('creates one key for concurrent requests', async () => {
    const results = await Promise.all(Array.from({ length: 8 }, () => encrypt('raced')));
    for (const { ciphertext } of results)
      assert.equal((await post(active, 'transit/decrypt/raced', { ciphertext })).data.plaintext, plaintext);
  });

  it('forwards only the request that creates the key, and audits each request once', async () => {
    const options = { file_path: join(cluster.folder, 'logs/audit.log') };
    await post(active, 'sys/audit/file', { type: 'file', options });
    await untilEachNodeAudits(cluster);
    await encrypt('new');
    await encrypt('new');
    assert.deepEqual([auditedOperations(active, 'new'), auditedOperations(standby, 'new')], [['create'], ['update']]);
  });
});

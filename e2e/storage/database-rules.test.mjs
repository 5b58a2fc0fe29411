/** A server on a database that others can write to. A database in memory takes the place of Consul. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { DATA_FORMAT } from '../../libs/node/dist/version.js';
import { ConsulRecords } from '../../libs/storage/storage-remote/dist/consul/consul-records.js';
import { MemoryRecords } from '../../libs/storage/storage-remote/dist/records/memory-records.fixture.js';
import { Site } from '../harness/sites.mjs';

const NEWEST = 'data/core/newest-program';

async function start(t, settings) {
  const records = new MemoryRecords();
  for (const name of Object.getOwnPropertyNames(MemoryRecords.prototype))
    if (name !== 'constructor') t.mock.method(ConsulRecords.prototype, name, records[name].bind(records));
  const storage = ({ folder }) =>
    `storage "consul" {\n  address = "unix://${folder}/unused.sock"\n  disable_registration = true\n}\n`;
  const site = await Site.start({ runtime: () => ({}), storage, settings });
  t.after(() => site.stop());
  return { site, records, cluster: site.cluster, node: site.nodes[0] };
}

it('records its format, and does not start during a migration or after a newer program', async (t) => {
  const { records, cluster, node } = await start(t);
  await node.process.end();
  assert.equal(JSON.parse(records.rows.get(NEWEST)?.value ?? '{}').format, DATA_FORMAT);
  await records.put('data/core/migration', Buffer.from('{}'));
  await assert.rejects(cluster.launch(node), /migration is in progress/);
  records.rows.delete('data/core/migration');
  await records.put(NEWEST, Buffer.from('{"version":"99.1.0","format":99}'));
  await assert.rejects(cluster.launch(node), /cannot downgrade/);
});

it('rejects a revoked token whose rows are put back', async (t) => {
  const { site, records } = await start(t, 'disable_cache = true\n');
  const token = (await site.must('POST', 'auth/token/create', { policies: ['default'] })).auth.client_token;
  const rows = [...records.rows].filter(([name]) => name.startsWith('data/sys/token/'));
  await site.must('POST', 'auth/token/revoke', { token });
  for (const [name, { value }] of rows) await records.put(name, value);
  await site.refuses('GET', 'auth/token/lookup-self', undefined, 403, /permission denied/, { token });
  assert.match(site.cluster.logs(1e8), /revoked token that reappeared/);
});

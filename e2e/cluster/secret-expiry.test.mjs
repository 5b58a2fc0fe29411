/** Expiry events reach a webhook once for each date, whichever node is active. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

it('a failover and a restore neither lose nor repeat an expiry event', async (test) => {
  /** By ID, which a repeated delivery keeps. */
  const events = new Map();
  const receiver = createServer(async (request, response) => {
    const { id, data } = await json(request);
    if (data.event_type === 'kv-v2/expired') events.set(id, data.event.metadata.data_path);
    response.writeHead(204, { connection: 'close' }).end();
  }).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  test.after(() => receiver.close());
  const cluster = await Cluster.start();
  test.after(() => cluster.stop());
  const expire = (name) =>
    cluster.must('POST', `kv/metadata/${name}`, { custom_metadata: { expires_at: '2001-01-01' } });
  const eventOf = (name) =>
    eventually(`the event of ${name}`, () => [...events.values()].includes(`kv/data/${name}`), 60_000);

  await cluster.must('POST', 'sys/mounts/kv', { type: 'kv-v2' });
  await cluster.must('POST', 'sys/events/config', { allowed_internal_addresses: '127.0.0.1' });
  const url = `http://127.0.0.1:${receiver.address().port}/`;
  await cluster.must('POST', 'sys/events/webhooks/expiry', { url, event_types: 'kv-v2/expir*' });
  await expire('a');
  await eventOf('a');

  await expire('b');
  await cluster.kill(await cluster.active());
  await eventOf('b');

  for (const verb of ['save', 'restore']) {
    const args = ['operator', 'raft', 'snapshot', verb, `${cluster.folder}/backup.snap`];
    const { code, stderr } = await cluster.cli(await cluster.active(), args);
    assert.equal(code, 0, stderr);
  }
  await expire('c');
  await eventOf('c');
  assert.deepEqual([...events.values()], ['kv/data/a', 'kv/data/b', 'kv/data/c']);
});

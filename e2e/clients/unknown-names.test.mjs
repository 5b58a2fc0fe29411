/** A mistyped name fails in the CLI, also through a standby. Vault's clients keep the status that they expect. */
import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';

const cluster = await Cluster.start({ nodes: 2 });
after(() => cluster.stop());
const active = await cluster.active();
const standby = cluster.nodes.find((node) => node !== active);
await cluster.must('POST', 'sys/replication/dr/primary/enable', {});

const CASES = [
  ['operator raft remove-peer typo', 'sys/storage/raft/remove-peer', { server_id: 'typo' }],
  ['plugin reload -plugin=typo', 'sys/plugins/reload/backend', { plugin: 'typo' }],
  [
    'write sys/replication/dr/primary/revoke-secondary id=typo',
    'sys/replication/dr/primary/revoke-secondary',
    { id: 'typo' },
  ],
];

for (const [line, path, body] of CASES)
  it(line, async () => {
    const { code, stdout, stderr } = await cluster.cli(standby, line.split(' '));
    assert.deepEqual([code, stdout], [2, '']);
    assert.match(stderr, /Code: 400[^]*"typo"/);
    await cluster.must('POST', path, body);
  });

it('kv undelete', async () => {
  await cluster.must('POST', 'sys/mounts/kv', { type: 'kv-v2' });
  const { code, stderr } = await cluster.cli(standby, ['kv', 'undelete', '-versions=1', 'kv/typo']);
  assert.equal(code, 2);
  assert.match(stderr, /version 1 does not exist/);
  await cluster.must('POST', 'kv/undelete/typo', { versions: [1] });
});

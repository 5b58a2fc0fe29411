/** Node cuts small buffers from shared slabs, where a plaintext would live as long as any of its neighbours. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { serverCommand } from '../harness/program.mjs';

const MARKER = 'a plaintext to look for';

/** Loaded into the server: for each buffer with the marker that is encrypted, notes how large its allocation is. */
const recorder = (file) => `
  const { Cipheriv } = require('node:crypto');
  const { update } = Cipheriv.prototype;
  Cipheriv.prototype.update = function (data, ...rest) {
    if (ArrayBuffer.isView(data) && Buffer.from(data.buffer, data.byteOffset, data.byteLength).includes('${MARKER}'))
      require('node:fs').appendFileSync(${JSON.stringify(file)}, data.buffer.byteLength + '\\n');
    return update.call(this, data, ...rest);
  };`;

it('plaintexts of the barrier and of transit lie in no shared slab', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-buffers-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [hook, sizes] = [join(folder, 'recorder.cjs'), join(folder, 'sizes')];
  writeFileSync(hook, recorder(sizes));
  const command = ['env', `COFFER_NODE_OPTIONS=--require ${hook}`, ...serverCommand()];
  const cluster = await Cluster.start({ nodes: 1, command });
  t.after(() => cluster.stop());

  for (const type of ['kv', 'transit']) await cluster.must('POST', `sys/mounts/own-${type}`, { type });
  await cluster.must('POST', 'own-kv/a', { value: MARKER });
  await cluster.must('POST', 'own-transit/encrypt/a', { plaintext: btoa(MARKER) });

  const allocations = readFileSync(sizes, 'utf8').trim().split('\n').map(Number);
  assert.ok(allocations.length >= 2, `${allocations.length} plaintexts were seen`);
  assert.deepEqual(
    allocations.filter((bytes) => bytes >= 1024),
    [],
  );
});

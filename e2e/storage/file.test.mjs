/** What the bootstrap scripts of Vault's image expect of `storage "file"`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { cleanEnvironment, must } from '../harness/cluster.mjs';
import { coffer, eventually, freePort } from '../harness/program.mjs';

it('reports the storage type file', async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'coffer-file-'));
  const [address, clusterAddress] = [await freePort(), await freePort()].map((port) => `127.0.0.1:${port}`);
  const listener = { tcp: { address, cluster_address: clusterAddress, tls_disable: true } };
  writeFileSync(join(cwd, 'server.json'), JSON.stringify({ listener, storage: { file: { path: 'data' } } }));
  const server = spawn(coffer, ['server', '-config=server.json'], {
    cwd,
    env: cleanEnvironment(),
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const closed = once(server, 'close');
  t.after(async () => {
    server.kill();
    await closed;
    rmSync(cwd, { recursive: true });
  });
  const status = await eventually('the server listens', () =>
    must({ url: `http://${address}` }, 'GET', 'sys/seal-status'),
  );
  assert.equal(status.storage_type, 'file');
});

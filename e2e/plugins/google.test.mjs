/** Vault's Google Cloud secrets engine as a plugin. `npm run test:plugins` runs it where there is no network. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { rmSync } from 'node:fs';
import { it } from 'node:test';
import { Cluster, must } from '../harness/cluster.mjs';
import { skipWithout } from '../vault/programs.mjs';
import { pluginDirectory, register, skipWithoutGo } from './programs.mjs';

it('mounts, and keeps its configuration over a restart', { skip: skipWithoutGo || skipWithout() }, async (t) => {
  const directory = pluginDirectory('gcp');
  const cluster = await Cluster.start({ nodes: 1, settings: `plugin_directory = "${directory}"\n` });
  t.after(async () => {
    await cluster.stop();
    rmSync(directory, { recursive: true });
  });
  const [node] = cluster.nodes;
  const server = { url: node.url, token: cluster.token };
  await register(server, directory, 'secret', 'gcp', 'gcp');
  await must(server, 'POST', 'sys/mounts/gcp', { type: 'gcp' });
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const account = {
    type: 'service_account',
    client_email: 'coffer@example.test',
    private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
  };
  await must(server, 'POST', 'gcp/config', { credentials: JSON.stringify(account), ttl: '1h', max_ttl: '2h' });
  await cluster.kill(node);
  await cluster.restart(node);
  await cluster.ready();
  const { data } = await must(server, 'GET', 'gcp/config');
  assert.deepEqual([data.ttl, data.max_ttl], [3600, 7200]);
});

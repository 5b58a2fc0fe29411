/** Keys that are derived from the barrier, such as that of batch tokens, do not outlast sealing in memory. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually, serverCommand } from '../harness/program.mjs';
import { foundInMemory } from './process-memory.mjs';

/** Loaded into the server: writes each derived key to a file named by its purpose, without copying it in memory. */
const recorder = (folder) => `
  const crypto = require('node:crypto');
  const { hkdfSync } = crypto;
  crypto.hkdfSync = (...args) => {
    const key = hkdfSync(...args);
    const name = encodeURIComponent(args[3]) + '.' + new DataView(key).getUint32(0);
    require('node:fs').writeFileSync(${JSON.stringify(folder)} + '/' + name, new Uint8Array(key));
    return key;
  };
  require('node:module').syncBuiltinESMExports();`;

it('a sealed node holds no derived key', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-keys-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const hook = join(folder, 'recorder.cjs');
  writeFileSync(hook, recorder(folder));
  const command = ['env', `COFFER_NODE_OPTIONS=--require ${hook}`, ...serverCommand()];
  const cluster = await Cluster.start({ nodes: 1, command, settings: 'ui = true' });
  t.after(() => cluster.stop());
  const [node] = cluster.nodes;

  for (const type of ['approle', 'oidc', 'passkey', 'radius']) await cluster.must('POST', `sys/auth/${type}`, { type });
  for (const type of ['pki', 'ssh']) await cluster.must('POST', `sys/mounts/${type}`, { type });
  await cluster.must('POST', 'auth/approle/role/a', {
    token_type: 'batch',
    token_ttl: '1h',
    bound_cidr_list: '127.0.0.1/32',
    bind_secret_id: false,
  });
  const { data } = await cluster.must('GET', 'auth/approle/role/a/role-id');
  await cluster.must('POST', 'auth/approle/login', data);
  await cluster.must('POST', 'sys/rotate/derivation-key');
  const { auth } = await cluster.must('POST', 'auth/approle/login', data);
  assert.equal((await call(node.url, 'GET', 'auth/token/lookup-self', { token: auth.client_token })).status, 200);
  await cluster.must('POST', 'auth/passkey/config', { origins: 'https://example.com' });
  await cluster.must('POST', 'auth/passkey/login/options');
  await cluster.must('POST', 'ssh/roles/a', { key_type: 'otp', default_user: 'a', cidr_list: '127.0.0.0/8' });
  await cluster.must('POST', 'ssh/creds/a', { ip: '127.0.0.1' });
  await fetch(`${node.url}/ui/v1/sys/health`, { headers: { 'X-Coffer-Session': 'idle' } }).then((page) => page.text());

  const names = readdirSync(folder).filter((name) => name.startsWith('coffer'));
  const keys = Object.fromEntries(names.map((name) => [decodeURIComponent(name), readFileSync(join(folder, name))]));
  assert.ok(foundInMemory(node.process.pid, keys).some((name) => name.startsWith('coffer/token/batch/')));
  await cluster.must('PUT', 'sys/seal');
  let found;
  const areGone = async () => (found = foundInMemory(node.process.pid, keys)).length === 0;
  await eventually('the keys are wiped', areGone, 20_000, 1000).catch(() => assert.deepEqual(found, []));
});

/** Each kind of source that `operator import` reads, written by a real Vault, and damaged ones. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { startClouds } from './cut-over/clouds.mjs';
import { VaultNode, run } from './cut-over/vault-node.mjs';
import { skipWithout, vault } from './programs.mjs';

/** Enough for several levels of pages in `vault.db`; one spans many pages; some names look like the file backend's. */
const SECRETS = {
  ...Object.fromEntries(Array.from({ length: 60 }, (_, at) => [`app/${at}`, String(at).repeat(500)])),
  large: 'x'.repeat(100_000),
  '_a/_b': 'underscores',
  'grün.temp': 'umlaut',
};

describe('sources of operator import', { skip: skipWithout(vault) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-import-sources-'));
  const nodes = [];
  let clouds, raft, untouched, pristine;

  const at = (name, content) => {
    if (content !== undefined) writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const startCoffer = async () => ({ ...(await startDevServer()), token: 'root' });
  const inventory = (server) =>
    Promise.all(['mounts', 'auth'].map(async (table) => (await must(server, 'GET', `sys/${table}`)).data));

  async function filledVault(name, options, secrets = { a: name }) {
    const node = await VaultNode.start(at(name), options);
    nodes.push(node);
    await must(node, 'POST', 'sys/mounts/kv', { type: 'kv' });
    // Its storage key ends in a slash.
    await must(node, 'POST', 'identity/oidc/config', { issuer: 'https://old.example' });
    await Promise.all(
      Object.entries(secrets).map(([key, value]) => must(node, 'PUT', encodeURI(`kv/${key}`), { value })),
    );
    return Object.assign(node, { secrets });
  }

  /** The secrets are read with Vault's root token, so that came along too. */
  async function assertImports(node, args, env) {
    const server = await startCoffer();
    try {
      const { status, output } = await run(coffer, server, ['operator', 'import', '-yes', '-hold', ...args], env);
      assert.equal(status, 0, output);
      assert.equal((await must(server, 'GET', 'identity/oidc/config')).data.issuer, 'https://old.example');
      for (const [key, value] of Object.entries(node.secrets))
        assert.equal((await must({ ...server, token: node.token }, 'GET', encodeURI(`kv/${key}`))).data.value, value);
    } finally {
      await server.stop();
    }
  }

  async function assertRejects(args, message, env) {
    const { status, output } = await run(coffer, untouched, ['operator', 'import', '-yes', ...args], env);
    assert.match(output, message);
    assert.equal(status, 2, output);
    assert.deepEqual(await inventory(untouched), pristine);
  }

  before(async () => {
    [clouds, raft, untouched] = await Promise.all([
      startClouds(folder),
      filledVault('raft', {}, SECRETS),
      startCoffer(),
    ]);
    pristine = await inventory(untouched);
  });
  after(async () => {
    await Promise.all([...nodes.map((node) => node.stop()), untouched?.stop(), clouds?.stop()]);
    rmSync(folder, { recursive: true, force: true });
  });

  it('a snapshot with a transit seal, which never gets the token for Coffer', async () => {
    await must(raft, 'POST', 'sys/mounts/transit', { type: 'transit' });
    await must(raft, 'POST', 'transit/keys/unseal', {});
    const seal = `seal "transit" {\n address = "${raft.url}"\n mount_path = "transit/"\n key_name = "unseal"\n}`;
    const node = await filledVault('transit', { seal, env: { VAULT_TOKEN: raft.token } });
    const args = [`-seal-config=${node.config}`, await node.snapshot()];
    await node.stop();
    await assertImports(node, args, { VAULT_SOURCE_SEAL_TOKEN: raft.token });
    await assertRejects([node.snapshotFile], /auto-unseal \("transit"\).*-seal-config/);
    await assertRejects(args, /token: expected .*VAULT_SOURCE_SEAL_TOKEN/s);
    await assertRejects(args, /failed to decrypt the source's root key.*403/s, { VAULT_SOURCE_SEAL_TOKEN: 'wrong' });
  });

  for (const type of ['awskms', 'azurekeyvault', 'gcpckms'])
    it(`a data directory with the ${type} seal`, async () => {
      const node = await filledVault(type, { storage: 'file', ...clouds[type] });
      await node.stop();
      await assertImports(node, [`-seal-config=${node.config}`, node.data], clouds[type].cofferEnv);
    });

  it('the directory of file storage, unless a newer release wrote it', async () => {
    const node = await filledVault('file', { storage: 'file' }, SECRETS);
    await node.stop();
    const args = [`-keys-file=${node.keysFile}`, node.data];
    await assertImports(node, args);
    at('file/data/core/versions/_3.0.0', readFileSync(at('file/data/core/versions/_2.0.1')));
    await assertRejects(args, /newer storage version: release 3\.0\.0/);
  });

  it('the directory of a Raft node, once it is stopped', async () => {
    const args = [`-keys-file=${raft.keysFile}`, raft.data];
    await raft.snapshot();
    await assertRejects(args, /vault\.db is in use: stop the server/);
    await raft.stop();
    await assertImports(raft, args);
  });

  it('rejects damaged sources and wrong keys, and changes nothing', async () => {
    const keys = `-keys-file=${raft.keysFile}`;
    const snapshot = readFileSync(raft.snapshotFile);
    const database = readFileSync(join(raft.data, 'vault.db'));
    const newer = gzipSync(
      Buffer.from(gunzipSync(snapshot).toString('latin1').replace('"Version":1', '"Version":2'), 'latin1'),
    );
    const wrong = `-keys-file=${at('wrong', [1, 2].map((x) => `${randomBytes(32).toString('hex')}0${x}`).join('\n'))}`;
    await Promise.all([
      assertRejects([keys, at('short.snap', snapshot.subarray(0, -100))], /is not a complete snapshot/),
      assertRejects([keys, at('newer.snap', newer)], /newer storage version/),
      assertRejects([keys, at('short.db', database.subarray(0, 20_000))], /short\.db is truncated/),
      assertRejects([keys, at('blank.db', database.fill(0, 8192))], /blank\.db is corrupt/),
      assertRejects([keys, folder], /is not a data directory of Vault/),
      assertRejects([wrong, raft.data], /the unseal keys do not decrypt/),
      assertRejects([wrong, raft.snapshotFile], /the unseal keys do not decrypt/),
    ]);
  });
});

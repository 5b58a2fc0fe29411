/** Nodes that start together and share only a slow openCryptoki token, which locks after three wrong PINs. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import { OpenCryptoki } from '../../libs/testing/dist/clouds/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

const WAIT_MS = 120_000;

describe('seals on different machines', () => {
  const hsm = new OpenCryptoki();
  const folder = mkdtempSync(join(tmpdir(), 'coffer-stale-pin-'));
  let cluster;

  const settings = (pin) => (node) => {
    // Nodes of one machine lock the library's file.
    const library = join(folder, `${node.id}.so`);
    copyFileSync(join(folder, 'slow.so'), library);
    return `seal "pkcs11" { lib = "${library}" token_label = "${hsm.label}" pin = "${pin}" key_label = "unseal" }`;
  };
  const start = (nodes, pin) => {
    cluster.settings = settings(pin);
    for (const node of nodes) cluster.configure(node);
    return Promise.all(nodes.map((node) => cluster.launch(node)));
  };
  const allReport = async (nodes, path, pattern) => {
    const report = async (node) => JSON.stringify((await cluster.request(node, 'GET', path)).body);
    for (const node of nodes)
      await eventually(`${node.id} reports ${pattern}`, async () => pattern.test(await report(node)), WAIT_MS);
  };
  const unsealed = (nodes) => allReport(nodes, 'sys/seal-status', /"sealed":false/);
  const hasLock = () =>
    execFileSync('pkcs11-tool', ['--module', hsm.library, '-O'], { stdio: 'pipe' }).includes('coffer-login-lock');

  before(async () => {
    const source = join(import.meta.dirname, 'testdata/slow-login.cc');
    execFileSync('g++', ['-shared', '-fPIC', '-DLOGIN_MS=2000', '-o', join(folder, 'slow.so'), source]);
    hsm.tool('--keypairgen', '--key-type=rsa:2048', '--label=unseal');
    cluster = await Cluster.start({ nodes: 5, settings: settings(hsm.pin), initialise: false });
    const request = { body: { recovery_shares: 1, recovery_threshold: 1 }, timeoutMs: WAIT_MS };
    cluster.token = (await cluster.request(cluster.nodes[0], 'PUT', 'sys/init', request)).body.root_token;
    await unsealed(cluster.nodes);
    await cluster.ready();
  });
  beforeEach(async () => {
    await Promise.all(cluster.nodes.map((node) => cluster.kill(node)));
    hsm.resetPin();
    assert.deepEqual(hsm.pinFlags(), []);
  });
  after(async () => {
    await cluster?.stop();
    rmSync(folder, { recursive: true });
  });

  for (const count of [3, 5])
    it(`leave the last attempt when ${count} start with a stale PIN`, async () => {
      const nodes = cluster.nodes.slice(0, count);
      await start(nodes, 'stale-pin');
      await allReport(nodes, 'sys/seal-backend-status', /_PIN_/);
      assert.deepEqual([hsm.pinFlags(), hasLock()], [['final user PIN try'], false]);
    });

  it('all unseal with the right PIN', async () => {
    await start(cluster.nodes, hsm.pin);
    await unsealed(cluster.nodes);
    assert.equal(hasLock(), false);
  });

  it('unseal after a node has crashed during its login, and remove its lock', async () => {
    const [first, ...others] = cluster.nodes;
    cluster.settings = settings(hsm.pin);
    cluster.configure(first);
    cluster.spawn(first);
    await eventually('the first node holds the lock', hasLock);
    await cluster.kill(first);
    assert.equal(hasLock(), true);
    await start(others, hsm.pin);
    await unsealed(others);
    assert.equal(hasLock(), false);
  });
});

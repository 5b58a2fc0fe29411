/** Three nodes with keys in two clouds, which stand-ins are: one that is away, both at once, and one that is left. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { AzureCloud, GoogleCloud } from '../../libs/testing/dist/clouds/index.js';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

const KEY = 'projects/p/locations/global/keyRings/r/cryptoKeys/unseal';

describe('a cluster with keys in two clouds', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-clouds-'));
  let google;
  let azure;
  let cluster;

  const byGoogle = () => `
entropy "seal" {
  mode = "augmentation"
}
seal "gcpckms" {
  priority    = 1
  project     = "p"
  region      = "global"
  key_ring    = "r"
  crypto_key  = "unseal"
  credentials = "${join(folder, 'google.json')}"
  endpoint    = "${google.url}"
}
`;
  const byAzure = () => `
enable_multiseal = true
seal "azurekeyvault" {
  priority      = 2
  tenant_id     = "tenant"
  client_id     = "application"
  client_secret = "file://${join(folder, 'azure.secret')}"
  vault_name    = "name"
  key_name      = "unseal"
  endpoint      = "${azure.url}"
}
`;
  const backends = async (node) => (await call(node.url, 'GET', 'sys/seal-backend-status')).body;
  const reconfigure = (settings) => {
    cluster.settings = settings;
    for (const node of cluster.nodes) {
      cluster.configure(node);
      node.process.signal('SIGHUP');
    }
  };
  const fullyWrapped = async () => {
    const active = await cluster.active();
    await eventually('each service guards all keys', async () => (await backends(active)).fully_wrapped);
  };
  const restartAll = async () => {
    for (const node of cluster.nodes) await cluster.kill(node);
    for (const node of cluster.nodes) await cluster.launch(node);
  };
  const readOnAll = async (path) => {
    const answers = await Promise.all(cluster.nodes.map((node) => cluster.request(node, 'GET', path)));
    return answers.map(({ status, body }) => body?.data?.value ?? `${status}: ${JSON.stringify(body)}`);
  };
  const write = async (path, value) => {
    const { status, body } = await cluster.request(cluster.nodes[0], 'PUT', path, { body: { value } });
    assert.equal(status, 204, JSON.stringify(body));
  };

  before(async () => {
    google = await new GoogleCloud().open();
    google.rotate(KEY);
    azure = await new AzureCloud().open();
    azure.rotate('unseal');
    writeFileSync(join(folder, 'google.json'), google.credentials);
    writeFileSync(join(folder, 'azure.secret'), azure.clientSecret);
    process.env.AZURE_AUTHORITY_HOST = azure.url;
    cluster = await Cluster.start({ settings: byGoogle(), initialise: false });
    const { status, body } = await call(cluster.nodes[0].url, 'PUT', 'sys/init', {
      body: { recovery_shares: 1, recovery_threshold: 1 },
    });
    assert.equal(status, 200, JSON.stringify(body));
    cluster.keys = body.recovery_keys_base64;
    cluster.token = body.root_token;
    await cluster.ready();
  });
  after(async () => {
    delete process.env.AZURE_AUTHORITY_HOST;
    await cluster?.stop();
    await google?.close();
    await azure?.close();
    rmSync(folder, { recursive: true });
  });

  it('has random bytes of the cloud in its keys, and values that the cloud wraps', async () => {
    assert.ok(google.asked.includes('POST /v1/projects/p/locations/global:generateRandomBytes'));
    const body = { type: 'kv', seal_wrap: true };
    const mounted = await cluster.request(await cluster.active(), 'POST', 'sys/mounts/wrapped', { body });
    assert.equal(mounted.status, 204, JSON.stringify(mounted.body));
    await write('wrapped/a', 'x');
    assert.deepEqual(await readOnAll('wrapped/a'), ['x', 'x', 'x']);
  });

  it('goes on while the cloud refuses, and says so; a node that starts waits for it', async () => {
    google.mood = 'refusing';
    await write('wrapped/b', 'y');
    assert.deepEqual(await readOnAll('wrapped/b'), ['y', 'y', 'y']);
    const [standby] = await cluster.standbys();
    await cluster.kill(standby);
    await cluster.launch(standby);
    await eventually('the node says what it waits for', async () => {
      const { healthy, backends: all } = await backends(standby);
      return healthy === false && all[0].error === 'PERMISSION_DENIED';
    });
    google.mood = 'well';
    await cluster.ready();
    assert.deepEqual(await readOnAll('wrapped/b'), ['y', 'y', 'y']);
  });

  it('opens by either cloud, and leaves one', async () => {
    reconfigure(byGoogle() + byAzure());
    await fullyWrapped();
    await google.close();
    await restartAll();
    await cluster.ready();
    assert.deepEqual(await readOnAll('wrapped/a'), ['x', 'x', 'x']);
    reconfigure(byAzure());
    await fullyWrapped();
    await restartAll();
    await cluster.ready();
    await write('wrapped/a', 'z');
    assert.deepEqual(await readOnAll('wrapped/a'), ['z', 'z', 'z']);
    assert.doesNotMatch(cluster.logs(1_000_000), /canary|PRIVATE KEY/);
  });
});

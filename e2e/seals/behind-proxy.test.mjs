/** A node auto-unseals with each remote seal where only a real forward proxy can resolve the service's name. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { after, before, describe, it } from 'node:test';
import { createServer } from 'node:tls';
import { certify } from '../../libs/testing/dist/certificates/index.js';
import { AwsEndpoints, AzureCloud, GoogleCloud } from '../../libs/testing/dist/clouds/index.js';
import { runProxy } from '../../libs/testing/dist/databases/index.js';
import { Cluster, call, startDevServer } from '../harness/cluster.mjs';
import { serverCommand } from '../harness/program.mjs';

const HOSTS = ['kms', 'sts', 'google-kms', 'google-sts', 'vault', 'login', 'transit'].map((name) => `${name}.test`);

describe('a node behind a forward proxy', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-proxy-'));
  const file = (name, text) => (writeFileSync(join(folder, name), text), join(folder, name));
  let proxy;
  let certificate;
  let rootFile;
  let issuingFile;

  before(async () => {
    proxy = await runProxy({ hosts: HOSTS, credentials: { username: 'node', password: 'canary' } });
    const root = await certify('CN=root', { authority: true });
    const issuing = await certify('CN=issuing', { authority: true, issuer: root });
    const own = await certify('CN=cloud', { issuer: issuing, names: HOSTS.map((value) => ({ type: 'dns', value })) });
    certificate = { cert: `${own.certPem}\n${issuing.certPem}`, key: own.keyPem };
    rootFile = file('root.pem', root.certPem);
    issuingFile = file('issuing.pem', issuing.certPem);
  });
  after(async () => {
    await proxy?.program.remove();
    rmSync(folder, { recursive: true });
  });

  /** Puts TLS before a local server. @returns {Promise<(name: string) => string>} its URL under one of the names */
  async function publish(test, url) {
    const server = createServer(certificate, (socket) => {
      // A node that is killed resets its connections.
      pipeline(socket, connect(Number(new URL(url).port), '127.0.0.1'), socket).catch(() => socket.destroy());
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    test.after(() => server.close());
    return (name) => `https://${name}.test:${server.address().port}`;
  }

  /** Initializes a node, kills it, and waits until it has unsealed itself through the tunnels to these URLs. */
  async function assertAutoUnseals(type, options, env, urls) {
    const variables = { HTTPS_PROXY: proxy.url, HTTP_PROXY: proxy.url, NO_PROXY: '', no_proxy: '', ...env };
    const command = ['env', ...Object.entries(variables).map((pair) => pair.join('=')), ...serverCommand()];
    const lines = Object.entries(options).map(([name, value]) => `${name} = "${value}"`);
    const settings = `\nseal "${type}" {\n${lines.join('\n')}\n}\n`;
    const cluster = await Cluster.start({ nodes: 1, command, settings, initialise: false });
    try {
      const [node] = cluster.nodes;
      const init = await call(node.url, 'PUT', 'sys/init', { body: { recovery_shares: 1, recovery_threshold: 1 } });
      assert.equal(init.status, 200, JSON.stringify(init.body) + cluster.logs(2000));
      cluster.token = init.body.root_token;
      await cluster.ready();
      await cluster.kill(node);
      const earlier = proxy.requests().length;
      await cluster.launch(node);
      await cluster.ready();
      const expected = urls.map((url) => `CONNECT ${new URL(url).host}`);
      assert.deepEqual(new Set(proxy.requests().slice(earlier)), new Set(expected));
      assert.doesNotMatch(cluster.logs(1_000_000), /canary/);
    } finally {
      await cluster.stop();
    }
  }

  it('auto-unseals by AWS KMS, with the region of its instance and a role from STS', async (test) => {
    const aws = await new AwsEndpoints().open();
    test.after(() => aws.close());
    const at = await publish(test, aws.url);
    const options = { kms_key_id: 'alias/unseal', endpoint: at('kms'), role_arn: 'arn:aws:iam::1:role/unseal' };
    const env = { ...aws.environment, AWS_ENDPOINT_URL_STS: at('sts'), AWS_CA_BUNDLE: issuingFile };
    await assertAutoUnseals('awskms', options, env, [at('kms'), at('sts')]);
    const signers = new Set(aws.calls.map(({ action, accessKey, region }) => `${action} ${accessKey} ${region}`));
    assert.ok(signers.has('AssumeRole INSTANCE ap-south-1') && signers.has('Decrypt ASSUMED ap-south-1'));
  });

  it("auto-unseals by AWS KMS, with a pod's web identity from the environment", async (test) => {
    const aws = await new AwsEndpoints().open();
    test.after(() => aws.close());
    const at = await publish(test, aws.url);
    const identity = { AWS_ROLE_ARN: 'arn:aws:iam::1:role/pod', AWS_WEB_IDENTITY_TOKEN_FILE: file('jwt', 'canary') };
    const env = { ...aws.environment, ...identity, AWS_ENDPOINT_URL_STS: at('sts'), AWS_CA_BUNDLE: issuingFile };
    await assertAutoUnseals('awskms', { kms_key_id: 'alias/unseal', endpoint: at('kms') }, env, [at('kms'), at('sts')]);
  });

  it('auto-unseals by Google Cloud KMS, with workload identity federation', async (test) => {
    const google = await new GoogleCloud().open();
    test.after(() => google.close());
    google.rotate('projects/p/locations/global/keyRings/r/cryptoKeys/unseal');
    const at = await publish(test, google.url);
    const federation = google.federation(file('subject', google.subjectToken));
    const credentials = file(
      'google.json',
      JSON.stringify({ ...federation, token_url: `${at('google-sts')}/v1/token` }),
    );
    const key = { project: 'p', region: 'global', key_ring: 'r', crypto_key: 'unseal' };
    const options = { ...key, credentials, endpoint: at('google-kms') };
    await assertAutoUnseals('gcpckms', options, { NODE_EXTRA_CA_CERTS: rootFile }, [
      at('google-kms'),
      at('google-sts'),
    ]);
  });

  it('auto-unseals by Azure Key Vault', async (test) => {
    const azure = await new AzureCloud().open();
    test.after(() => azure.close());
    azure.rotate('unseal');
    const at = await publish(test, azure.url);
    const application = { tenant_id: 'tenant', client_id: 'application' };
    const options = { ...application, vault_name: 'name', key_name: 'unseal', endpoint: at('vault') };
    const env = {
      NODE_EXTRA_CA_CERTS: rootFile,
      AZURE_AUTHORITY_HOST: at('login'),
      AZURE_CLIENT_SECRET: azure.clientSecret,
    };
    await assertAutoUnseals('azurekeyvault', options, env, [at('vault'), at('login')]);
  });

  it('auto-unseals by transit, whose issuing CA it trusts', async (test) => {
    const transit = await startDevServer();
    test.after(() => transit.stop());
    const { url, token } = transit;
    await call(url, 'POST', 'sys/mounts/transit', { token, body: { type: 'transit' } });
    await call(url, 'POST', 'transit/keys/unseal', { token, body: {} });
    const address = (await publish(test, url))('transit');
    const options = { address, token, key_name: 'unseal', mount_path: 'transit', tls_ca_cert: issuingFile };
    await assertAutoUnseals('transit', options, {}, [address]);
  });
});

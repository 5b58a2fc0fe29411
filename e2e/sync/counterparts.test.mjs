/** Checks the plugins and the mocks against what others wrote: moto, GitHub's API description and the makers' SDKs. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runMoto, syncClientPackages } from '../../libs/testing/dist/databases/index.js';
import { connect, describeContract } from './contract.mjs';
import { startStore } from './mocks/index.mjs';

const require = syncClientPackages();

describeContract('moto', 'aws-sm', async () => {
  const { url, program } = await runMoto();
  const key = { access_key_id: 'moto', secret_access_key: 'moto', region: 'us-east-1' };
  const fields = { ...key, replica_regions: { 'eu-west-1': '' }, allowed_ipv4_addresses: ['127.0.0.1/32'] };
  return { fields, env: { AWS_ENDPOINT_URL: url }, close: () => program.remove() };
});

describe("GitHub's API description", () => {
  const { paths, components } = require('@octokit/openapi/generated/api.github.com.json');
  const ajv = new (require('ajv'))({ strict: false, validateFormats: false });
  const templates = Object.keys(paths).sort((a, b) => a.split('{').length - b.split('{').length);
  const exchanges = [];

  function assertValid(part, body, label) {
    const schema = part?.content?.['application/json'].schema;
    if (!schema) assert.equal(body, undefined, label);
    else assert.ok(ajv.validate({ ...schema, components }, body), `${label}: ${ajv.errorsText()}`);
  }

  const organization = {
    ...{ secrets_location: 'organization', organization_name: 'acme', repository_owner: '', repository_name: '' },
    ...{ organization_visibility: 'selected', selected_repository_names: ['site'] },
  };
  for (const [title, fields] of Object.entries({
    repository: {},
    environment: { environment_name: 'prod/eu' },
    organization,
  }))
    describeContract(title, 'gh', async () => {
      const mock = await startStore('gh');
      exchanges.push(mock.requests);
      return { fields: { ...mock.fields, ...fields }, close: () => mock.close() };
    });

  it("has these requests and responses, and those for an app's token", async (t) => {
    const mock = await startStore('gh');
    t.after(() => mock.close());
    await connect('gh', mock.appFields, { app: { id: mock.app.app_id, privateKey: mock.app.private_key } }).describe(
      'A',
    );
    const seen = new Set();
    for (const { method, url, text, status, response, action } of [...exchanges.flat(), ...mock.requests]) {
      const template = templates.find((each) =>
        new RegExp(`/api/v3${each.replaceAll(/\{.*?\}/g, '[^/]+')}$`).test(url),
      );
      const label = `${method} ${url} ${status}`;
      const operation = paths[template]?.[method.toLowerCase()];
      assert.ok(operation, label);
      seen.add(operation.operationId);
      if (text || operation.requestBody?.required) assertValid(operation.requestBody, JSON.parse(text), label);
      const described = status === 404 ? components.responses.not_found : operation.responses[status];
      assert.ok(described, label);
      // Of a repository, the mock returns only the ID.
      if (action !== 'repository') assertValid(described, response, label);
    }
    assert.equal(seen.size, 14, [...seen].join());
  });
});

/** A mock that holds three secrets from the plugin. */
async function filled(t, type) {
  const mock = await startStore(type, { pageSize: 2 });
  t.after(() => mock.close());
  Object.assign(process.env, mock.env);
  const store = connect(type, mock.fields);
  for (const name of 'abc') await store.put(name, `é${name}`);
  return { mock, store };
}

it("Azure's SDK shares the mock with the plugin", async (t) => {
  const { mock, store } = await filled(t, 'azure-kv');
  const credential = { getToken: async () => ({ token: mock.newToken(), expiresOnTimestamp: Date.now() + 3_600_000 }) };
  // The SDK sends tokens to https addresses only, and the mock has no TLS.
  const http = require('@azure/core-rest-pipeline').createDefaultHttpClient();
  async function sendRequest(request) {
    const url = request.url.replace('https:', 'http:');
    const response = await http.sendRequest({ ...request, url, allowInsecureConnection: true });
    return { ...response, request, bodyAsText: response.bodyAsText.replaceAll('http:', 'https:') };
  }
  const options = { httpClient: { sendRequest }, disableChallengeResourceVerification: true, serviceVersion: '7.4' };
  const { SecretClient } = require('@azure/keyvault-secrets');
  const sdk = new SecretClient(mock.url.replace('http:', 'https:'), credential, options);

  const { value, properties } = await sdk.getSecret('a');
  assert.deepEqual([value, properties.tags['coffer-sync']], ['éa', 'ours']);
  assert.deepEqual(await Array.fromAsync(sdk.listPropertiesOfSecrets(), ({ name }) => name), [...'abc']);
  const { version } = (await sdk.setSecret('a', 'new', { tags: { 'coffer-sync': 'sdk' } })).properties;
  assert.equal((await Array.fromAsync(sdk.listPropertiesOfSecretVersions('a'))).at(-1).version, version);
  await (await sdk.beginDeleteSecret('a', { intervalInMs: 50 })).pollUntilDone();
  assert.deepEqual(await store.describe('a'), { version, owner: 'sdk', isDeleted: true });
  await assert.rejects(sdk.getSecret('a'), { code: 'SecretNotFound' });
  await assert.rejects(sdk.setSecret('a', 'x'), { statusCode: 409 });
  await (await sdk.beginRecoverDeletedSecret('a', { intervalInMs: 50 })).pollUntilDone();
  assert.equal(await store.get('a'), 'new');
});

it("Google's SDK shares the mock with the plugin", async (t) => {
  const { mock, store } = await filled(t, 'gcp-sm');
  const authClient = new (require('google-auth-library').OAuth2Client)();
  authClient.setCredentials({ access_token: mock.newToken() });
  const address = { protocol: 'http', apiEndpoint: '127.0.0.1', port: Number(new URL(mock.url).port) };
  const { SecretManagerServiceClient } = require('@google-cloud/secret-manager');
  const sdk = new SecretManagerServiceClient({ ...address, fallback: true, authClient, projectId: 'mock-project' });
  const parent = 'projects/mock-project';

  const [{ payload }] = await sdk.accessSecretVersion({ name: `${parent}/secrets/a/versions/latest` });
  assert.equal(Buffer.from(payload.data).toString(), 'éa');
  assert.deepEqual(
    (await sdk.listSecrets({ parent }))[0].map(({ labels }) => labels['coffer-sync']),
    Array(3).fill('ours'),
  );
  const kmsKeyName = 'projects/p/locations/us-east1/keyRings/r/cryptoKeys/k';
  const replication = {
    userManaged: { replicas: [{ location: 'us-east1', customerManagedEncryption: { kmsKeyName } }] },
  };
  const [{ name, etag }] = await sdk.createSecret({ parent, secretId: 'd', secret: { replication } });
  await sdk.updateSecret({
    secret: { name, etag, labels: { 'coffer-sync': 'sdk' } },
    updateMask: { paths: ['labels'] },
  });
  assert.deepEqual(await store.describe('d'), { version: '', owner: 'sdk' });
  const [version] = await sdk.addSecretVersion({ parent: name, payload: { data: Buffer.from('new') } });
  assert.equal(await store.get('d'), 'new');
  await sdk.destroySecretVersion({ name: version.name });
  assert.equal((await sdk.getSecretVersion({ name: version.name }))[0].state, 'DESTROYED');
  assert.equal(await store.get('d'), undefined);
  await connect('gcp-sm', { ...mock.fields, replica_regions: { 'us-east1': kmsKeyName } }).put('d', 'ours');
  assert.deepEqual((await sdk.getSecret({ name }))[0].annotations, { 'coffer-sync-versions': 'ours 2' });
  await sdk.deleteSecret({ name });
  await assert.rejects(sdk.getSecret({ name }), /not found/);
});

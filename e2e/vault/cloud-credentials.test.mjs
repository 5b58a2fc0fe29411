/** Which Azure or Google identity each feature of the bundled program uses. */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';
import { startClouds } from './cloud-logins/clouds.mjs';
import { recordIdentities } from './cloud-logins/identities.mjs';
import { environment, skipWithout } from './programs.mjs';

const SETUPS = ['a machine identity', 'a workload identity', 'all variables', 'all variables and settings'];
const AZURE = ['machine:env', 'file:env', 'variable:env', 'setting:own'];
const GOOGLE = ['machine', 'default', 'override', 'setting'];
/** The host that each feature calls, and its identity in each of SETUPS. */
const IDENTITIES = {
  'seal.vault.azure.net': AZURE.with(3, 'variable:env'),
  'keys.vault.azure.net': AZURE,
  'sync.vault.azure.net': AZURE,
  'import.vault.azure.net': AZURE,
  'management.azure.com': AZURE,
  'environment.blob.core.windows.net': AZURE.with(3, 'variable:own'),
  'managed.blob.core.windows.net': ['machine:system', 'machine:system', 'machine:system', 'machine:own'],
  'login with variables': AZURE.with(3, 'variable:own'),
  login: ['machine:system', 'machine:system', 'machine:system', 'machine:own'],
  'seal.googleapis.com': GOOGLE.with(3, 'override'),
  'cloudkms.googleapis.com': GOOGLE,
  'secretmanager.googleapis.com': GOOGLE,
  'import.googleapis.com': GOOGLE,
  'iam.googleapis.com': GOOGLE,
  'storage.googleapis.com': GOOGLE.with(2, 'default'),
  'iamcredentials.googleapis.com': GOOGLE.with(0, 'gcloud'),
};

describe('cloud credentials', { skip: skipWithout() }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-credentials-'));
  const accounts = {};
  const logins = createServer(async (request, response) => {
    const { role, jwt } = await json(request);
    state.seen.set(role, jwt);
    response.writeHead(400).end('{"errors":["recorded"]}');
  });
  let clouds, state, laptop, certificate, endpoint, tenant_id;

  function file(name, text) {
    writeFileSync(join(folder, name), text, { mode: 0o700 });
    return join(folder, name);
  }
  const keyOf = (name) => clouds.google.credentials(accounts[name]);
  function run(program, args, env) {
    const { promise, resolve } = Promise.withResolvers();
    const child = execFile(program, args, { env: environment(env) }, (_error, stdout, stderr) =>
      resolve(stdout + stderr),
    );
    return Object.assign(promise, { child });
  }
  const login = (program, env, ...args) =>
    run(program, ['login', ...args], { ...env, VAULT_ADDR: `http://127.0.0.1:${logins.address().port}` });
  const hcl = (settings) =>
    Object.entries(settings)
      .map(([name, value]) => `${name} = ${JSON.stringify(value)}\n`)
      .join('');
  const AZURE_KEY = { vault_name: 'keys', key_name: 'k', key_type: 'RSA', key_bits: 2048 };
  const GOOGLE_KEY = { project: 'shop', region: 'global', key_ring: 'r', crypto_key: 'k' };

  async function start(t, program, env) {
    const cluster = await Cluster.start({ nodes: 1, command: [program, 'server'], env });
    t.after(() => cluster.stop());
    await cluster.must('POST', 'sys/mounts/kv', { type: 'kv-v2' });
    return cluster;
  }

  async function useKey(cluster, type, settings) {
    const post = (path, body) =>
      cluster.request(cluster.nodes[0], 'POST', `sys/managed-keys/${type}/${type}${path}`, { body });
    return JSON.stringify([(await post('', settings)).body, (await post('/test/sign', {})).body]);
  }

  async function useServer(cluster, azure, google) {
    const write = (path, body) => cluster.must('POST', path, body);
    const attempt = (path, body) => cluster.request(cluster.nodes[0], 'POST', path, { body });
    await useKey(cluster, 'azurekeyvault', { ...AZURE_KEY, ...azure });
    await useKey(cluster, 'gcpckms', { ...GOOGLE_KEY, algorithm: 'ec_sign_p256_sha256', ...google });
    const snapshots = (name, body) =>
      write(`sys/storage/raft/snapshot-auto/config/${name}`, { interval: '2s', path_prefix: name, ...body });
    const blob = { storage_type: 'azure-blob', azure_container_name: 'backups', azure_client_id: azure.client_id };
    for (const mode of ['managed', 'environment'])
      await snapshots(mode, { ...blob, azure_account_name: mode, azure_auth_mode: mode });
    await snapshots('google', {
      storage_type: 'google-gcs',
      google_gcs_bucket: 'backups',
      google_service_account_key: google.credentials,
    });
    await write('kv/data/a', { data: { a: 'b' } });
    for (const [type, settings] of [
      ['azure-kv', { key_vault_uri: 'https://sync.vault.azure.net', ...azure }],
      ['gcp-sm', { project_id: 'shop', ...google }],
    ]) {
      await write(`sys/sync/destinations/${type}/d`, settings);
      await attempt(`sys/sync/destinations/${type}/d/associations/set`, { mount: 'kv', secret_name: 'a' });
    }
    for (const type of ['azure', 'gcp']) await write(`sys/auth/${type}`, { type });
    await write('auth/azure/config', { resource: clouds.azure.config.resource, ...azure });
    await write('auth/azure/role/r', { bound_service_principal_ids: 'o', bound_subscription_ids: 's' });
    const place = { subscription_id: 's', resource_group_name: 'g', vm_name: 'v' };
    const xms_mirid = '/subscriptions/s/resourcegroups/g/providers/Microsoft.Compute/virtualMachines/v';
    await attempt('auth/azure/login', { role: 'r', jwt: clouds.azure.token({ oid: 'o', xms_mirid }), ...place });
    await write('auth/gcp/config', google);
    await write('auth/gcp/role/r', { type: 'iam', bound_service_accounts: accounts.default.email });
    await attempt('auth/gcp/login', {
      role: 'r',
      jwt: clouds.google.accountToken(accounts.default, { aud: 'vault/r' }),
    });
  }

  function useImport(program, env, cluster, { client_secret, ...azure } = {}, google = {}) {
    const secret = client_secret && { credentials_file: file('secret', client_secret) };
    const config = `source_azure { ${hcl({ name: 'a', key_vault_uri: 'https://import.vault.azure.net', ...azure, ...secret })} }
      source_gcp { ${hcl({ name: 'g', project_id: 'shop', ...google })} }
      destination_vault { name = "kv", mount = "kv" }
      mapping { name = "a", source = "a", destination = "kv" }
      mapping { name = "g", source = "g", destination = "kv" }`;
    return run(program, ['operator', 'import', '-config', file('import.hcl', config), 'plan'], {
      ...env,
      CLOUDSDK_API_ENDPOINT_OVERRIDES_SECRETMANAGER: 'https://import.googleapis.com',
      VAULT_ADDR: cluster.nodes[0].url,
      VAULT_TOKEN: cluster.token,
    });
  }

  async function useSeal(program, env, type, settings) {
    const config = `storage "inmem" {}\nlistener "tcp" { tls_disable = true }\nseal "${type}" { ${hcl(settings)} }`;
    const output = run(program, ['server', `-config=${file('seal.hcl', config)}`], env);
    // The default port is free, because the test has its own network namespace.
    const init = () =>
      call('http://127.0.0.1:8200', 'PUT', 'sys/init', { body: { recovery_shares: 1, recovery_threshold: 1 } });
    await eventually('the server responds', () => init().catch(() => false)).finally(() => output.child.kill());
    return output;
  }

  before(async () => {
    clouds = await startClouds();
    state = recordIdentities(clouds);
    ({ tenant_id } = clouds.azure.config);
    for (const name of GOOGLE.slice(1)) accounts[name] = await clouds.google.addAccount(name);
    await once(logins.listen(0, '127.0.0.1'), 'listening');
    file(
      'az',
      `#!/bin/sh\n[ -z "$LOGGED_OUT" ] || { echo "Please run 'az login'" >&2; exit 1; }\necho '{"accessToken":"az","expires_on":9999999999}'`,
    );
    const user = { type: 'authorized_user', client_id: 'c', client_secret: 'canary', refresh_token: 'canary' };
    file('application_default_credentials.json', JSON.stringify(user));
    const pem = execFileSync(
      'openssl',
      'req -x509 -newkey rsa:2048 -passout pass:canary -subj /CN=a -keyout -'.split(' '),
      { stdio: 'pipe' },
    );
    laptop = {
      ...clouds.env,
      HOME: folder,
      CLOUDSDK_CONFIG: folder,
      PATH: `${folder}:${process.env.PATH}`,
      COFFER_PROXY_ALLOWED_HOSTS: '*',
    };
    certificate = {
      AZURE_TENANT_ID: tenant_id,
      AZURE_CLIENT_ID: 'env',
      AZURE_CLIENT_CERTIFICATE_PATH: file('client.pem', pem),
      AZURE_CLIENT_CERTIFICATE_PASSWORD: 'canary',
    };
    endpoint = { IDENTITY_ENDPOINT: `${clouds.azure.url}/msi/token`, IDENTITY_HEADER: 'canary' };
  });
  after(async () => {
    logins.close();
    await clouds?.stop();
    rmSync(folder, { recursive: true });
  });

  for (const [index, setup] of SETUPS.entries())
    it(`with ${setup}, beside every newer source`, async (t) => {
      const env = {
        ...laptop,
        ...certificate,
        ...endpoint,
        ...(index > 0 && {
          AZURE_FEDERATED_TOKEN_FILE: file('token', 'file'),
          GOOGLE_APPLICATION_CREDENTIALS: file('key', keyOf('default')),
        }),
        ...(index > 1 && { AZURE_CLIENT_SECRET: 'variable', GOOGLE_CREDENTIALS: keyOf('override') }),
      };
      const azure = index > 2 ? { tenant_id, client_id: 'own', client_secret: 'setting' } : {};
      const google = index > 2 ? { credentials: keyOf('setting') } : {};
      const cluster = await start(t, coffer, env);
      state.seen.clear();
      await useServer(cluster, azure, google);
      await useImport(coffer, env, cluster, azure, google);
      await useSeal(coffer, env, 'azurekeyvault', { vault_name: 'seal', key_name: 'k', ...azure });
      await useSeal(coffer, env, 'gcpckms', { ...GOOGLE_KEY, endpoint: 'seal.googleapis.com', ...google });
      const method = ['-method=azure', `client_id=${azure.client_id ?? ''}`];
      await login(coffer, env, ...method, 'role=login');
      await login(coffer, env, ...method, 'role=login with variables', 'authenticate_from_environment=true');
      await login(coffer, env, '-method=gcp', 'role=r', 'service_account=a', `credentials=${google.credentials ?? ''}`);
      const expected = Object.entries(IDENTITIES).map(([host, identities]) => [host, identities[index]]);
      await eventually('every feature has called its cloud', () => state.seen.size >= expected.length);
      assert.deepEqual(Object.fromEntries(state.seen), Object.fromEntries(expected));
    });

  describe('without a machine identity', () => {
    before(() => void (state.metadataStatus = 400));

    it('the CLI uses the logins of az and gcloud, and the server does not', async (t) => {
      const cluster = await start(t, coffer, laptop);
      state.seen.clear();
      assert.match(await useKey(cluster, 'azurekeyvault', AZURE_KEY), /tried: .*managed identity\)/);
      const key = { ...GOOGLE_KEY, algorithm: 'ec_sign_p256_sha256' };
      assert.match(await useKey(cluster, 'gcpckms', key), /tried: .*service account\)/);
      await useImport(coffer, laptop, cluster);
      // Another cloud's metadata service responds so, and the login has to outlast its retries.
      state.metadataStatus = 404;
      await login(coffer, laptop, '-method=azure', 'role=login');
      state.metadataStatus = 400;
      assert.deepEqual(Object.fromEntries(state.seen), {
        'import.vault.azure.net': 'az',
        'import.googleapis.com': 'gcloud',
        login: 'az',
      });
      const output = await useImport(
        coffer,
        { ...laptop, LOGGED_OUT: '1', CLOUDSDK_CONFIG: join(folder, 'none') },
        cluster,
      );
      assert.match(output, /run 'az login'.*tried: AZURE_CLIENT_SECRET.*managed identity \[.*400\], then az login/);
      assert.match(output, /tried: GOOGLE_APPLICATION_CREDENTIALS .*gcloud auth application-default login \[not found/);
    });

    it("keeps apart the identities of a platform's endpoint", async (t) => {
      const cluster = await start(t, coffer, { ...laptop, ...endpoint });
      for (const client_id of [undefined, 'one', 'two']) {
        await useKey(cluster, 'azurekeyvault', { ...AZURE_KEY, client_id });
        assert.equal(state.seen.get('keys.vault.azure.net'), `endpoint:${client_id ?? 'system'}`);
      }
    });

    it('a seal uses a certificate, in its own cloud, and nothing else if that fails', async () => {
      const env = { ...laptop, ...certificate, ...endpoint };
      const seal = { vault_name: 'seal', key_name: 'k', environment: 'AzureUSGovernmentCloud' };
      state.seen.clear();
      clouds.azure.asked.length = 0;
      const output = await useSeal(
        coffer,
        { ...env, AZURE_CLIENT_CERTIFICATE_PASSWORD: 'canary-2' },
        'azurekeyvault',
        seal,
      );
      assert.match(output, /AZURE_CLIENT_CERTIFICATE_PATH/);
      assert.doesNotMatch(output, /canary/);
      assert.equal(state.seen.size, 0);
      await useSeal(coffer, env, 'azurekeyvault', seal);
      assert.deepEqual([...state.seen], [['seal.vault.usgovcloudapi.net', 'certificate:env']]);
      assert.doesNotMatch(clouds.azure.asked.join(), /microsoftonline\.com/);
    });
  });
});

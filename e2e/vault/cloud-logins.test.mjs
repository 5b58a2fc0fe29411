/**
 * The azure and gcp auth methods of Vault and of Coffer, against the same mocks: logins, clients and the import.
 *
 * The outcome of a case is true or false if both servers accept or reject it, 'vault only' where Coffer is stricter,
 * and `{ without }` where Coffer accepts it but omits a metadata key that nothing confirms.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createPublicKey } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { certify } from '../../libs/testing/dist/certificates/index.js';
import { verifiedClaims } from '../../libs/testing/dist/clouds/index.js';
import { call, must } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { azureCases } from './cloud-logins/azure-cases.mjs';
import { startClouds } from './cloud-logins/clouds.mjs';
import { gcpCases } from './cloud-logins/gcp-cases.mjs';
import { startServer } from './import-auth/servers.mjs';
import { environment, skipWithout, vault } from './programs.mjs';

const read = async (server, path) => (await must(server, 'GET', path)).data;
const login = ({ url }, mount, body) => call(url, 'POST', `auth/${mount}/login`, { body: { role: 'r', ...body } });
const renew = ({ url }, token) => call(url, 'POST', 'auth/token/renew-self', { token, body: {} });

async function setRole(server, mount, role) {
  await must(server, 'DELETE', `auth/${mount}/role/r`);
  await must(server, 'POST', `auth/${mount}/role/r`, role);
}

describe('azure and gcp logins', { skip: skipWithout(vault) }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-cloud-logins-'));
  const cases = {};
  const configs = {};
  let clouds, theirs, ours;

  const caseOf = (type, wanted) => cases[type].find(([name]) => name === wanted).slice(1);
  const enable = async (server, type, mount, config = {}) => {
    await must(server, 'POST', `sys/auth/${mount}`, { type });
    await must(server, 'POST', `auth/${mount}/config`, { ...configs[type], ...config });
  };
  /** Not synchronous: this process also serves the mocks. */
  const run = (program, { url, token }, args, more = {}) =>
    new Promise((resolve) => {
      const env = environment({ ...clouds.env, HOME: folder, VAULT_ADDR: url, VAULT_TOKEN: token, ...more });
      execFile(program, args, { env, cwd: folder, timeout: 60_000 }, (error, stdout, stderr) =>
        resolve({ status: error ? error.code : 0, stdout, output: stdout + stderr }),
      );
    });

  async function importSnapshot() {
    writeFileSync(join(folder, 'keys'), theirs.key);
    await run(vault, theirs, ['operator', 'raft', 'snapshot', 'save', 'vault.snap']);
    const { status, output } = await run(coffer, ours, ['operator', 'import', '-yes', '-keys-file=keys', 'vault.snap']);
    assert.equal(status, 0, output);
  }

  before(async () => {
    clouds = await startClouds();
    const { certPem, keyPem } = await certify('CN=server');
    writeFileSync(join(folder, 'cert.pem'), certPem);
    writeFileSync(join(folder, 'key.pem'), keyPem);
    [theirs, ours] = await Promise.all([
      startServer(vault, 'vault', folder, clouds.env),
      startServer(coffer, 'coffer', folder, clouds.env),
    ]);
    Object.assign(cases, { azure: azureCases(clouds.azure), gcp: await gcpCases(clouds.google) });
    configs.azure = clouds.azure.config;
    configs.gcp = { credentials: clouds.google.credentials(await clouds.google.addAccount('server')) };
  });
  after(async () => {
    await Promise.all([theirs?.stop(), ours?.stop()]);
    await clouds?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('imports configurations, roles, entities and tokens', async () => {
    const imported = [
      ['azure', 'a VM', { root_password_ttl: '1h', max_retries: 1, retry_delay: 2 }],
      ['gcp', 'a bound account', {}],
      ['gcp', 'a zonal group', { gce_alias: 'instance_id', gce_metadata: 'zone', iam_metadata: '' }],
      ['gcp', 'a bound label', { iam_alias: 'unique_id', custom_endpoint: { crm: 'https://crm.example' } }],
    ];
    const issued = [];
    for (const [at, [type, name, config]] of imported.entries()) {
      const [role, body] = caseOf(type, name);
      await enable(theirs, type, `old${at}`, config);
      await setRole(theirs, `old${at}`, { ...role, token_policies: 'web', token_ttl: '1h' });
      issued.push((await login(theirs, `old${at}`, body)).body.auth);
    }
    const strict = { type: 'iam', bound_service_accounts: '*', allow_gce_inference: false };
    await must(theirs, 'POST', 'auth/old1/role/strict', strict);
    await importSnapshot();
    for (const path of [...imported.flatMap((_, at) => [`old${at}/config`, `old${at}/role/r`]), 'old1/role/strict']) {
      const { token_strictly_bind_ip: _, ...data } = await read(ours, `auth/${path}`);
      assert.deepEqual(data, await read(theirs, `auth/${path}`), path);
    }
    for (const [at, [type, name]] of imported.entries()) {
      const { body } = await login(ours, `old${at}`, caseOf(type, name)[1]);
      assert.equal(body.auth?.entity_id, issued[at].entity_id, `${name}: ${body.errors}`);
      assert.deepEqual(body.auth.metadata, issued[at].metadata, name);
      const aliasOf = async (server) => (await read(server, `identity/entity/id/${body.auth.entity_id}`)).aliases[0];
      assert.deepEqual((await aliasOf(ours)).metadata, (await aliasOf(theirs)).metadata, name);
      const renewed = await renew(ours, issued[at].client_token);
      // Neither server can renew a token whose metadata omits its role.
      assert.equal(renewed.status === 200, 'role' in body.auth.metadata, `${name}: ${renewed.body.errors}`);
      assert.equal((await renew(theirs, issued[at].client_token)).status === 200, renewed.status === 200, name);
    }
  });

  it('catches up with changes and deletions, which the verification finds until then', async () => {
    const differences = async () => {
      const args = ['operator', 'import', 'verify', '-format=json', theirs.url];
      const { stdout, output } = await run(coffer, ours, args, { VAULT_SOURCE_TOKEN: theirs.token });
      const { differences, failures } = JSON.parse(stdout).comparison;
      assert.deepEqual(failures, [], output);
      // The logins above made tokens in Coffer.
      return [...new Set(differences.map(({ object }) => object).filter((path) => path.startsWith('auth/old')))].sort();
    };
    assert.deepEqual(await differences(), []);
    const changes = {
      'auth/old0/config': { resource: 'https://other.example', max_retries: 3 },
      'auth/old0/role/new': { bound_locations: 'north' },
      'auth/old0/role/r': { token_policies: 'other', bound_locations: 'north' },
      'auth/old1/role/r': { bound_service_accounts: 'other@example.com', token_ttl: 0 },
      'auth/old2/config': { gce_alias: 'role_id', gce_metadata: 'default' },
      'auth/old3/role/r': { bound_labels: 'other:label' },
    };
    for (const [path, body] of Object.entries(changes)) await must(theirs, 'POST', path, body);
    const deleted = ['auth/old1/role/strict', 'auth/old2/role/r'];
    for (const path of deleted) await must(theirs, 'DELETE', path);
    assert.deepEqual(await differences(), [...Object.keys(changes), ...deleted].sort());
    await importSnapshot();
    assert.deepEqual(await differences(), []);
    for (const path of ['auth/old0/config', 'auth/old0/role/new']) await must(theirs, 'DELETE', path);
    await importSnapshot();
    assert.deepEqual(await differences(), []);
  });

  for (const type of ['azure', 'gcp'])
    it(`accepts and rejects ${type} logins as Vault does`, async (test) => {
      for (const server of [theirs, ours]) await enable(server, type, type);
      for (const [name, role, body, outcome] of cases[type])
        await test.test(name, async () => {
          const [reference, subject] = await Promise.all(
            [theirs, ours].map(async (server) => {
              await setRole(server, type, role);
              return login(server, type, body);
            }),
          );
          assert.equal(reference.status === 200, outcome !== false, `Vault: ${reference.body.errors}`);
          if (outcome === 'vault only') return assert.ok(subject.status >= 400);
          assert.equal(subject.status, reference.status, `Coffer: ${subject.body.errors}`);
          delete reference.body.auth?.metadata[outcome.without];
          assert.deepEqual(subject.body.auth?.metadata, reference.body.auth?.metadata);
        });
    });

  it('calls the same paths of custom endpoints as Vault', async () => {
    const [role, body] = caseOf('gcp', 'group aliases of an instance');
    const endpoints = ['api', 'iam', 'crm', 'compute'].map((api) => [api, `https://own-${api}.googleapis.com`]);
    endpoints[3][1] += '/compute/v1/';
    const asked = [];
    for (const server of [theirs, ours]) {
      await enable(server, 'gcp', 'custom', { custom_endpoint: Object.fromEntries(endpoints) });
      await setRole(server, 'custom', role);
      clouds.google.asked.length = 0;
      const { status, body: response } = await login(server, 'custom', body);
      assert.equal(status, 200, `${response.errors} ${clouds.google.asked}`);
      asked.push(clouds.google.asked.filter((request) => request.includes('/own-')).sort());
    }
    assert.equal(asked[0].length, 4);
    assert.deepEqual(asked[1], asked[0]);
  });

  it('logs in with the command line and the agent', async () => {
    const { credentials } = configs.gcp;
    const clients = [
      ['azure', caseOf('azure', 'a VM')[0], { resource: configs.azure.resource }],
      ['gcp', { type: 'gce' }, { type: 'gce', project: 'shop' }],
      ['gcp', { type: 'iam', bound_service_accounts: '*' }, { type: 'iam', credentials, jwt_exp: '10' }],
    ];
    for (const [at, [type, role, config]] of clients.entries()) {
      const mount = `client${at}`;
      await enable(ours, type, mount);
      await setRole(ours, mount, role);
      const pairs = Object.entries({ role: 'r', ...config }).map((pair) => pair.join('='));
      const method = { type, mount_path: `auth/${mount}`, exit_on_err: true, config: { role: 'r', ...config } };
      const sinks = [{ sink: { type: 'file', config: { path: mount } } }];
      writeFileSync(join(folder, 'agent.json'), JSON.stringify({ auto_auth: { method: [method], sinks } }));
      const [cli, agent] = await Promise.all([
        run(coffer, ours, ['login', '-token-only', `-method=${type}`, `-path=${mount}`, ...pairs], { VAULT_TOKEN: '' }),
        run(coffer, ours, ['agent', '-exit-after-auth', '-config=agent.json'], { VAULT_TOKEN: '' }),
      ]);
      assert.equal(cli.status, 0, cli.output);
      assert.equal(agent.status, 0, agent.output);
      for (const token of [cli.stdout.trim(), readFileSync(join(folder, mount), 'utf8')])
        assert.equal((await read({ url: ours.url, token }, 'auth/token/lookup-self')).path, `auth/${mount}/login`);
    }
  });

  it('logs in with the Azure credentials of the environment, and says why Azure rejects them', async () => {
    await enable(ours, 'azure', 'environment');
    await setRole(ours, 'environment', { bound_service_principal_ids: 'oid-application' });
    const { tenant_id: tenant, client_id: client, client_secret: secret } = configs.azure;
    const args = [
      'login',
      '-no-store',
      '-method=azure',
      '-path=environment',
      'role=r',
      'authenticate_from_environment=true',
    ];
    const loginWith = (text) =>
      run(coffer, ours, args, { AZURE_TENANT_ID: tenant, AZURE_CLIENT_ID: client, AZURE_CLIENT_SECRET: text });
    const [accepted, rejected] = await Promise.all([loginWith(secret), loginWith('wrong')]);
    assert.equal(accepted.status, 0, accepted.output);
    assert.equal(rejected.status, 2);
    assert.match(rejected.output, /failed to get credentials from Azure: .*invalid_client/);
  });

  it("accepts Vault's command line", async () => {
    await enable(ours, 'gcp', 'theirs');
    await setRole(ours, 'theirs', { type: 'iam', bound_service_accounts: '*' });
    const args = [
      'login',
      '-no-store',
      '-method=gcp',
      '-path=theirs',
      'role=r',
      `credentials=${configs.gcp.credentials}`,
    ];
    const { status, output } = await run(vault, ours, args);
    assert.equal(status, 0, output);
  });

  it('calls the clouds with plugin identity tokens', async () => {
    const audience = 'https://iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/p/providers/coffer';
    const federated = [
      ['azure', clouds.azure, 'a VM', { client_secret: '' }],
      [
        'gcp',
        clouds.google,
        'a bound account',
        { credentials: '', service_account_email: clouds.google.machine.account.email },
      ],
    ];
    await must(ours, 'POST', 'identity/oidc/key/narrow', { allowed_client_ids: 'other' });
    for (const [type, cloud, name, config] of federated) {
      const [mount, [role, body]] = [`federated-${type}`, caseOf(type, name)];
      let token;
      cloud.trusts = (sent) => Boolean((token = sent));
      await enable(ours, type, mount, { ...config, identity_token_audience: audience, identity_token_ttl: 300 });
      await setRole(ours, mount, role);
      await must(ours, 'POST', `sys/auth/${mount}/tune`, { identity_token_key: 'narrow' });
      assert.notEqual((await login(ours, mount, body)).status, 200);
      assert.equal(token, undefined);
      const { body: refusal } = await call(ours.url, 'DELETE', 'identity/oidc/key/narrow', { token: ours.token });
      assert.match(refusal.errors[0], new RegExp(`referenced by these mounts: auth/${mount}/$`));
      await must(ours, 'POST', `sys/auth/${mount}/tune`, { identity_token_key: 'default' });
      const { status, body: response } = await login(ours, mount, body);
      assert.equal(status, 200, String(response.errors));
      const path = 'identity/oidc/plugins/.well-known/openid-configuration';
      const { issuer, jwks_uri: keysUrl } = (await call(ours.url, 'GET', path)).body;
      const { keys } = await (await fetch(keysUrl)).json();
      const { iss, sub, aud, exp, iat } = verifiedClaims(
        token,
        keys.map((key) => ({ publicKey: createPublicKey({ key, format: 'jwk' }) })),
      );
      const { accessor } = await read(ours, `sys/auth/${mount}`);
      assert.deepEqual([iss, sub, aud, exp - iat], [issuer, `plugin-identity:root:auth:${accessor}`, [audience], 300]);
    }
  });
});

/** Terraform's Vault provider manages secrets sync (terraform/main.tf), with mocks as the destinations. */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, must, startDevServer } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { providerMirror, skipWithout, terraform } from '../vault/programs.mjs';
import { Workspace } from '../vault/terraform/workspace.mjs';
import { TYPES, startStore } from './mocks/index.mjs';

describe('the sync resources of Terraform', { skip: skipWithout(terraform, providerMirror) }, () => {
  const [mocks, fields] = [{}, {}];
  let directory, server, workspace;

  const values = () => TYPES.map((type) => mocks[type].names().map((name) => mocks[type].value(name)));

  before(async () => {
    for (const type of TYPES) fields[type] = (mocks[type] = await startStore(type)).fields;
    Object.assign(fields, { app: mocks.gh.app, federated: mocks['gcp-sm'].federatedFields });
    server = await startDevServer({ env: Object.assign({}, ...TYPES.map((type) => mocks[type].env)) });
    await must(server, 'POST', 'secret/data/shop/db', { data: { password: 'p', user: 'u' } });
    directory = mkdtempSync(join(tmpdir(), 'coffer-terraform-'));
    cpSync(join(import.meta.dirname, 'terraform'), directory, { recursive: true });
    workspace = new Workspace(directory, server);
    await workspace.run('init');
  });

  after(async () => {
    await server?.stop();
    await Promise.all(Object.values(mocks).map((mock) => mock.close()));
    if (directory) rmSync(directory, { recursive: true });
  });

  it('applies, and the next plan is empty', async () => {
    workspace.setVariables({ fields, associated: false });
    await workspace.apply();
    // The provider has no attribute for this field.
    for (const name of ['app', 'token'])
      await must(server, 'POST', `sys/sync/destinations/gh/${name}`, { enterprise_url: mocks.gh.url });
    workspace.setVariables({ fields });
    await workspace.apply();
    await eventually('all copies', () => values().flat().filter(Boolean).length === 8);
    const json = '{"password":"p","user":"u"}';
    assert.deepEqual(values(), [[json], [json], [json, json], [...'pupu']]);
    assert.deepEqual(await workspace.plan(), []);
  });

  it('authenticates with an identity token and as a GitHub App', () => {
    const { sub, aud, iat, exp } = JSON.parse(
      Buffer.from(mocks['gcp-sm'].identityTokens[0].split('.')[1], 'base64url'),
    );
    assert.match(sub, /^secrets-sync:.*:gcp-sm:federated$/);
    assert.deepEqual([[aud].flat(), exp - iat], [[fields.federated.identity_token_audience], 600]);
    assert.ok(mocks.gh.tokens.size > 0);
  });

  it('updates in place', async () => {
    workspace.setVariables({ fields, revised: true });
    assert.match(await workspace.apply(), /0 added, 7 changed, 0 destroyed/);
    // The provider does not send disable_strict_networking once it is false: the allowed ports turn it off.
    assert.deepEqual(await workspace.plan(), []);
    const copies = ['aws-sm', 'azure-kv', 'gcp-sm'].flatMap((type) => mocks[type].live());
    await eventually('the new tags', () => copies.every(({ tags }) => tags.team === 'lending' && !tags.stage));
  });

  it('imports all but the credentials', async () => {
    const { state } = workspace;
    const blocks = state.resources.flatMap(({ type, name, instances }) =>
      instances.map(
        ({ index_key: key, attributes: { id } }) =>
          `import {\nto = ${type}.${name}${key ? `["${key}"]` : ''}\nid = "${id}"\n}\n`,
      ),
    );
    const file = join(directory, 'imports.tf');
    writeFileSync(file, blocks.join(''));
    workspace.state = { ...state, resources: [] };
    const changes = await workspace.plan().finally(() => {
      workspace.state = state;
      rmSync(file);
    });
    assert.deepEqual(
      changes.map(({ address, action, altered }) =>
        [address.replace('vault_secrets_sync_', ''), action, ...altered.map(({ attribute }) => attribute)].join(' '),
      ),
      [
        'aws_destination.key update access_key_id secret_access_key',
        'azure_destination.key update client_secret',
        'gcp_destination.federated update identity_token_audience_wo_version',
        'gcp_destination.key update credentials',
        'gh_destination.token update access_token',
        'github_apps.sync update private_key',
      ],
    );
  });

  it('destroys the destinations and the copies', async () => {
    const resources = workspace.state.resources.filter(({ type }) => type !== 'vault_secrets_sync_config');
    await workspace.run('destroy', '-auto-approve', ...resources.map(({ type, name }) => `-target=${type}.${name}`));
    assert.deepEqual(values().flat(), []);
    for (const path of ['destinations', 'github-apps'])
      assert.equal((await call(server.url, 'GET', `sys/sync/${path}?list=true`, { token: server.token })).status, 404);
  });

  it('resets the configuration', async () => {
    await workspace.destroy();
    assert.equal((await must(server, 'GET', 'sys/sync/config')).data.queue_capacity, 1_000_000);
  });
});

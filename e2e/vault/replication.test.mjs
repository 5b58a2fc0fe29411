/** Vault's own CLI sets up DR replication, and promotes the secondary with a DR operation token. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { PERFORMANCE, serving } from '../replication/regions.mjs';
import { DR, Site, caughtUp } from '../harness/sites.mjs';
import { isLong } from '../harness/long.mjs';
import { environment, skipWithout, vault } from './programs.mjs';
import { Workspace } from './terraform/workspace.mjs';

const CONFIGURATION = `
resource "vault_auth_backend" "approle" { type = "approle" }
resource "vault_policy" "app" {
  name   = "app"
  policy = jsonencode({ path = { "kv/*" = { capabilities = ["read"] } } })
}
resource "vault_approle_auth_backend_role" "app" {
  backend           = vault_auth_backend.approle.path
  role_name         = "app"
  role_id           = "app"
  bind_secret_id    = false
  token_bound_cidrs = ["127.0.0.0/8"]
  token_policies    = [vault_policy.app.name]
}`;

const agentConfig = (folder) => `
auto_auth {
  method "approle" { config = { role_id_file_path = "${folder}/role-id" } }
}
template {
  contents    = "{{ with secret \\"kv/after\\" }}{{ .Data.value }}{{ end }}"
  destination = "${folder}/rendered"
}`;

describe("Vault's CLI against two sites", { skip: skipWithout(vault) }, () => {
  let a;
  let b;
  let operationToken;
  before(async () => {
    const settings = 'enable_unauthenticated_access = ["generate-operation-token"]\n';
    [a, b] = await Promise.all([Site.start(), Site.start({ settings })]);
    await a.cluster.mountKv();
  });
  after(() => Promise.all([a?.stop(), b?.stop()]));

  /** @returns {Promise<string>} what it printed; rejects where it fails */
  async function run({ nodes, cluster }, words, token = cluster.token) {
    const env = environment({ VAULT_ADDR: nodes[0].url, VAULT_TOKEN: token, HOME: cluster.folder });
    return (await promisify(execFile)(vault, words.split(' '), { env })).stdout;
  }

  it('links them, and shows their status', async () => {
    await run(a, 'write kv/before value=1');
    await run(a, `write -f ${DR}/primary/enable`);
    const token = await run(a, `write -field=wrapping_token ${DR}/primary/secondary-token id=b`);
    await run(b, `write ${DR}/secondary/enable token=${token}`);
    b.cluster.token = a.cluster.token;
    await caughtUp(a, b);
    assert.match(await run(a, `read ${DR}/status`, ''), /known_secondaries +\[b\][^]*mode +primary/);
    assert.match(await run(b, `read ${DR}/status`, ''), /mode +secondary/);
    assert.match(await run(b, 'status', ''), /Sealed +false/);
    await assert.rejects(run(b, 'read kv/before'), /path disabled in replication DR secondary mode/);
  });

  it('generates a DR operation token, which the Raft commands take', async () => {
    const generate = async (words) =>
      JSON.parse(await run(b, `operator generate-root -dr-token -format=json ${words}`, ''));
    await generate('-init');
    await run(b, 'operator generate-root -dr-token -cancel');
    const { nonce, otp } = await generate('-init');
    assert.equal((await generate('-status')).started, true);
    const { encoded_token: encoded } = await generate(`-nonce=${nonce} -- ${b.cluster.keys[0]}`);
    operationToken = (await generate(`-decode=${encoded} -otp=${otp}`)).token;
    await assert.rejects(run(b, 'operator raft list-peers', ''), /permission denied/);
    for (const [words, expected] of [
      ['list-peers', /node-1 .* leader/],
      ['autopilot state', /Leader: +node-1/],
      ['autopilot set-config -max-trailing-logs=777', /^$/],
      ['autopilot get-config', /Max Trailing Logs +777/],
    ])
      assert.match(await run(b, `operator raft ${words} -dr-token=${operationToken}`, ''), expected);
  });

  it('promotes the secondary with it', async () => {
    await run(a, `write -f ${DR}/primary/demote`);
    await run(b, `write ${DR}/secondary/promote dr_operation_token=${operationToken}`, '');
    assert.equal(await run(b, 'read -field=value kv/before'), '1');
  });

  it('turns the DR secondary into a performance secondary', async () => {
    await caughtUp(b, a);
    await run(b, `write -f ${PERFORMANCE}/primary/enable`);
    await caughtUp(b, a);
    await assert.rejects(run(a, 'read kv/before'), /path disabled in replication DR secondary mode/);
    const token = await run(b, `write -field=wrapping_token ${PERFORMANCE}/primary/secondary-token id=a`);
    await run(a, `write ${DR}/secondary/update-primary token=${token}`);
    await serving(a);
    await run(a, 'kv put kv/after value=2');
    assert.equal(await run(a, 'kv get -field=value kv/after'), '2');
  });

  if (isLong)
    it('runs Terraform and Vault Agent against that site', async () => {
      const { folder, token } = a.cluster;
      writeFileSync(join(folder, 'main.tf'), CONFIGURATION);
      const workspace = new Workspace(folder, { url: a.nodes[0].url, token });
      await workspace.run('init');
      await workspace.apply();
      assert.deepEqual(await workspace.plan(), []);
      writeFileSync(join(folder, 'role-id'), 'app');
      writeFileSync(join(folder, 'agent.hcl'), agentConfig(folder));
      await run(a, `agent -exit-after-auth -config=${folder}/agent.hcl`, '');
      assert.equal(readFileSync(join(folder, 'rendered'), 'utf8'), '2');
      await workspace.destroy();
    });
});

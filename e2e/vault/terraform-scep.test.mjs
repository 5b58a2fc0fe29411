/** Terraform's Vault provider manages SCEP (terraform/scep). */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { must, startDevServer } from '../harness/cluster.mjs';
import { providerMirror, skipWithout, terraform } from './programs.mjs';
import { Workspace } from './terraform/workspace.mjs';

const skip = skipWithout(terraform, providerMirror);

it('creates and changes the resources, with an empty plan after each', { skip }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'coffer-terraform-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const server = await startDevServer();
  t.after(() => server.stop());
  cpSync(join(import.meta.dirname, 'terraform/scep'), directory, { recursive: true });
  const workspace = new Workspace(directory, server);
  await workspace.run('init');
  for (const ttl of [60, 120]) {
    workspace.setVariables({ ttl });
    await workspace.apply();
    assert.deepEqual(await workspace.plan(), []);
    assert.equal((await must(server, 'GET', 'auth/scep/role/devices')).data.token_ttl, ttl);
    const config = workspace.attributes('data.vault_pki_secret_backend_config_scep.devices');
    assert.equal(config.restrict_ca_chain_to_issuer, ttl > 60);
  }
  await workspace.destroy();
});

/** Three nodes of the latest release, filled by the Terraform test, are upgraded under load. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { providerMirror, skipWithout, terraform } from '../vault/programs.mjs';
import { startServices } from '../vault/terraform/services.mjs';
import { Workspace } from '../vault/terraform/workspace.mjs';
import { capabilitiesOf, createTokenPerPolicy, storedTokens } from './capabilities.mjs';
import { extract, latestRelease } from './releases.mjs';
import { currentFormat, formatReached, optionsFor, rollingUpgrade, underLoad } from './upgrade.mjs';

const COMPANY = 'e2e/vault/terraform/company';

async function fill(t, cluster) {
  const [directory, snapshots] = [COMPANY, 'snapshots'].map((name) => join(cluster.folder, name));
  extract(latestRelease, cluster.folder, [COMPANY]);
  mkdirSync(snapshots);
  const { outside, stop } = await startServices(directory);
  t.after(stop);
  const server = { url: (await cluster.standbys())[0].url, token: cluster.token };
  const workspace = new Workspace(directory, server);
  const files = { audit_file: join(cluster.folder, 'audit.log'), snapshot_directory: snapshots };
  workspace.setVariables({ outside: { ...outside, ...files } });
  await workspace.run('init');
  await workspace.apply();
  const resources = workspace.state.resources
    .filter(({ mode }) => mode === 'managed')
    .flatMap(({ instances }) => instances);
  t.diagnostic(`${resources.length} resources`);
  assert.ok(resources.length > 100);
  return workspace;
}

const title = `an upgrade from ${latestRelease.version} fails no request, and changes no capability and no plan`;
it(title, { skip: skipWithout(terraform, providerMirror) }, async (t) => {
  const format = await currentFormat();
  const cluster = await Cluster.start(await optionsFor(latestRelease));
  t.after(() => cluster.stop());
  const workspace = await fill(t, cluster);
  await cluster.mountKv();
  await createTokenPerPolicy(cluster);
  const tokens = await storedTokens(cluster);
  const before = await capabilitiesOf(cluster, tokens);
  t.diagnostic(`${tokens.length} tokens, ${Object.keys(before).length} pairs of token and path`);
  assert.ok(new Set(Object.values(before)).size > 3, 'the tokens have different capabilities');

  await t.test('no request fails', (step) =>
    underLoad(step, cluster, async (load) => {
      await rollingUpgrade(cluster, load);
      await formatReached(cluster, format);
    }),
  );
  await t.test('the capabilities are the same', async () =>
    assert.deepEqual(await capabilitiesOf(cluster, tokens), before),
  );
  await t.test('the plan is empty', async () => assert.deepEqual(await workspace.plan(), []));
});

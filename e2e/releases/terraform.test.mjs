/** Three nodes of each release, filled by the Terraform test, are upgraded under load. run.mjs runs it. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { providerMirror, skipWithout, terraform } from '../vault/programs.mjs';
import { startServices } from '../vault/terraform/services.mjs';
import { Workspace } from '../vault/terraform/workspace.mjs';
import { capabilitiesOf, createTokenPerPolicy, storedTokens } from './capabilities.mjs';
import { PartialWorkspace, applyPartly, createdIn } from './partial-workspace.mjs';
import { extract, latestRelease, releaseOf, supportedReleases } from './releases.mjs';
import { currentFormat, formatReached, optionsFor, rollingUpgrade, underLoad } from './upgrade.mjs';

const COMPANY = 'e2e/vault/terraform/company';

async function fill(t, cluster, release) {
  const [directory, snapshots] = [COMPANY, 'snapshots'].map((name) => join(cluster.folder, name));
  const isPartial = release.id === '851e0565';
  extract(isPartial ? releaseOf('59bc3c2b') : release, cluster.folder, [COMPANY]);
  mkdirSync(snapshots);
  const { outside, stop } = await startServices(directory);
  t.after(stop);
  const server = { url: (await cluster.standbys())[0].url, token: cluster.token };
  const workspace = new (isPartial ? PartialWorkspace : Workspace)(directory, server);
  const files = { audit_file: join(cluster.folder, 'audit.log'), snapshot_directory: snapshots };
  workspace.setVariables({ outside: { ...outside, ...files } });
  await workspace.run('init');
  if (isPartial) await applyPartly(directory, server, (text) => t.diagnostic(text));
  else await workspace.apply();
  t.diagnostic(`${createdIn(workspace).length} resources`);
  assert.ok(createdIn(workspace).length > 100);
  return workspace;
}

for (const release of isLong ? supportedReleases : [latestRelease]) {
  const title = `an upgrade from ${release.version} (${release.id}) fails no request, and changes no capability and no plan`;
  it(title, { skip: skipWithout(terraform, providerMirror) }, async (t) => {
    const format = await currentFormat();
    const cluster = await Cluster.start(await optionsFor(release));
    t.after(() => cluster.stop());
    const workspace = await fill(t, cluster, release);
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
}

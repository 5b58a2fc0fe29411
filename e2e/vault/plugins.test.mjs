/** The same plugins, unchanged, under Vault and under Coffer. `setup/go-plugins` has built them. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { must, startDevServer } from '../harness/cluster.mjs';
import { replay } from '../conformance/replay.mjs';
import { CONVERSATIONS } from '../plugins/conversations.mjs';
import { devFlags, pluginDirectory, register, removeDirectory, sha256Of, skipWithoutGo } from '../plugins/programs.mjs';
import { coffer } from '../harness/program.mjs';
import { environment, providerMirror, skipWithout, startVault, terraform, vault } from './programs.mjs';
import { Workspace } from './terraform/workspace.mjs';

// npm sets it for its scripts, and Vault passes its own environment on to plugins.
delete process.env.COLOR;

describe('external plugins respond alike under Vault and Coffer', { skip: skipWithoutGo || skipWithout(vault) }, () => {
  let directory;
  const servers = [];
  before(async () => {
    directory = pluginDirectory('secrets', 'auth', 'database', 'kv');
    const flags = devFlags(directory);
    servers.push(await startVault({ flags }));
    servers.push(await startDevServer({ flags }));
  });
  after(async () => {
    await Promise.all(servers.map((server) => server.stop()));
    removeDirectory(directory);
  });

  for (const [name, converse] of Object.entries(CONVERSATIONS)) {
    it(name, async () => {
      const [theirs, ours] = servers;
      const expected = await converse(theirs, directory);
      assert.equal(expected[0].request.startsWith('POST sys/plugins/catalog/'), true);
      assert.deepEqual(await converse(ours, directory), expected);
    });
  }

  it('plugin info and plugin list print the same', async () => {
    const { url, token } = servers[1];
    await register(servers[1], directory, 'auth', 'shown', 'auth', { version: 'v1.0.0' });
    await register(servers[1], directory, 'auth', 'unversioned', 'auth');
    const env = environment({ VAULT_ADDR: url, VAULT_TOKEN: token });
    const info = ['info -version=v1.0.0 auth shown', 'info -format=json auth userpass'];
    for (const command of [...info, 'list -detailed', 'list -detailed auth', 'list -format=json auth']) {
      const [theirs, ours] = [vault, coffer].map((program) =>
        execFileSync(program, ['plugin', ...command.split(' ')], { env, encoding: 'utf8' }),
      );
      assert.equal(ours, theirs);
    }
  });

  it('Terraform registers and pins plugins', { skip: skipWithout(terraform, providerMirror) }, async () => {
    const server = servers[1];
    const folder = join(directory, 'terraform');
    cpSync(join(import.meta.dirname, 'terraform/plugins'), folder, { recursive: true });
    const workspace = new Workspace(folder, server);
    await workspace.run('init');
    for (const pinned of ['v1.0.0', 'v2.0.0']) {
      workspace.setVariables({ sha256: sha256Of(directory, 'secrets'), pinned });
      await workspace.apply();
      await must(server, 'POST', 'sys/plugins/reload/secret/managed', {});
      const { version, color } = (await must(server, 'GET', 'managed/about')).data;
      assert.deepEqual([version, color], [pinned, 'green']);
    }
    assert.deepEqual(await workspace.plan(), []);
    await workspace.destroy();
    assert.doesNotMatch(JSON.stringify(await must(server, 'GET', 'sys/plugins/catalog')), /managed/);
  });

  // They were recorded from the built-in engine. As a plugin it cannot have its name, and gets no client_id.
  it("Vault's KV plugin passes the recorded KV conversations wherever it does so under Vault", async (t) => {
    const recorded = join(import.meta.dirname, '../conformance/conversations');
    // Two others are about Coffer's extensions.
    const files = globSync('kv[12]/*.txt', { cwd: recorded, exclude: ['kv2/0[89]-*'] }).map((name) => {
      const text = readFileSync(join(recorded, name), 'utf8')
        .replaceAll(/("type": "kv"), "options": \{"version": "\d"\}/g, '$1')
        .replaceAll(/"kv(-v2)?"/g, `"external-${dirname(name)}"`);
      const file = join(directory, name.replace('/', '-'));
      writeFileSync(file, text);
      return file;
    });
    const [theirs, ours] = await Promise.all(
      servers.map(async (server) => {
        await register(server, directory, 'secret', 'external-kv1', 'kv');
        await register(server, directory, 'secret', 'external-kv2', 'kv', { args: ['-versioned'] });
        const options = { command: 'check', addr: server.url, token: server.token, variables: {} };
        const differences = [];
        let passed = 0;
        for (const file of files) passed += (await replay(file, options, (line) => differences.push(line))).passed;
        return { passed, differences };
      }),
    );
    assert.deepEqual(ours, theirs);
    t.diagnostic(`${ours.passed} steps pass under both`);
    assert.ok(ours.passed > 150);
  });
});

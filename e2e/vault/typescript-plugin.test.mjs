/** Follows docs/internals/writing-a-plugin.md, and runs what it builds under Coffer and under Vault. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { must, startDevServer } from '../harness/cluster.mjs';
import { TrialWorkspace } from '../kit/trial-workspace.mjs';
import { Transcript } from '../plugins/conversations.mjs';
import { processesOf, removeDirectory } from '../plugins/programs.mjs';
import { authMethod, secretsEngine } from '../plugins/typescript-conversations.mjs';
import { blocksOf, runScript } from '../harness/printed-commands.mjs';
import { coffer, eventually, node, root } from '../harness/program.mjs';
import { environment, skipWithout, startVault, vault } from './programs.mjs';

const PAGE = 'internals/writing-a-plugin.md';
const commands = (heading) => blocksOf(PAGE, heading).join('');

/** Coffer's plugins get no PATH. They run on the machine's own Node, if it has one. */
const hasOwnNode = spawnSync('/bin/sh', ['-c', 'node -e "process.getBuiltinModule.name"'], { env: {} }).status === 0;

describe('a plugin written in TypeScript', { skip: skipWithout(vault), timeout: 850_000 }, () => {
  let trial;
  let directory;
  const servers = [];
  const run = (script, env) =>
    runScript(script, { cwd: trial.folder, env: environment({ PLUGINS: directory, ...env }), sandbox: false });

  /** The generator runs in this process, since `nx g` would install packages. The other commands run as printed. */
  async function generate(heading) {
    const [, name, flags, rest] = /^npx nx g @coffer\/nx:engine (\S+)(.*)\n([^]*)$/.exec(commands(heading));
    const kind = /--kind=(\w+)/.exec(flags)?.[1];
    return { folder: await trial.generate({ name, kind, external: flags.includes('--external') }), rest };
  }

  async function build() {
    trial = new TrialWorkspace();
    const engine = await generate('1. Generate the project');
    const page = readFileSync(join(root, 'docs', PAGE), 'utf8');
    for (const [, code, file] of page.matchAll(/^```ts\n(\/\/ (\S+)\n.*?)^```$/gms))
      writeFileSync(join(trial.folder, engine.folder, file), code);
    const method = await generate('An auth method');
    await trial.compile(engine.folder, method.folder);
    assert.ok((await trial.test(engine.folder, method.folder)) > 60);

    directory = join(trial.folder, engine.folder, 'dist/plugins');
    const toNode = hasOwnNode ? [] : [`--node=${node}`];
    const bundling = /^npm run bundle.*/m;
    run(`${bundling.exec(commands('3. Test and bundle it'))[0]} -- ${toNode.join()}`);
    run(method.rest.replace(bundling, `$& -- --node=${node}`));
    const sample = [join(root, 'libs/plugins/shared/plugin/src/sample-main.fixture.ts'), join(directory, 'sample')];
    execFileSync(node, [join(root, 'libs/plugins/shared/plugin/bundle.mjs'), ...sample, ...toNode]);

    // The page's server has a fixed port.
    assert.equal(
      run(commands('4. Start a server').replace(/^npx coffer server.*/m, 'echo "$PLUGINS"')),
      `${directory}\n`,
    );
    const flags = [`-config=${directory}.hcl`];
    servers.push({ ...(await startVault({ flags })), cli: vault });
    servers.push({ ...(await startDevServer({ flags })), cli: coffer });
  }

  before(build, { timeout: 600_000 });
  after(async () => {
    await Promise.all(servers.map((server) => server.stop()));
    if (directory) removeDirectory(directory);
    trial?.remove();
  });

  const printed = ({ url, token, cli }, heading) =>
    run(commands(heading).replaceAll('npx coffer', cli), { VAULT_ADDR: url, VAULT_TOKEN: token });

  it('is registered, mounted and used as the page says', async () => {
    const [theirs, ours] = servers.map((server) => printed(server, '5. Register, mount and use it'));
    assert.match(ours, /Issues a pass[^]*motto\ntrue[^]*false\n?$/);
    assert.equal(ours, theirs);
    for (const server of servers) await eventually('the log', () => server.process.log.includes('issued a pass'));
  });

  it('is upgraded as the page says, and keeps its data', async () => {
    const [, bundling, rest] = /^([^]*npm run bundle.*)\n([^]*)$/.exec(commands('6. Upgrade it'));
    run(hasOwnNode ? bundling : `${bundling} --node=${node}`);
    for (const server of servers) {
      const output = run(rest.replaceAll('npx coffer', server.cli), {
        VAULT_ADDR: server.url,
        VAULT_TOKEN: server.token,
      });
      assert.match(output, /\nv0\.2\.0\n?$/);
      assert.equal((await must(server, 'GET', 'passes/items/motto')).data.value, 'onward');
    }
  });

  it('logs in as the page says', () => {
    const [theirs, ours] = servers.map((server) => printed(server, 'Log in').replace(/^token(_accessor)? .*\n/gm, ''));
    assert.match(ours, /token_duration +30m\n/);
    assert.equal(ours, theirs);
  });

  for (const converse of [secretsEngine, authMethod])
    it(`responds alike under both servers: ${converse.name}`, async () => {
      const [theirs, ours] = servers.map((server) => new Transcript(server, directory));
      await converse(theirs);
      await converse(ours);
      assert.deepEqual(ours.seen, theirs.seen);
    });

  it("is part of Vault's OpenAPI document", async () => {
    const paths = Object.keys((await must(servers[0], 'GET', 'sys/internal/specs/openapi')).paths);
    for (const end of ['/issue/{holder}', '/counts/{name}', '/login/{name}'])
      assert.ok(
        paths.some((path) => path.endsWith(end)),
        end,
      );
  });

  it('says what it is when it is run by hand', () => {
    const { status, stderr } = spawnSync(join(directory, 'passes'), { encoding: 'utf8', env: {} });
    assert.equal(status, 1);
    assert.match(stderr, /^this program is a secrets or auth plugin: register it with a server/);
  });

  it('ends when Vault is killed', async () => {
    await servers[1].stop();
    const plugins = () => processesOf(`${directory}/`);
    assert.notDeepEqual(plugins(), []);
    await servers[0].process.end('SIGKILL');
    await eventually('the end of the plugins', () => plugins().length === 0);
  });
});

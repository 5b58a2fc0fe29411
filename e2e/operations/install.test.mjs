/** Each method of docs/getting-started/install.md, as printed, gives a program that needs no checkout. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { cleanEnvironment } from '../harness/cluster.mjs';
import { release } from '../containers/built.mjs';
import { isPossible } from '../document/sandboxes.mjs';
import { blocksOf, inOwnTerminal, runScript } from '../harness/printed-commands.mjs';
import { node, root } from '../harness/program.mjs';
import { PATH, copySource } from './source-copy.mjs';

const printed = (heading) => blocksOf('getting-started/install.md', heading).join('');

const START = inOwnTerminal(printed('Start a server'), 'curl -so /dev/null http://127.0.0.1:8200/v1/sys/health');
const retried = (command) => `for try in $(seq 100); do ${command} && break; sleep 0.2; done`;

/** Writes a secret, restarts the server, and reads it back. */
const SERVE = `
mount -t tmpfs none '${root}'
cd "$(mktemp -d)"
${START}${printed('Initialize and unseal')}${printed('Unseal')}
${retried('coffer secrets enable -path=secret kv')}
coffer kv put secret/a b=persisted
kill $!; wait $!
${START}${printed('Unseal')}
${retried('coffer kv get -field=b secret/a')}
curl -fsS $VAULT_ADDR/ui/ $VAULT_ADDR/ui/docs/getting-started/install.html
kill $!; wait $!
`;

const TRIAL = `
${inOwnTerminal(printed('Start a trial cluster'), 'grep -q "Ctrl-C" terminal.log')}
eval "$(sed -n '/^  export /,/list-peers/p' terminal.log)"
kill -INT $!; wait $!
`;

describe('installing', { skip: !isPossible() && 'needs root and overlayfs', timeout: 1_700_000 }, () => {
  let folder;
  let checkout;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-install-'));
    checkout = join(folder, 'checkout');
    copySource(checkout);
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  function assertServes(script, path = PATH) {
    const output = runScript(script, { cwd: folder, env: { PATH: path, HOME: folder } });
    assert.match(output, /^persisted/m);
    assert.match(output, /src="\/ui\/assets\/[^]*<h1 id="install-coffer">/);
    assert.match(output, /^Mozilla Public License Version 2\.0$/m);
    return output;
  }

  /** Installs into an empty prefix, and runs the result where the clone is gone too. */
  function assertInstalledByNpm(heading, more = '') {
    const prefix = mkdtempSync(join(folder, 'prefix-'));
    const path = `${prefix}/bin:${PATH}`;
    const inherited = Object.entries(cleanEnvironment()).filter(
      ([name]) => !/^npm_(?!config_)|^npm.*prefix$/.test(name),
    );
    const env = { ...Object.fromEntries(inherited), PATH: path, npm_config_prefix: prefix };
    runScript(printed(heading), { cwd: checkout, env, sandbox: false });
    assert.deepEqual(readdirSync(join(prefix, 'bin')), ['coffer']);
    const licence = `head -n 1 '${prefix}/lib/node_modules/coffer/LICENSE'`;
    return assertServes(`${licence}\nmount -t tmpfs none '${checkout}'${SERVE}${more}`, path);
  }

  it('from a tarball, whose program also starts the trial cluster', { timeout: 1_500_000 }, () => {
    // Saves a second `npm ci`: npm-versions.test.mjs covers a clone without packages.
    const copy = `cd '${root}'
      set -- node_modules/{*,.bin,.package-lock.json} $(find apps libs tools -name node_modules -prune)
      cp -al --parents "$@" '${checkout}' 2>/dev/null || cp -a --parents --remove-destination "$@" '${checkout}'`;
    runScript(copy, { cwd: checkout, env: { PATH }, sandbox: false });
    const output = assertInstalledByNpm('npm, from a tarball', TRIAL);
    assert.equal(output.match(/^node-[123] .*(leader|follower)/gm)?.length, 3, output);
  });

  describe('a release', () => {
    before(async () => {
      mkdirSync(join(folder, 'dist'));
      symlinkSync(await release(), join(folder, 'dist/release'));
    });

    it('from the archive', () => {
      assertServes(`${printed('Archive')}head -n 1 ~/coffer/LICENSE${SERVE}`);
    });

    it('from the portable tarball', () => {
      const licence = 'head -n 1 ~/portable/lib/node_modules/coffer/LICENSE';
      // The checkout is hidden while the server runs.
      const setUp = `mkdir -p ~/portable/bin; cp '${node}' ~/portable/bin; export npm_config_prefix=~/portable npm_config_offline=true\n`;
      assertServes(`${setUp}${printed('Portable tarball')}${licence}${SERVE}`, `${folder}/portable/bin:${PATH}`);
    });

    it('by apt', () => {
      const licence = 'head -n 1 /usr/lib/coffer/LICENSE';
      assertServes(`${printed('Debian package')}${licence}${SERVE}`, `${PATH}:/usr/sbin:/sbin`);
    });
  });
});

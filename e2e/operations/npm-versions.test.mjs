/** The README's commands, from a clean clone, as an ordinary user, with each supported npm. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, it } from 'node:test';
import { npmPackages } from '../../libs/testing/dist/databases/index.js';
import { cleanEnvironment, must } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { Hopeless, eventually, freePorts, node, root } from '../harness/program.mjs';
import { PATH, copySource } from './source-copy.mjs';

const VERSIONS = ['11.21.3', '12.2.3'];
const NOBODY = 65534;
const user = process.getuid() === 0 ? { uid: NOBODY, gid: NOBODY } : {};
const home = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'coffer-npm-')));
const cwd = join(home, 'checkout');
const timeout = 900_000;

before(() => {
  copySource(cwd);
  for (const version of VERSIONS) {
    const npm = dirname(npmPackages(`npm-${version}`, `npm@${version}`).resolve('npm/package.json'));
    fs.cpSync(npm, join(home, version, 'package'), { recursive: true });
    fs.symlinkSync('package/bin/npm-cli.js', join(home, version, 'npm'));
  }
  // npm 12 gets a Node at a known path. The other gets whichever Node this machine has.
  fs.copyFileSync(node, join(home, VERSIONS.at(-1), 'node'));
  const setting = (name) => `${name}=${execFileSync('npm', ['config', 'get', name])}`;
  fs.writeFileSync(join(home, '.npmrc'), ['registry', 'cafile'].map(setting).join('').replace('cafile=null', ''));
  if (user.uid) execFileSync('chown', ['-R', `${NOBODY}:${NOBODY}`, home]);
});
after(() => fs.rmSync(home, { recursive: true }));

function optionsFor(version) {
  const inherited = Object.entries(cleanEnvironment()).filter(([name]) => !/^npm_/i.test(name));
  const env = { ...Object.fromEntries(inherited), HOME: home, PATH: `${home}/${version}:${PATH}` };
  return { ...user, cwd, env, encoding: 'utf8' };
}

// Each installation builds the program, which takes minutes.
for (const version of isLong ? VERSIONS : VERSIONS.slice(-1))
  it(`npm ${version} installs the program from git`, { timeout }, async () => {
    fs.rmSync(join(home, '.local'), { recursive: true, force: true });
    const script = blocksOf('getting-started/install.md', 'npm, from git').join('');
    assert.ok(fs.readFileSync(join(root, 'README.md'), 'utf8').includes(script.split('\n')[0]));
    const port = await freePorts([0, 1, 10, 11, 20, 21]);
    const all = `npm --version\n${script}coffer trial-cluster -data="$(mktemp -d -p ~)" -base-port=${port} -exit-when-ready`;
    const output = execFileSync('bash', ['-ec', all], optionsFor(version));
    assert.equal(output.split('\n')[0], version);
    assert.match(output, /^Coffer v[^]*VAULT_TOKEN=/m);
    assert.ok(!fs.existsSync(join(cwd, 'node_modules')), 'the checkout is left alone');
  });

it("npm start under npm 12 uses the machine's Node, and keeps a secret over a restart", { timeout }, async () => {
  const port = await freePorts([0, 1, 10, 11, 20, 21]);
  async function whileStarted(...request) {
    const npm = spawn('npm', ['start', '--', `-base-port=${port}`], optionsFor(VERSIONS.at(-1)));
    const closed = once(npm, 'close');
    let output = '';
    for (const stream of [npm.stdout, npm.stderr]) stream.on('data', (data) => (output += data));
    const printedToken = () => {
      if (npm.exitCode !== null) throw new Hopeless(output);
      return /VAULT_TOKEN=([\w.-]+)\s/.exec(output)?.[1];
    };
    try {
      const token = await eventually('the root token', printedToken, timeout);
      return await must({ url: `http://127.0.0.1:${port}`, token }, ...request);
    } finally {
      npm.kill();
      await closed;
    }
  }
  await whileStarted('POST', 'secret/data/app', { data: { password: 'hunter2' } });
  assert.deepEqual((await whileStarted('GET', 'secret/data/app')).data.data, { password: 'hunter2' });
  assert.equal(fs.realpathSync(join(cwd, 'node_modules/node/bin/node')), join(home, VERSIONS.at(-1), 'node'));
});

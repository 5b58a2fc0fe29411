/**
 * `build.mjs COMMIT DIRECTORY [--source-maps]` builds a commit. `programOf` runs it under a lock.
 *
 * If this checkout has the locked version of each package that the release runs with, it is only bundled, without the
 * web UI and without the network. Otherwise it gets its own `npm ci` and full build.
 */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { extract } from './releases.mjs';

const root = join(import.meta.dirname, '../..');
const BUNDLER = /^node_modules\/@?esbuild(\/|$)/;
const NODE = 'node_modules/node';

const lockOf = (directory) =>
  Object.entries(JSON.parse(fs.readFileSync(join(directory, 'package-lock.json'), 'utf8')).packages).filter(([path]) =>
    path.includes('node_modules/'),
  );
const identify = (path, { version }) => `${path.split('node_modules/').at(-1)}@${version}`;

/** Hard links, since the program rejects packages whose real path is outside its tree. Omits nested packages. */
function linkPackage(from, to) {
  fs.mkdirSync(to, { recursive: true });
  for (const entry of fs.readdirSync(from, { withFileTypes: true })) {
    if (entry.name === 'node_modules') continue;
    (entry.isDirectory() ? linkPackage : linkFile)(join(from, entry.name), join(to, entry.name));
  }
}

function linkFile(from, to) {
  try {
    fs.linkSync(from, to);
  } catch (error) {
    if (!['EXDEV', 'EPERM'].includes(error.code)) throw error;
    fs.copyFileSync(from, to);
  }
}

/** @returns {boolean} false, with nothing done, if the lock files disagree */
function reusePackages(tree) {
  const installed = new Map(lockOf(root).map(([path, entry]) => [identify(path, entry), join(root, path)]));
  const needed = lockOf(tree).filter(([path, { dev }]) => path !== NODE && (!dev || BUNDLER.test(path)));
  if (needed.some(([path, entry]) => !entry.link && !installed.has(identify(path, entry)))) return false;
  for (const [path, entry] of needed) {
    const [from, to] = [installed.get(identify(path, entry)), join(tree, path)];
    fs.mkdirSync(dirname(to), { recursive: true });
    if (entry.link) fs.symlinkSync(relative(dirname(to), join(tree, entry.resolved)), to);
    else if (!entry.optional || fs.existsSync(from)) linkPackage(from, to);
  }
  linkPackage(join(root, NODE), join(tree, NODE));
  return true;
}

function build(tree) {
  const run = (program, ...args) => execFileSync(program, args, { cwd: tree, stdio: ['ignore', 2, 2] });
  if (reusePackages(tree)) {
    fs.writeFileSync(join(tree, 'apps/ui/build.mjs'), '');
    fs.cpSync(join(tree, 'apps/ui/index.html'), join(tree, 'apps/ui/dist/site/index.html'));
    run(process.execPath, 'apps/cli/build.mjs');
  } else {
    console.error('This release needs other packages than the checkout has. Installing them needs the network.');
    run('npm', 'ci', '--include=dev', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund');
    linkPackage(join(root, NODE, 'bin'), join(tree, NODE, 'bin'));
    run('npm', 'run', 'build');
  }
}

/** Older commits build none. @param {string} tree */
function enableSourceMaps(tree) {
  const file = join(tree, 'apps/cli/build.mjs');
  const script = fs.readFileSync(file, 'utf8');
  fs.writeFileSync(file, script.replace('bundle: true,', "$& sourcemap: 'external', sourcesContent: false,"));
}

const [commit, directory, flag] = process.argv.slice(2);
if (!fs.existsSync(directory)) {
  // Not in place: below a node_modules, esbuild ignores tsconfig.json.
  const tree = fs.mkdtempSync(join(tmpdir(), 'coffer-release-'));
  const partial = `${directory}.partial`;
  try {
    extract({ commit }, tree);
    if (flag === '--source-maps') enableSourceMaps(tree);
    build(tree);
    fs.chmodSync(tree, 0o755);
    fs.rmSync(partial, { recursive: true, force: true });
    execFileSync('mv', [tree, partial]);
    fs.renameSync(partial, directory);
  } finally {
    fs.rmSync(tree, { recursive: true, force: true });
  }
}

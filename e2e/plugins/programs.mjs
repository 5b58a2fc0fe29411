/** The plugins of the tests. Go's own cache keeps what was compiled, and `go build` relinks only what has changed. */
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { warningsFrom } from '../harness/call.mjs';
import { cleanEnvironment } from '../harness/cluster.mjs';
import { root } from '../harness/program.mjs';

export const built = join(root, 'node_modules/.cache/test-plugins');

/** For the `skip` option of a test. */
export const skipWithoutGo = spawnSync('go', ['version']).status !== 0 && '"go" is not installed';

/** Those of most tests. They share most of their packages; the Google Cloud engine has its own set-up. */
const USUAL = ['secrets', 'auth', 'database', 'openbao', 'kv', 'redis'];

/** No optimization and no debug information. The standard library keeps the flags that other Go tests build it with. */
export const QUICK = ['-gcflags=all=-N -l -dwarf=false', '-gcflags=std=', '-ldflags=-s -w'];

/** The first build downloads modules. Tests that run at the same time wait for one build, by the lock. */
export function buildPlugins(names = USUAL, flags = QUICK) {
  if (skipWithoutGo) return;
  mkdirSync(built, { recursive: true });
  const build = ['go', 'build', ...flags, '-o', `${built}/`, ...names.map((name) => `./cmd/${name}`)];
  execFileSync('flock', [`${built}.lock`, ...build], {
    cwd: join(import.meta.dirname, 'go'),
    env: { ...cleanEnvironment(), GOFLAGS: '-mod=readonly -buildvcs=false', GOGC: '400' },
    stdio: 'inherit',
  });
}

/** A new plugin directory with copies of these programs. */
export function pluginDirectory(...names) {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'coffer-plugins-')));
  for (const name of names) copyFileSync(join(built, name), join(directory, name));
  return directory;
}

export const sha256Of = (directory, name) =>
  createHash('sha256')
    .update(readFileSync(join(directory, name)))
    .digest('hex');

/** Ids of the processes whose command line names the directory: plugins, and their watchdogs. */
export function processesOf(directory) {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && commandLineOf(name).includes(directory))
    .map(Number);
}

/** Vault leaves its plugins running when it ends. Only the caller has run programs from this directory. */
export function removeDirectory(directory) {
  for (const pid of processesOf(directory)) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
  }
  rmSync(directory, { recursive: true });
}

function commandLineOf(pid) {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
  } catch (error) {
    if (error.code === 'ENOENT' || error.code === 'ESRCH') return '';
    throw error;
  }
}

/** Flags that give a development server the directory, and register nothing. */
export function devFlags(directory) {
  const file = join(directory, 'server.hcl');
  writeFileSync(file, `plugin_directory = "${directory}"\n`);
  return [`-config=${file}`];
}

/** Registers a program of the directory, and returns the warnings. @param {{url: string, token: string}} server */
export const register = (server, directory, type, name, command, more = {}) =>
  warningsFrom(server, 'POST', `sys/plugins/catalog/${type}/${name}`, {
    command,
    sha256: sha256Of(directory, command),
    ...more,
  });

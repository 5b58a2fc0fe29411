/** The portable tarball, installed by npm into a temporary directory. Imports only Node's own modules. */
import assert from 'node:assert/strict';
import { execSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';

export const isWindows = process.platform === 'win32';
const TIMEOUT_MS = 120_000;

/** @param {() => unknown} check @param {() => string} describeFailure */
export async function until(check, describeFailure) {
  for (const deadline = Date.now() + TIMEOUT_MS; !(await check()); await setTimeout(100))
    assert.ok(Date.now() < deadline, describeFailure());
}

/** @param {number} port @returns {Promise<boolean>} */
export const isFree = (port) =>
  new Promise((resolve) => {
    const probe = createServer().once('error', () => resolve(false));
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(true)));
  });

/** @param {number} count @returns {Promise<number>} the first of that many free ports, below the ephemeral range */
export async function freePorts(count = 1) {
  const first = 2000 + Math.floor(Math.random() * 6000);
  const free = await Promise.all(Array.from({ length: count }, (_, offset) => isFree(first + offset)));
  return free.every(Boolean) ? first : freePorts(count);
}

export class Installation {
  /** The working and home directory. On Windows, many have a space in their name. */
  folder = realpathSync.native(mkdtempSync(join(tmpdir(), isWindows ? 'coffer smoke-' : 'coffer-smoke-')));
  env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(VAULT|COFFER|NODE|npm)_/.test(name))),
    HOME: this.folder,
    USERPROFILE: this.folder,
    npm_config_update_notifier: 'false',
  };
  #stops = [];

  /** @param {string} source the absolute path of the tarball, or of an npm prefix in which it is unpacked */
  install(source) {
    const isUnpacked = statSync(source).isDirectory();
    const prefix = isUnpacked ? source : join(this.folder, 'npm prefix');
    const command = isUnpacked ? 'rebuild' : `install "${source}"`;
    execSync(`npm ${command} -g --offline --ignore-scripts --no-audit --prefix "${prefix}"`, this.#options());
    this.package = join(prefix, isWindows ? '' : 'lib', 'node_modules/coffer');
    this.bin = join(prefix, isWindows ? 'coffer.cmd' : 'bin/coffer');
  }

  /** @param {string} name @param {string} text @returns {string} its path */
  write(name, text) {
    writeFileSync(join(this.folder, name), text, { mode: 0o700 });
    return join(this.folder, name);
  }

  /** @param {string} name @returns {string} */
  read(name) {
    return readFileSync(join(this.folder, name), 'utf8');
  }

  /**
   * @param {string | string[]} args a string is split at spaces
   * @param {import('node:child_process').SpawnSyncOptions & {status?: number}} [options] `status`: the expected exit code
   * @returns {string} standard output, or standard error of an expected failure
   */
  run(args, { status = 0, ...options } = {}) {
    const result = spawnSync(...this.#command(args), { ...this.#options(options), timeout: TIMEOUT_MS });
    assert.equal(result.status, status, `coffer ${args}: ${result.error ?? ''}\n${result.stdout}${result.stderr}`);
    return (status === 0 ? result.stdout : result.stderr).trim();
  }

  /** @param {string | string[]} args @param {import('node:child_process').SpawnOptions} [options] */
  start(args, options) {
    const child = spawn(...this.#command(args), this.#options(options));
    const exited = once(child, 'exit');
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
    const stop = (signal) => {
      child.kill(signal);
      return exited;
    };
    this.#stops.push(stop);
    const printed = async (pattern) => {
      await until(
        () => pattern.test(output) || child.stdout.closed,
        () => `no ${pattern} in: ${output}`,
      );
      assert.match(output, pattern);
      return pattern.exec(output);
    };
    return { pid: child.pid, stop, printed, output: () => output };
  }

  async remove() {
    for (const stop of this.#stops.reverse()) await stop();
    await rm(this.folder, { recursive: true, maxRetries: 10 });
  }

  /** On Windows, what coffer.cmd runs: killing cmd.exe would not stop it. */
  #command(args) {
    const words = Array.isArray(args) ? args : args.split(' ');
    return isWindows
      ? [process.execPath, [join(this.package, 'lib/apps/cli/bin/coffer.cjs'), ...words]]
      : [this.bin, words];
  }

  #options(options = {}) {
    return { cwd: this.folder, encoding: 'utf8', ...options, env: { ...this.env, ...options.env } };
  }
}

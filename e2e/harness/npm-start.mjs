/** `npm start` and a second terminal, for pages that begin with them. Its ports are fixed, so it needs its own network. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cleanEnvironment } from './cluster.mjs';
import { shell } from './printed-examples.mjs';
import { Hopeless, eventually, root } from './program.mjs';

const KEEP_STATE = `source ~/state; set -a; trap '{ export -p; printf "cd %q" "$PWD"; } > ~/state' EXIT; exec 2>&1`;

/**
 * @returns {Promise<{url: string, token: string, type: (commands: string) => Promise<string>, stop: () => Promise<void>}>}
 *   `type` keeps variables and the directory between calls, and returns both output streams
 */
export async function npmStart() {
  const home = mkdtempSync(join(tmpdir(), 'coffer-start-'));
  writeFileSync(join(home, 'state'), '');
  const variables = { HOME: home, TMPDIR: home, PATH: process.env.PATH, npm_config_update_notifier: 'false' };
  const env = { ...cleanEnvironment(), ...variables, COFFER_START_SET_UP: '1' };
  const npm = spawn('npm', ['start', '--', `-data=${join(home, 'data')}`], { cwd: root, env });
  const closed = once(npm, 'close');
  let output = '';
  for (const stream of [npm.stdout, npm.stderr]) stream.on('data', (text) => (output += text));
  await eventually('the cluster is up', () => {
    if (npm.exitCode !== null) throw new Hopeless(output);
    return output.includes('Ctrl-C');
  });
  const [, token] = /VAULT_TOKEN=(\S+)/.exec(output) ?? assert.fail(output);
  return {
    url: 'http://127.0.0.1:8200',
    token,
    type: (commands) => shell(`${KEEP_STATE}\n${commands.replace('./data/', `${home}/data/`)}`, root, variables),
    async stop() {
      npm.kill('SIGTERM');
      await closed;
      rmSync(home, { recursive: true });
    },
  };
}

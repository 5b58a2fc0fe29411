/** The commands of "Set up a production cluster" run as printed, in one shell; only the ports are free ones. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { cleanEnvironment } from '../harness/cluster.mjs';
import { coffer, freePort, root } from '../harness/program.mjs';

const RUN_MS_MAX = 300_000;
const MARK = '=== step ';

/** The `sh` blocks of each numbered section, after a line that prints its number. */
function scriptOf(page) {
  return page
    .split(/^## (?=\d+\. )/m)
    .slice(1)
    .flatMap((section) => [
      `echo '${MARK}${Number.parseInt(section, 10)}'`,
      ...[...section.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, commands]) => commands),
    ])
    .join('\n');
}

/** The page's ports are 83NK, for server N and K of 0 or 1; N may be a shell variable. */
async function withFreePorts(script) {
  const free = await Promise.all(Array.from({ length: 8 }, () => freePort()));
  const table = `PORT0=(${free.slice(0, 4).join(' ')}); PORT1=(${free.slice(4).join(' ')})`;
  const moved = script
    .replaceAll(/:83([0-3])([01])\b/g, (_, server, kind) => `:${free[4 * Number(kind) + Number(server)]}`)
    .replaceAll(/:83(\$\{\w+\})([01])\b/g, (_, server, kind) => `:\${PORT${kind}[${server}]}`);
  return `${table}\n${moved}`;
}

describe('docs/getting-started/production-cluster.md', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-production-'));
  let shell;
  let output = '';
  const step = (number) => output.split(`${MARK}${number}\n`)[1].split(MARK)[0];

  function logs() {
    const at = join(folder, 'coffer-cluster/logs');
    const names = existsSync(at) ? readdirSync(at) : [];
    return names.map((name) => `--- ${name}\n${readFileSync(join(at, name), 'utf8').slice(-3000)}`).join('\n');
  }

  before(async () => {
    const page = readFileSync(join(root, 'docs/getting-started/production-cluster.md'), 'utf8');
    const script = `exec 2>&1\n${await withFreePorts(scriptOf(page))}`;
    const env = { ...cleanEnvironment(), HOME: folder, PATH: `${dirname(coffer)}:${process.env.PATH}` };
    const options = { cwd: folder, env, detached: true, stdio: ['ignore', 'pipe', 'inherit'], timeout: RUN_MS_MAX };
    shell = spawn('bash', ['--norc', '-e', '-o', 'pipefail', '-c', script], options);
    shell.stdout.setEncoding('utf8').on('data', (chunk) => (output += chunk));
    const [[code]] = await Promise.all([once(shell, 'exit'), once(shell.stdout, 'end')]);
    assert.equal(code, 0, `${output}\n${logs()}`);
  });

  after(() => {
    try {
      // After a failure, the servers are still running in the shell's process group.
      if (shell) process.kill(-shell.pid, 'SIGKILL');
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });

  it('forms a cluster of three voters', () => {
    assert.match(step(3), /Configuration is valid/);
    assert.equal(step(4).match(/^node-\d +\S+ +(leader|follower) +true$/gm).length, 3);
  });

  it('audits a read without the secret', () => {
    assert.match(step(5), /^first/m);
    assert.match(step(5), /"path": "secret\/data\/app",\s+"data": \{\s+"password": "hmac-sha256:/);
  });

  it('unseals a restarted node automatically', () => {
    assert.match(step(6), /Seal Type +transit/);
    assert.match(step(6), /Sealed +false/);
  });

  it('restores a snapshot', () => assert.match(step(7), /first\s*$/));

  it('recovers from a lost quorum', () => assert.match(step(8), /Code: 503.*no quorum\nfirst\s*$/s));

  it('restores into a new cluster', () => assert.match(step(9), /first\s*$/));

  it('fails the production check, and passes it after the remedies', () => {
    const [first, last] = step(10).split('exit code 2\n');
    const open = (text) =>
      [...text.matchAll(/^(?:FAILED|UNKNOWN) +(?!process-hardening)([\w-]+)/gm)].map(([, code]) => code);
    assert.deepEqual(open(first).sort(), ['audit', 'backup', 'quotas', 'root-tokens'], first);
    assert.deepEqual(open(last), ['backup'], last);
    assert.match(last, /same device as the data[^]*^Result: passed\. Conditions: 0\./m);
    assert.doesNotMatch(last, /A core dump would/);
  });

  it('cleans up', () => assert.equal(existsSync(join(folder, 'coffer-cluster')), false));
});

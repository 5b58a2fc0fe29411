/** What `coffer run` passes through to its program, and how it stops it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { freePort, node } from '../harness/program.mjs';
import { startCoffer } from '../harness/running-command.mjs';

let server, env;
const put = (path, data) => call(server.url, 'PUT', `secret/data/${path}`, { token: 'root', body: { data } });
const start = (args, options) => startCoffer(['run', '-path=secret/app', ...args], { env, cwd: env.HOME, ...options });

before(async () => {
  server = await startDevServer();
  const home = join(server.folder, 'home');
  mkdirSync(home);
  env = { PATH: process.env.PATH, HOME: home, TMPDIR: home, VAULT_ADDR: server.url, VAULT_TOKEN: 'root' };
  await put('app', { KEY: 'value' });
});
after(() => server?.stop());

it("adds the secrets to the caller's environment, and writes no file", async () => {
  const own = { ...env, KEY: 'old', NODE_OPTIONS: '--max-old-space-size=4096' };
  const { stdout } = await start(['--', node, '-p', 'JSON.stringify(process.env)'], { env: own }).ended;
  assert.deepEqual(JSON.parse(stdout), { ...own, KEY: 'value' });
  assert.deepEqual(readdirSync(env.HOME), []);
});

it('passes arguments, input, output and the exit code', async () => {
  const script = 'printf "%s|" "$@" >&2; cat; exit 42';
  const { child, ended } = start(['--', 'sh', '-c', script, 'sh', '-h', '-format=x', '', '$KEY *', '--']);
  const input = 'line\n'.repeat(200_000);
  child.stdin.end(input);
  assert.deepEqual(await ended, { code: 42, signal: null, stdout: input, stderr: '-h|-format=x||$KEY *|--|' });
});

it('says why a program cannot start', async () => {
  const large = Array.from({ length: 8 }, (_, index) => `large${index}`);
  for (const path of large) await put(path, Object.fromEntries(large.map((key) => [path + key, 'x'.repeat(100_000)])));
  for (const [args, expected, message] of [
    [['echo $KEY'], 127, /"echo \$KEY": command not found/],
    [['/etc/passwd'], 126, /permission denied/],
    [[...large.map((path) => `-path=secret/${path}`), 'true'], 126, /together exceed/],
    [['-output-policy', 'true'], 1, /not a single request/],
    [[], 1, /Give the command/],
    [['-watch-interval=1s', 'true'], 1, /needs -watch/],
    [['-path=secret/data/app', 'true'], 2, /leave out "data\/"/],
  ]) {
    const { code, stderr } = await start(args).ended;
    assert.match(stderr, message);
    assert.equal(code, expected);
  }
});

const SIGNALS = ['SIGINT', 'SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGQUIT', 'SIGTERM'];
const REPORT_SIGNALS = `for (const name of ${JSON.stringify(SIGNALS)}) process.on(name, () => console.log(name));
process.stdin.on('data', () => process.exit(7));
console.log('ready', String(process.ppid), String(process.stdin.isTTY && process.stdout.isTTY));`;

it('forwards each signal once, and leaves the decision to the program', async () => {
  const { child, ended, printed } = start([node, '-e', REPORT_SIGNALS]);
  await printed(/ready/);
  for (const signal of SIGNALS) {
    child.kill(signal);
    await printed(new RegExp(signal));
  }
  child.stdin.end('\n');
  const { code, stdout } = await ended;
  assert.deepEqual([code, stdout.match(/SIG\w+/g)], [7, SIGNALS]);
});

it('leaves the program its terminal, where Ctrl-C arrives once', async () => {
  const { child, ended, printed } = start([node, '-e', REPORT_SIGNALS], { terminal: true });
  const [, parent] = await printed(/ready (\d+) true/);
  child.stdin.write('\x03');
  await printed(/SIGINT/);
  // A forwarded SIGINT would come before it.
  process.kill(Number(parent), 'SIGTERM');
  await printed(/SIGTERM/);
  child.stdin.write('\n');
  const { code, stdout } = await ended;
  assert.deepEqual([code, stdout.match(/SIG\w+/g)], [7, ['SIGINT', 'SIGTERM']]);
});

it('reports the signal that ended the program', async () => {
  assert.equal((await start(['sh', '-c', 'kill -KILL $$']).ended).code, 137);
  assert.equal((await start(['sh', '-c', 'kill -INT $$']).ended).signal, 'SIGINT');
});

it('can be interrupted while the server does not respond', async (t) => {
  const silent = createServer((socket) => socket.resume()).listen(await freePort(), '127.0.0.1');
  t.after(() => silent.close());
  await once(silent, 'listening');
  const address = `http://127.0.0.1:${silent.address().port}`;
  const { child, ended } = start(['echo'], { env: { ...env, VAULT_ADDR: address, VAULT_CLIENT_TIMEOUT: '1h' } });
  await once(silent, 'connection');
  child.kill('SIGINT');
  assert.deepEqual(await ended, { code: 130, signal: null, stdout: '', stderr: '' });
});

it('waits for a server below a shell to free its port, at a restart and after SIGTERM', async () => {
  await put('watched', { OLD: '1' });
  const listen = `process.on('SIGTERM', () => setTimeout(() => process.exit(console.log('stopped')), 500));
net.createServer().listen(${await freePort()}, '127.0.0.1', () => console.log(process.env.OLD, process.env.NEW));`;
  const flags = ['-watch', '-watch-interval=1s', '-path=secret/watched'];
  const { child, ended, printed } = start([...flags, 'sh', '-c', '"$0" -e "$1"; true', node, listen]);
  await printed(/1 undefined/);
  await put('watched', { NODE_OPTIONS: '--version' });
  await printed(/keeps its current values.*NODE_OPTIONS/);
  await put('watched', { NEW: '2' });
  await printed(/undefined 2/);
  child.kill();
  const { code, stdout } = await ended;
  assert.deepEqual([code, stdout], [143, '1 undefined\nstopped\nundefined 2\nstopped\n']);
});

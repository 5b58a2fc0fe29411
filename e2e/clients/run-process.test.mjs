/** What `coffer run` passes through to its program, and how it stops it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { after, before, it } from 'node:test';
import { processTable } from '../../libs/base/child-process/dist/process-table.js';
import { call, startDevServer } from '../harness/cluster.mjs';
import { eventually, freePort, node } from '../harness/program.mjs';
import { startCoffer } from '../harness/running-command.mjs';

let server, env;
const put = (path, data) => call(server.url, 'PUT', `secret/data/${path}`, { token: 'root', body: { data } });
const start = (args, options) => startCoffer(['run', '-path=secret/app', ...args], { env, cwd: env.HOME, ...options });

function script(name, text) {
  writeFileSync(join(server.folder, name), text, { mode: 0o700 });
  return join(server.folder, name);
}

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

it('becomes the program, which inherits no more than a child process would', async () => {
  // It has no shebang. A shell would clear the signal mask, so grep is also run directly.
  const { child, ended } = start([script('plain', 'echo $$; ls /proc/$$/fd')]);
  const asChild = await start(['-watch', 'sh', join(server.folder, 'plain')]).ended;
  assert.equal((await ended).stdout, asChild.stdout.replace(/\d+/, child.pid));
  const files = ['status', 'fdinfo/0', 'fdinfo/1', 'fdinfo/2'].map((name) => `/proc/self/${name}`);
  const state = ['grep', '-E', '^(SigBlk|SigIgn|flags)', ...files];
  assert.deepEqual(await start(state).ended, await start(['-watch', ...state]).ended);
});

it('says why a program cannot start', async () => {
  const large = Array.from({ length: 8 }, (_, index) => `large${index}`);
  for (const path of large) await put(path, Object.fromEntries(large.map((key) => [path + key, 'x'.repeat(100_000)])));
  for (const [args, expected, message] of [
    [['echo $KEY'], 127, /"echo \$KEY": command not found/],
    [[script('lost', '#!/none\n')], 127, /lost": command not found/],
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
  const { child, ended, printed } = start(['-watch', node, '-e', REPORT_SIGNALS]);
  await printed(/ready/);
  for (const signal of SIGNALS) {
    child.kill(signal);
    await printed(new RegExp(signal));
  }
  child.stdin.end('\n');
  const { code, stdout } = await ended;
  assert.deepEqual([code, stdout.match(/SIG\w+/g)], [7, SIGNALS]);
});

/** The supervisor comes last, so that the result does not depend on how fast this process is. */
function signalAll(root, signal) {
  for (const { pid, parentPid } of processTable()) if (parentPid === root) signalAll(pid, signal);
  process.kill(root, signal);
}
const SENDERS = { 'the group': (pid, signal) => process.kill(-pid, signal), 'every process': signalAll };

for (const [target, send] of Object.entries(SENDERS))
  for (const prefix of [[], ['setsid']])
    it(`delivers a signal to ${target} once to "${[...prefix, 'node'].join(' ')}"`, async () => {
      const { child, ended, printed } = start(['-watch', ...prefix, node, '-e', REPORT_SIGNALS]);
      await printed(/ready/);
      child.kill('SIGHUP');
      await printed(/SIGHUP/);
      send(child.pid, 'SIGINT');
      await printed(/SIGINT/);
      // A repeated SIGINT would come before it.
      child.kill('SIGTERM');
      await printed(/SIGTERM/);
      child.stdin.end('\n');
      assert.deepEqual((await ended).stdout.match(/SIG\w+/g), ['SIGHUP', 'SIGINT', 'SIGTERM']);
    });

it('leaves the program its terminal, where Ctrl-C arrives once', async () => {
  const { child, ended, printed } = start(['-watch', node, '-e', REPORT_SIGNALS], { terminal: true });
  const [, parent] = await printed(/ready (\d+) true/);
  process.kill(Number(parent), 'SIGHUP');
  await printed(/SIGHUP/);
  child.stdin.write('\x03');
  await printed(/SIGINT/);
  // A forwarded SIGINT would come before it.
  process.kill(Number(parent), 'SIGTERM');
  await printed(/SIGTERM/);
  child.stdin.write('\n');
  const { code, stdout } = await ended;
  assert.deepEqual([code, stdout.match(/SIG\w+/g)], [7, ['SIGHUP', 'SIGINT', 'SIGTERM']]);
});

it('reports the signal that ended the program', async () => {
  assert.equal((await start(['-supervise', 'sh', '-c', 'kill -KILL $$']).ended).code, 137);
  assert.equal((await start(['-supervise', 'sh', '-c', 'kill -INT $$']).ended).signal, 'SIGINT');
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

/** A server with one secret. @returns the environment for it, and the paths of its requests */
async function mockServer(t, secret) {
  const paths = [];
  const mock = createHttpServer(({ url }, response) => {
    paths.push(url);
    const body = url === '/v1/secret/app' ? secret : { data: { type: 'database', path: 'secret/', ttl: 0 } };
    response.writeHead(200, { 'Content-Type': 'application/json' }).end(JSON.stringify(body));
  }).listen(await freePort(), '127.0.0.1');
  t.after(() => mock.close());
  await once(mock, 'listening');
  return { paths, env: { ...env, VAULT_ADDR: `http://127.0.0.1:${mock.address().port}` } };
}

it('writes all warnings before it becomes the program', async (t) => {
  const warnings = Array.from({ length: 10_000 }, (_, index) => `warning-${index}`.padEnd(60, '.'));
  const mock = await mockServer(t, { data: {}, warnings });
  const { stderr } = await start(['true'], { env: { ...mock.env, VAULT_FORMAT: 'json' } }).ended;
  assert.equal(stderr.match(/warning-/g).length, warnings.length);
});

it('offers -keep-leases, which keeps them only if the program succeeds', async (t) => {
  const mock = await mockServer(t, { data: { password: 'a' }, lease_id: 'secret/app/1', lease_duration: 3600 });
  for (const [args, isRevoked, message] of [
    [['true'], true, /use -keep-leases/],
    [['-keep-leases', 'true'], false, /secret\/app\/1 is kept/],
    [['-keep-leases', 'false'], true, /^$/],
  ]) {
    assert.match((await start(args, { env: mock.env, terminal: true }).ended).stdout, message);
    assert.equal(
      mock.paths.splice(0).some((path) => path.includes('revoke')),
      isRevoked,
    );
  }
});

it("does not repeat the group's signal under the agent's exec", async () => {
  // A slow agent can only make this pass: a second signal ends the program while it shuts down.
  const program = `process.once('SIGTERM', () => setTimeout(() => process.exit(console.log('clean')), 700));
setInterval(() => {}, 1000); console.log('program ready');`;
  const config = {
    auto_auth: { method: [{ type: 'token_file', config: { token_file_path: script('token', 'root') } }] },
    env_template: { name: 'KEY', contents: '{{ with secret "secret/app" }}{{ .Data.data.KEY }}{{ end }}' },
    exec: { command: [node, '-e', program] },
  };
  const file = script('agent.json', JSON.stringify(config));
  const { child, ended, printed } = startCoffer(['agent', `-config=${file}`], { env });
  await printed(/program ready/);
  await eventually(
    'the sentinels',
    () => processTable().filter(({ parentPid }) => parentPid === child.pid).length === 3,
  );
  process.kill(-child.pid, 'SIGTERM');
  assert.match((await ended).stdout, /^clean$/m);
});

it('names all protected and unexpected variables, in "run" and "kv export"', async () => {
  await put('risky', { BROWSER: 'none', BUNDLE_PATH: 'a/b', NODE_OPTIONS: '', OTHER: '' });
  const project = { address: server.url, expected_variables: ['BROWSER', 'BUNDLE_PATH'] };
  const options = { env: { ...env, COFFER_PROJECT: script('project.json', JSON.stringify(project)) } };
  for (const command of [
    'run -allow-env=NONE -path=secret/risky true',
    'kv export -allow-env=NONE -target=compose secret/risky',
  ]) {
    const namedWith = async (allowed) => {
      const { code, stderr } = await startCoffer(command.replace('NONE', allowed).split(' '), options).ended;
      return [code, String(stderr.match(/(?<=sets ")\w+/g))];
    };
    assert.deepEqual(await namedWith('NONE'), [1, 'BROWSER,BUNDLE_PATH,NODE_OPTIONS,OTHER']);
    assert.deepEqual(await namedWith('BROWSER,BUNDLE_PATH,NODE_OPTIONS,OTHER'), [0, 'null']);
  }
});

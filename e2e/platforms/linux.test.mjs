/** The portable package on Linux with glibc, where its entry point keeps the shell launcher's protections. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, globSync, openSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { after, before, it } from 'node:test';
import { freePort, node } from '../harness/program.mjs';
import { Installation } from './installation.mjs';
import { assertSmokePasses, tarball } from './run-smoke.mjs';

const PATH = `${dirname(node)}:${process.env.PATH}`;
const coffer = new Installation();
coffer.env.PATH = PATH;
before(async () => coffer.install(await tarball()));
after(() => coffer.remove());

const proc = ({ pid }, file) => readFileSync(`/proc/${pid}/${file}`, 'utf8');

async function devServer(env) {
  const address = `127.0.0.1:${await freePort()}`;
  const server = coffer.start(`server -dev -dev-listen-address=${address}`, { env });
  await server.printed(/Root Token/);
  coffer.env.VAULT_ADDR = `http://${address}`;
  return server;
}

it('passes the smoke test', () => assertSmokePasses([node], { PATH }));

it('has native modules for each platform, and no Node, scripts or dependencies', () => {
  const { scripts, dependencies } = JSON.parse(readFileSync(join(coffer.package, 'package.json'), 'utf8'));
  assert.deepEqual([scripts, dependencies], [undefined, undefined]);
  const count = (pattern) => globSync(`lib/node_modules/${pattern}`, { cwd: coffer.package }).length;
  assert.equal(count('node'), 0);
  assert.equal(count('bcrypt/prebuilds/{linux,darwin,win32}-{x64,arm64}'), 6);
  assert.equal(count('classic-level/prebuilds/{linux-x64,linux-arm64,darwin-x64+arm64,win32-x64}'), 4);
});

it('rejects an old Node', () => {
  const old = coffer.write('old.cjs', 'Object.defineProperty(process.versions, "node", { value: "24.24.0" })');
  assert.match(coffer.run('version', { env: { NODE_OPTIONS: `--require "${old}"` }, status: 1 }), /is not supported/);
});

it('calls itself vault through a link of that name', () => {
  const vault = join(coffer.folder, 'vault');
  symlinkSync(coffer.bin, vault);
  for (const command of ['kv', 'operator'])
    assert.match(execFileSync(vault, [command, '-h'], { env: coffer.env }).toString(), /^Usage: vault /);
});

it('becomes a hardened server under the same PID, and closes the debugger', async () => {
  const debuggerAddress = `127.0.0.1:${await freePort()}`;
  const server = await devServer({ NODE_OPTIONS: `--inspect=${debuggerAddress}` });
  await assert.rejects(fetch(`http://${debuggerAddress}/json`));
  assert.match(proc(server, 'limits'), /Max core file size +0 +0 /);
  assert.match(proc(server, 'environ'), /MALLOC_PERTURB_=255/);
  assert.deepEqual(await server.stop('SIGINT'), [0, null]);
});

it('runs a short command without a restart, debugger or memory in core dumps', async (test) => {
  const api = createServer().listen(0, '127.0.0.1');
  test.after(() => api.close().closeAllConnections());
  await once(api, 'listening');
  const command = coffer.start(`read -address=http://127.0.0.1:${api.address().port} a`);
  const [, response] = await once(api, 'request');
  assert.equal(proc(command, 'cmdline').split('\0')[1], coffer.bin);
  assert.equal(proc(command, `task/${command.pid}/children`), '');
  assert.match(proc(command, 'coredump_filter'), /^0+\n/);
  process.kill(command.pid, 'SIGUSR1');
  response.end('{"data":{"key":"responded"}}');
  await command.printed(/responded/);
  assert.doesNotMatch(command.output(), /Debugger|inspector/);
});

it('keeps a descriptor that an argument names across a restart', async () => {
  await devServer();
  const file = openSync(coffer.write('value', 'from descriptor'));
  const stdio = ['ignore', 'pipe', 'pipe', file];
  coffer.run('kv put secret/a key=@/dev/fd/3', { env: { NODE_OPTIONS: '--no-warnings' }, stdio });
  closeSync(file);
  assert.equal(coffer.run('kv get -field=key secret/a'), 'from descriptor');
});

it('needs LevelDB only for Raft', async () => {
  rmSync(join(coffer.package, 'lib/node_modules/classic-level/prebuilds'), { recursive: true });
  await devServer();
  coffer.run('kv put secret/a key=value');
  const raft = `server -dev -dev-data=data -dev-listen-address=127.0.0.1:${await freePort()}`;
  assert.match(coffer.run(raft, { status: 1 }), /Raft storage needs LevelDB/);
});

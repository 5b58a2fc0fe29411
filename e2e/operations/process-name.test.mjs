/** Runbooks, sidecars and preStop hooks find the server by its name, and signal it. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { call, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually } from '../harness/program.mjs';

const pidsOf = (program, ...args) => spawnSync(program, args, { encoding: 'utf8' }).stdout.split(/\s+/).map(Number);

describe('the process name', { skip: process.platform !== 'linux' && 'needs Linux' }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-name-'));
  after(() => rmSync(folder, { recursive: true }));

  for (const [name, other] of [
    ['vault', 'coffer'],
    ['coffer', 'vault'],
  ])
    it(`is ${name} for a server that was called so, which survives SIGHUP and a preStop hook`, async (t) => {
      const own = mkdtempSync(join(folder, 'bin-'));
      const program = join(own, name);
      symlinkSync(coffer, program);
      const server = await startDevServer({
        command: [program, 'server'],
        flags: [`-log-file=${join(own, other)}`],
        env: { KUBERNETES_SERVICE_HOST: '127.0.0.1' },
      });
      t.after(() => server.stop());
      const { pid } = server.process;
      assert.ok(pidsOf('pidof', name).includes(pid));
      assert.ok(!pidsOf('pidof', other).includes(pid));
      assert.equal(readFileSync(`/proc/${pid}/comm`, 'utf8'), `${name}\n`);
      assert.ok(readFileSync(`/proc/${pid}/cmdline`, 'utf8').startsWith(`${name} server -dev `));

      // SIGHUP would end a CLI command, such as one that an agent's template runs.
      const env = { ...process.env, VAULT_ADDR: server.url, VAULT_TOKEN: 'root' };
      const monitor = spawn(program, ['monitor'], { env });
      t.after(() => monitor.kill());
      let output = '';
      monitor.stdout.on('data', (text) => (output += text));
      await eventually('the status line of SIGUSR2', () => process.kill(pid, 'SIGUSR2') && output !== '');
      assert.ok(!pidsOf('pidof', name).includes(monitor.pid));
      monitor.kill();
      process.kill(pid, 'SIGHUP');
      assert.equal((await call(server.url, 'GET', 'sys/health')).status, 200);

      // An unfinished request keeps the shutdown going until the kubelet's SIGTERM has arrived.
      const headers = { 'x-vault-token': 'root', expect: '100-continue' };
      const write = request(`${server.url}/v1/cubbyhole/a`, { method: 'PUT', headers, agent: false });
      await once(write, 'continue');
      process.kill(pid, 'SIGTERM');
      await eventually('the shutdown', () => server.process.log.includes('shutdown triggered'));
      process.kill(pid, 'SIGTERM');
      await eventually('the signal', () => /^ShdPnd:\s+0+$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8')));
      const [response] = await once(write.end('{"a":"b"}'), 'response');
      assert.equal(response.resume().statusCode, 204);
    });
});

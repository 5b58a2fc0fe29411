/** What somebody on the same machine can do to a server's process, and see of its files. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ServerProcess, call, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually, freePort, node, pause, serverCommand } from '../harness/program.mjs';

/** All that end a process by default and are not meant to. */
const SIGNALS = ['USR1', 'USR2', 'HUP', 'ALRM', 'VTALRM', 'PROF', 'IO', 'PWR', 'STKFLT', 'XCPU', 'PIPE', 'XFSZ'];

/** Ports that a process listens on. */
function listeningPorts(pid) {
  const sockets = readdirSync(`/proc/${pid}/fd`).flatMap((fd) => {
    try {
      return /^socket:\[(\d+)\]$/.exec(readlinkSync(`/proc/${pid}/fd/${fd}`))?.[1] ?? [];
    } catch {
      return []; // closed meanwhile
    }
  });
  const listening = '0A';
  return ['tcp', 'tcp6'].flatMap((family) =>
    readFileSync(`/proc/${pid}/net/${family}`, 'utf8')
      .split('\n')
      .map((line) => line.trim().split(/\s+/))
      .filter((columns) => columns[3] === listening && sockets.includes(columns[9]))
      .map((columns) => parseInt(columns[1].split(':')[1], 16)),
  );
}

const modeOf = (path) => (statSync(path).mode & 0o777).toString(8);

describe('a server of which one of two ports is taken', () => {
  it('says so and ends', async () => {
    const taken = createServer().listen(0, '127.0.0.1');
    await once(taken, 'listening');
    const folder = mkdtempSync(join(tmpdir(), 'coffer-process-'));
    try {
      const addresses = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${taken.address().port}`];
      const listener = addresses.map((address) => ({ tcp: { address, tls_disable: true } }));
      writeFileSync(join(folder, 'server.json'), JSON.stringify({ storage: { inmem: {} }, listener }));
      const [command, ...args] = [...serverCommand(), `-config=${join(folder, 'server.json')}`];
      const { status, stderr } = spawnSync(command, args, { encoding: 'utf8', timeout: 60_000 });
      assert.deepEqual(
        [status, stderr],
        [1, `Error starting the listener: ${addresses[1]} is in use by another process\n`],
      );
    } finally {
      taken.close();
      rmSync(folder, { recursive: true });
    }
  });
});

describe('a server with its data in a folder that others can read', () => {
  let folder;
  let server;
  let url;
  let ports;
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-process-'));
    chmodSync(folder, 0o755);
    mkdirSync(join(folder, 'data'), { mode: 0o755 });
    ports = [await freePort(), await freePort()];
    url = `http://127.0.0.1:${ports[0]}`;
    writeFileSync(
      join(folder, 'server.json'),
      JSON.stringify({
        storage: { raft: { path: join(folder, 'data'), node_id: 'one' } },
        listener: [
          {
            tcp: {
              address: `127.0.0.1:${ports[0]}`,
              cluster_address: `127.0.0.1:${ports[1]}`,
              tls_disable: true,
            },
          },
        ],
        api_addr: url,
        cluster_addr: `https://127.0.0.1:${ports[1]}`,
        pid_file: join(folder, 'pid'),
      }),
    );
    // as an editor's terminal has them
    const env = { NODE_OPTIONS: '--inspect=127.0.0.1:0', NODE_DEBUG: 'http', CANARY: 'canary-of-the-environment' };
    const command = ['sh', '-c', 'umask 022; ulimit -c unlimited; exec "$@"', 'sh', ...serverCommand()];
    server = new ServerProcess([...command, `-config=${join(folder, 'server.json')}`], join(folder, 'log'), env);
    await eventually('the server answers', async () => {
      if (!server.alive) throw new Error(server.log);
      return (await call(url, 'GET', 'sys/seal-status')).status === 200;
    });
    const { body } = await call(url, 'PUT', 'sys/init', { body: { secret_shares: 1, secret_threshold: 1 } });
    await call(url, 'PUT', 'sys/unseal', { body: { key: body.keys_base64[0] } });
    await eventually('it is active', async () => (await call(url, 'GET', 'sys/health')).status === 200);
  });
  after(async () => {
    if (server?.alive) await server.end();
    rmSync(folder, { recursive: true, force: true });
  });

  it('stays unsealed whatever signal it gets, and opens no debugger', async () => {
    for (const signal of SIGNALS) {
      server.signal(`SIG${signal}`);
      await pause(20);
    }
    await eventually('the log tells of SIGUSR2', async () => server.log.includes('SIGUSR2'));
    assert.equal((await call(url, 'GET', 'sys/health')).status, 200);
    assert.deepEqual(listeningPorts(server.pid).sort(), [...ports].sort());
    assert.ok(!server.log.includes('canary'), 'the log holds the environment');
  });

  it('leaves no memory in core dumps', () => {
    assert.match(readFileSync(`/proc/${server.pid}/limits`, 'utf8'), /Max core file size +0 +0 /);
    assert.match(readFileSync(`/proc/${server.pid}/coredump_filter`, 'utf8'), /^0+\n$/);
  });

  it('keeps its files to itself, but for the one that tells its number', () => {
    assert.equal(modeOf(join(folder, 'data')), '700');
    for (const entry of readdirSync(join(folder, 'data'), { recursive: true, withFileTypes: true })) {
      const path = join(entry.parentPath, entry.name);
      assert.match(modeOf(path), /^[67]00$/, path);
    }
    assert.equal(modeOf(join(folder, 'pid')), '644');
  });

  it(
    'can go back to its data after root has migrated it',
    { skip: process.getuid() !== 0 && 'needs root' },
    async () => {
      await server.end();
      assert.ok(!existsSync(join(folder, 'pid')), 'its number outlives the process');
      const NOBODY = 65534;
      mkdirSync(join(folder, 'copy'));
      for (const name of ['data', 'copy']) execFileSync('chown', ['-R', String(NOBODY), join(folder, name)]);
      const end = (which, name) =>
        `storage_${which} "raft" {\n  path = "${join(folder, name)}"\n  node_id = "one"\n}\n`;
      writeFileSync(
        join(folder, 'migrate.hcl'),
        `${end('source', 'data')}${end('destination', 'copy')}cluster_addr = "https://127.0.0.1:${ports[1]}"\n`,
      );
      const { status, stderr } = spawnSync(coffer, ['operator', 'migrate', `-config=${join(folder, 'migrate.hcl')}`], {
        encoding: 'utf8',
        timeout: 30_000,
      });
      assert.equal(status, 0, stderr);
      for (const name of ['data', 'copy'])
        for (const file of readdirSync(join(folder, name)))
          assert.equal(statSync(join(folder, name, file)).uid, NOBODY, join(name, file));
    },
  );
});

/** Tells which packages it could load, and how it was refused the others; first in a thread, then by itself. */
const PROBE = `
import { createRequire } from 'node:module';
import { Worker, isMainThread } from 'node:worker_threads';
const require = createRequire(import.meta.url);
const told = [];
for (const name of process.argv.slice(2))
  for (const load of [(name) => import(name), require])
    try {
      const loaded = await load(name);
      told.push(name + ': ' + (loaded.default ?? loaded));
    } catch (error) {
      told.push(name + ': ' + error.code);
    }
if (isMainThread) await new Promise((resolve) => new Worker(new URL(import.meta.url), { argv: process.argv.slice(2) }).on('exit', resolve));
console.log(told.join('\\n'));
`;

describe('a checkout in a folder that others write to', () => {
  let folder;
  let home;
  const plant = (place, name, manifest) => {
    mkdirSync(join(place, name), { recursive: true });
    writeFileSync(join(place, name, 'index.js'), 'module.exports = "loaded";');
    if (manifest !== undefined) writeFileSync(join(place, name, 'package.json'), manifest);
  };
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-planted-'));
    home = join(folder, 'home');
    // The program is a probe; what starts it is the real thing.
    const checkout = join(folder, 'checkout');
    cpSync(dirname(coffer), join(checkout, 'apps/cli/bin'), { recursive: true });
    mkdirSync(join(checkout, 'apps/cli/dist/bundle'), { recursive: true });
    writeFileSync(join(checkout, 'apps/cli/dist/bundle/coffer.mjs'), PROBE);
    mkdirSync(join(checkout, 'node_modules/node/bin'), { recursive: true });
    symlinkSync(node, join(checkout, 'node_modules/node/bin/node'));
    plant(join(checkout, 'node_modules'), 'own', '{"main":"index.js"}');
    plant(join(folder, 'node_modules'), 'above');
    plant(join(folder, 'node_modules'), '@scope/above', '{"main":"index.js"}');
    plant(join(folder, 'node_modules'), 'broken', 'no JSON');
    plant(join(folder, 'node_modules'), 'own/part');
    plant(join(home, '.node_modules'), 'at-home');
    plant(join(folder, 'path'), 'in-path');
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('loads its own packages alone, in every thread', () => {
    const beyond = ['above', '@scope/above', 'broken', 'own/part', 'at-home', 'in-path'];
    const env = { PATH: process.env.PATH, HOME: home, NODE_PATH: join(folder, 'path') };
    const { stdout, stderr } = spawnSync(join(folder, 'checkout/apps/cli/bin/coffer'), ['own', ...beyond], {
      encoding: 'utf8',
      env,
    });
    const refused = beyond.flatMap((name) => [`${name}: ERR_MODULE_NOT_FOUND`, `${name}: MODULE_NOT_FOUND`]);
    const told = ['own: loaded', 'own: loaded', ...refused];
    assert.deepEqual(stdout.trim().split('\n'), [...told, ...told], stderr);
  });
});

describe('a development server', () => {
  it('serves though its log is on a full disk', async () => {
    const command = ['sh', '-c', 'exec "$@" 2>/dev/full', 'sh', ...serverCommand()];
    const server = await startDevServer({ command });
    try {
      assert.equal((await call(server.url, 'GET', 'sys/health')).status, 200);
    } finally {
      await server.stop();
    }
  });

  it('tells how much of its log was lost, once there is room again', async () => {
    const command = ['sh', '-c', 'ulimit -f 8; exec "$@"', 'sh', ...serverCommand()];
    const server = await startDevServer({ command });
    const { process: child } = server;
    try {
      await eventually('the file is full', async () => {
        child.signal('SIGUSR2');
        return statSync(child.logFile).size % 4096 === 0;
      });
      child.signal('SIGUSR2');
      await pause(100);
      truncateSync(child.logFile, 0);
      await eventually('the log tells of lost lines', async () => {
        child.signal('SIGUSR2');
        return /log lines were dropped because they could not be written.*lines=[1-9]/.test(child.log);
      });
      assert.equal((await call(server.url, 'GET', 'sys/health')).status, 200);
    } finally {
      await server.stop();
    }
  });

  it('takes the key of its certificate away when it ends', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'coffer-dev-tls-'));
    const port = await freePort();
    const flags = ['-dev-tls', '-dev-no-store-token', `-dev-listen-address=127.0.0.1:${port}`];
    const server = new ServerProcess([...serverCommand(), ...flags], join(folder, 'log'), { TMPDIR: folder });
    try {
      const made = () => readdirSync(folder).filter((name) => name !== 'log');
      await eventually('it has a certificate', async () => server.log.includes('VAULT_CACERT'));
      assert.equal(made().length, 1);
      await server.end();
      assert.deepEqual(made(), []);
    } finally {
      if (server.alive) await server.end('SIGKILL');
      rmSync(folder, { recursive: true, force: true });
    }
  });
});

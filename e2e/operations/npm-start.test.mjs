/** `npm start`: three nodes in one command, again and again, with a clear word where it cannot be. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, cleanEnvironment } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { coffer, eventually, freePorts, node, root } from '../harness/program.mjs';

describe('npm start', () => {
  let data;
  let base;
  before(async () => {
    data = join(mkdtempSync(join(tmpdir(), 'coffer-start-')), 'data');
    base = await freePorts([0, 1, 10, 11, 20, 21]);
  });
  after(() => rmSync(join(data, '..'), { recursive: true, force: true }));

  function start(...more) {
    const child = spawn(node, [join(root, 'tools/start.mjs'), `--data=${data}`, `--base-port=${base}`, ...more], {
      // the build is another step's business
      env: { ...cleanEnvironment(), COFFER_START_SET_UP: '1' },
    });
    const run = { child, output: '' };
    child.stdout.on('data', (text) => (run.output += text));
    child.stderr.on('data', (text) => (run.output += text));
    run.ended = new Promise((resolve) => child.once('close', resolve));
    return run;
  }
  const untilReady = async (...more) => {
    const run = start('--exit-when-ready', ...more);
    run.code = await run.ended;
    return run;
  };
  const url = (number) => `http://127.0.0.1:${base + (number - 1) * 10}`;
  const keys = () => JSON.parse(readFileSync(join(data, 'init.json'), 'utf8'));

  it('sets up, and names the nodes, the token and what to try', async () => {
    const { code, output } = await untilReady();
    assert.equal(code, 0, output);
    for (const number of [1, 2, 3]) assert.ok(output.includes(url(number)), output);
    assert.match(output, /active/);
    assert.ok(output.includes(keys().root_token));
    assert.match(output, /coffer status/);
    assert.equal(statSync(join(data, 'init.json')).mode & 0o777, 0o600);
    await assert.rejects(fetch(url(1)), 'the nodes have ended');
  });

  it('starts again with what was written, and ends at Ctrl-C or when the script is killed', async () => {
    const first = start();
    await eventually('the cluster is up', () => {
      assert.equal(first.child.exitCode, null, first.output);
      return Promise.resolve(first.output.includes('Ctrl-C'));
    });
    const token = keys().root_token;
    const written = await call(url(2), 'POST', 'secret/data/kept', { token, body: { data: { a: 'b' } } });
    assert.equal(written.status, 200);
    first.child.kill('SIGINT');
    assert.equal(await first.ended, 0, first.output);

    const second = start();
    await eventually('the cluster is up again', () => Promise.resolve(second.output.includes('Ctrl-C')));
    const read = await call(url(3), 'GET', 'secret/data/kept', { token });
    assert.deepEqual(read.body?.data?.data, { a: 'b' });
    second.child.kill('SIGKILL');
    await second.ended;
    assert.match(second.output, /All nodes have stopped/);
  });

  it('says why the cluster is not fit for production', async (t) => {
    const run = start();
    t.after(() => run.child.kill('SIGINT') && run.ended);
    await eventually('the cluster is up', () => Promise.resolve(run.output.includes('Ctrl-C')));
    const env = { ...cleanEnvironment(), VAULT_ADDR: url(2), VAULT_TOKEN: keys().root_token };
    const { status, stdout } = spawnSync(coffer, ['operator', 'check'], { env, encoding: 'utf8' });
    assert.equal(status, 2, stdout);
    for (const code of ['tls', 'audit', 'backup', 'key-shares', 'root-tokens'])
      assert.match(stdout, new RegExp(`^FAILED +${code}: .*\\n(  .*\\n)+  Remedy: `, 'm'));
  });

  for (const signal of ['SIGTERM', 'SIGKILL', ...(isLong ? ['SIGINT', 'SIGHUP'] : [])])
    it(`stops the nodes when npm alone gets ${signal}`, async (t) => {
      const npm = spawn('npm', ['start', '--no-update-notifier', '--', `--data=${data}`, `--base-port=${base}`], {
        cwd: root,
        env: { ...cleanEnvironment(), COFFER_START_SET_UP: '1' },
        detached: true,
      });
      t.after(() => npm.stdout.readableEnded || process.kill(-npm.pid, 'SIGTERM'));
      let output = '';
      npm.stdout.on('data', (text) => (output += text));
      await eventually('the cluster is up', () => Promise.resolve(output.includes('Ctrl-C')));
      npm.kill(signal);
      await eventually('all processes have exited', () => Promise.resolve(npm.stdout.readableEnded));
      assert.match(output, /All nodes have stopped/);
      for (const number of [1, 2, 3]) await assert.rejects(fetch(url(number)));
    });

  it('names the port that is taken', async () => {
    const taken = createServer().listen(base + 11, '127.0.0.1');
    try {
      const { code, output } = await untilReady();
      assert.equal(code, 1);
      assert.match(output, new RegExp(`port ${base + 11} .* in use.*node-2`));
    } finally {
      taken.close();
    }
  });

  it('refuses keys that are broken, missing or of another cluster', async () => {
    const file = join(data, 'init.json');
    const good = readFileSync(file, 'utf8');
    writeFileSync(file, good.slice(0, 20));
    const broken = await untilReady();
    assert.equal(broken.code, 1);
    assert.match(broken.output, /init\.json is not valid JSON/);

    renameSync(file, `${file}.kept`);
    const missing = await untilReady();
    assert.equal(missing.code, 1);
    assert.match(missing.output, /init\.json is missing/);

    const other = JSON.parse(good);
    other.keys_base64 = [Buffer.alloc(32, 7).toString('base64')];
    writeFileSync(file, JSON.stringify(other));
    const strange = await untilReady();
    assert.equal(strange.code, 1);
    assert.match(strange.output, /rekeyed[^]*--unseal-key=KEY[^]*another cluster/);
    for (const { output } of [broken, missing, strange]) assert.doesNotMatch(output, /remove|delete/);
    writeFileSync(file, good);
  });

  it('starts after a rekeying with the new shares, and keeps them', async () => {
    const first = start();
    await eventually('the cluster is up', () => Promise.resolve(first.output.includes('Ctrl-C')));
    const { root_token: token, keys_base64: old } = keys();
    const put = (path, body) => call(url(1), 'PUT', path, { token, body });
    const begun = await put('sys/rekey/init', { secret_shares: 3, secret_threshold: 2 });
    const { body } = await put('sys/rekey/update', { key: old[0], nonce: begun.body.nonce });
    assert.equal(body.complete, true);
    first.child.kill('SIGINT');
    await first.ended;

    const refused = await untilReady();
    assert.equal(refused.code, 1);
    assert.match(refused.output, /needs 2 key shares, and there are 1[^]*--unseal-key=KEY/);
    const shares = body.keys_base64.slice(1);
    const given = await untilReady(...shares.map((share) => `--unseal-key=${share}`));
    assert.equal(given.code, 0, given.output);
    assert.deepEqual(keys(), { keys_base64: shares, root_token: token, former_keys_base64: old });
    assert.equal((await untilReady()).code, 0);
  });

  it('refuses arguments that it does not know', async () => {
    const { code, output } = await untilReady('--wrong');
    assert.equal(code, 1);
    assert.match(output, /flag provided but not defined: -wrong/);
  });
});

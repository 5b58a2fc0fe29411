/** `coffer trial-cluster -dr-secondary`, and the CLI's replication commands on its two clusters. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, cleanEnvironment, must } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { Hopeless, coffer, eventually, freePorts } from '../harness/program.mjs';

const OFFSETS = [0, 1, 10, 11, 20, 21].flatMap((offset) => [offset, offset + 100]);

describe('two trial clusters', () => {
  const data = mkdtempSync(join(tmpdir(), 'coffer-trial-dr-'));
  const keys = (folder = '.') => JSON.parse(readFileSync(join(data, folder, 'init.json'), 'utf8'));
  let base, a, b, token, trial;

  async function start(...flags) {
    const child = spawn(coffer, ['trial-cluster', `-data=${data}`, `-base-port=${base}`, ...flags], {
      env: cleanEnvironment(),
    });
    const ended = new Promise((resolve) => child.once('close', resolve));
    trial = { output: '', stop: () => (child.kill('SIGINT'), ended) };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (trial.output += text));
    const isUp = async () => {
      if (child.exitCode !== null) throw new Hopeless(trial.output);
      return trial.output.includes('Ctrl-C');
    };
    await eventually('both clusters are up', isUp, 240_000);
  }

  const cli = (address, words, as = token) =>
    new Promise((resolve) => {
      const env = { ...cleanEnvironment(), HOME: data, VAULT_ADDR: address, VAULT_TOKEN: as };
      execFile(coffer, words.split(' '), { env }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, stdout, stderr }),
      );
    });
  async function output(...args) {
    const { code, stdout, stderr } = await cli(...args);
    assert.equal(code, 0, stderr);
    return stdout;
  }
  const status = async (url) => (await must({ url }, 'GET', 'sys/replication/dr/status')).data;
  const ready = (url) =>
    eventually('the secondary is ready', async () => {
      const { ready_to_promote: isReady, connection_state: state } = await status(url);
      return isReady && state === 'ready';
    });
  const secretOn = (url) =>
    eventually('a read', async () => (await must({ url, token }, 'GET', 'secret/data/kept')).data.data);

  before(async () => {
    base = await freePorts(OFFSETS);
    [a, b] = [base, base + 100].map((port) => `http://127.0.0.1:${port}`);
    await start('-dr-secondary');
    token = keys().root_token;
  });
  after(async () => {
    await trial?.stop();
    rmSync(data, { recursive: true, force: true });
  });

  it('are linked, and show it', async () => {
    assert.match(
      trial.output,
      /replication: primary\n +node-1[^]*replication: secondary\n +dr-1[^]*replication switch/,
    );
    await ready(b);
    assert.match(await output(a, 'operator replication status', ''), /Mode +primary[^]*\ndr +\S+ +connected +\d/);
    assert.match(await output(b, 'operator replication status', ''), /Mode +secondary[^]*Ready to Promote +true/);
    assert.equal(JSON.parse(await output(b, 'operator replication status -format=json')).secondary_id, 'dr');
  });

  it("take a DR operation token made from the secondary's own key share", async () => {
    const generate = async (words) =>
      JSON.parse(await output(b, `operator generate-root -dr-token -format=json ${words}`));
    const { nonce, otp } = await generate('-init');
    const { encoded_token: encoded } = await generate(`-nonce=${nonce} -- ${keys('dr').keys_base64[0]}`);
    const operation = (await generate(`-decode=${encoded} -otp=${otp}`)).token;
    assert.equal((await cli(b, 'operator raft list-peers', '')).code, 2);
    for (const [words, expected] of [
      ['list-peers', /dr-3/],
      ['autopilot state', /Leader: +dr-/],
      ['autopilot set-config -max-trailing-logs=777', /^$/],
      ['autopilot get-config', /Max Trailing Logs +777/],
    ])
      assert.match(await output(b, `operator raft ${words} -dr-token=${operation}`, ''), expected);
  });

  it('reject a switchover that cannot succeed, and change nothing', async () => {
    const policy = 'path "sys/replication/dr/primary/demote" { capabilities = ["update"] }';
    await must({ url: a, token }, 'PUT', 'sys/policies/acl/demote', { policy });
    const create = async (body) => (await must({ url: a, token }, 'POST', 'auth/token/create', body)).auth.client_token;
    await ready(b);
    for (const [address, words, as, message] of [
      [a, b, token, /Run it again with -yes/],
      [a, '-yes dr.example', token, /not an API address/],
      [a, `-yes ${a}`, token, /is a primary, too/],
      [b, `-yes ${b}`, token, /is a secondary\. Set -address/],
      [a, `-yes ${b}`, await create({ policies: ['demote'] }), /needs the update capability on .*promote/],
      [a, `-yes ${b}`, await create({ num_uses: 9 }), /use limit/],
    ]) {
      const { code, stderr } = await cli(address, `operator replication switch ${words}`, as);
      assert.notEqual(code, 0);
      assert.match(stderr, message);
    }
    assert.equal((await status(a)).mode, 'primary');
  });

  it('switch over, and keep their roles across a restart', async () => {
    await must({ url: a, token }, 'POST', 'secret/data/kept', { data: { site: 'a' } });
    assert.match(await output(a, `operator replication switch -yes ${b}`), /is the primary[^]*is its secondary/);
    assert.deepEqual(await secretOn(b), { site: 'a' });
    assert.equal((await call(a, 'GET', 'sys/health')).status, 472);
    assert.match(await output(a, `operator replication switch -yes ${b}`), /is the primary/);

    await trial.stop();
    await start();
    assert.match(trial.output, /replication: primary\n +dr-1/);
    assert.doesNotMatch(trial.output, /no longer valid/);
  });

  it('finish a switchover that was interrupted after the demotion', async () => {
    await must({ url: b, token }, 'POST', 'secret/data/kept', { data: { site: 'b' } });
    await ready(a);
    await must({ url: b, token }, 'POST', 'sys/replication/dr/primary/demote', {});
    await ready(a);
    await output(b, `operator replication switch -yes ${a}`);
    assert.deepEqual(await secretOn(a), { site: 'b' });
  });

  it('reject two kinds of secondary', async () => {
    const { stderr } = await cli(a, `trial-cluster -data=${data} -dr-secondary -performance-secondary`);
    assert.match(stderr, /cannot both be set/);
  });

  if (isLong)
    it('both serve with -performance-secondary, also after a restart', async () => {
      await trial.stop();
      rmSync(data, { recursive: true });
      await start('-performance-secondary');
      token = keys().root_token;
      await must({ url: b, token }, 'POST', 'secret/data/kept', { data: { site: 'b' } });
      assert.match(await output(b, 'operator replication status'), /Serving +true/);
      await trial.stop();
      await start();
      assert.match(trial.output, /Performance replication: secondary/);
      assert.deepEqual(await secretOn(b), { site: 'b' });
    });
});

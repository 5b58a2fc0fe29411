/** The commands of Vault's own CLI that read more than JSON from a server, against a cluster. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { Cluster } from '../harness/cluster.mjs';
import { environment, skipWithout, vault } from './programs.mjs';

describe("Vault's CLI against a cluster", { skip: skipWithout(vault) }, () => {
  /** @type {Cluster} */
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 3, settings: 'enable_unauthenticated_access = ["rekey"]\n' });
    await cluster.mountKv();
  });
  after(() => cluster?.stop());

  /** @returns {Promise<string>} what it printed; rejects where it fails */
  async function run(node, ...args) {
    const env = environment({ VAULT_ADDR: node.url, VAULT_TOKEN: cluster.token, HOME: cluster.folder });
    return (await promisify(execFile)(vault, args, { env })).stdout;
  }

  it('cancels a rekey by its nonce, without a token', async () => {
    const [node] = await cluster.standbys();
    const env = environment({ VAULT_ADDR: node.url, HOME: cluster.folder });
    const rekey = (...args) => promisify(execFile)(vault, ['operator', 'rekey', '-format=json', ...args], { env });
    const { nonce } = JSON.parse((await rekey('-init', '-key-shares=1', '-key-threshold=1')).stdout);
    await assert.rejects(rekey('-cancel', '-nonce=another'), /nonce/);
    await rekey('-cancel', `-nonce=${nonce}`);
    assert.equal(JSON.parse((await rekey('-status')).stdout).started, false);
  });

  it('captures every target of debug, interval after interval', async () => {
    const output = join(cluster.folder, 'debug');
    const times = ['-duration=8s', '-interval=5s', '-metrics-interval=5s'];
    await run(await cluster.active(), 'debug', ...times, '-compress=false', `-output=${output}`);
    const json = (name) => JSON.parse(readFileSync(join(output, name), 'utf8'));
    // It gives up on requests that are under way when its time is over.
    const errors = json('index.json').errors.filter(({ error }) => !/context (deadline exceeded|canceled)/.test(error));
    assert.deepEqual(errors, []);
    for (const name of ['replication_status', 'server_status', 'metrics', 'host_info', 'requests'])
      assert.ok(json(`${name}.json`).length >= 2, name);
    assert.equal(json('replication_status.json')[0].mode, 'disabled');
    const files = readdirSync(output, { recursive: true }).map((path) => basename(path));
    const profiles = ['allocs', 'block', 'goroutine', 'heap', 'mutex', 'profile', 'threadcreate'];
    for (const name of [...profiles.map((one) => `${one}.prof`), 'goroutines.txt', 'trace.out', 'config.json'])
      assert.ok(files.includes(name), name);
  });

  it('saves a snapshot through a standby, inspects it as our own CLI does, and restores it', async () => {
    const [standby] = await cluster.standbys();
    const file = join(cluster.folder, 'backup.snap');
    await cluster.must('PUT', 'kv/app', { value: 'saved' });
    await run(standby, 'operator', 'raft', 'snapshot', 'save', file);

    const inspect = ['operator', 'raft', 'snapshot', 'inspect', '-format=json', file];
    const theirs = JSON.parse(await run(standby, ...inspect));
    const ours = JSON.parse((await cluster.cli(standby, inspect)).stdout);
    const counts = ({ StatsKV }) => Object.fromEntries(StatsKV.map(({ Name, Count }) => [Name, Count]));
    assert.equal(counts(theirs)['core/keyring'], 1);
    assert.deepEqual([theirs.Meta, counts(theirs)], [ours.Meta, counts(ours)]);

    await cluster.must('PUT', 'kv/app', { value: 'changed' });
    await run(standby, 'operator', 'raft', 'snapshot', 'restore', file);
    assert.equal(await run(await cluster.active(), 'read', '-field=value', 'kv/app'), 'saved');
  });

  it('inspects a snapshot that our own CLI saved', async () => {
    const [node] = cluster.nodes;
    const file = join(cluster.folder, 'ours.snap');
    assert.equal((await cluster.cli(node, ['operator', 'raft', 'snapshot', 'save', file])).code, 0);
    assert.match(await run(node, 'operator', 'raft', 'snapshot', 'inspect', file), /core\/keyring +1 /);
  });

  it('makes a root token and decodes it', async () => {
    const [node] = cluster.nodes;
    const generate = async (...args) =>
      JSON.parse(await run(node, 'operator', 'generate-root', '-format=json', ...args));
    const { otp } = await generate('-generate-otp');
    const { nonce } = await generate('-init', `-otp=${otp}`);
    const { encoded_token: encoded } = await generate(`-nonce=${nonce}`, cluster.keys[0]);
    const { token } = await generate(`-decode=${encoded}`, `-otp=${otp}`);
    const { body } = await cluster.request(node, 'GET', 'auth/token/lookup-self', { token });
    assert.deepEqual([body.data.id, body.data.policies], [token, ['root']]);
  });
});

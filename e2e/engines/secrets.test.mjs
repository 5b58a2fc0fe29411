/** Lease quotas, moves, searches and secrets out of snapshots on three nodes, of which the active one is killed. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';

describe('secrets in a cluster of three', () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 3 });
    const node = await cluster.active();
    await ask(node, 'POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } });
  });
  after(() => cluster?.stop());

  /** A request that has to go well. @returns its body */
  const ask = async (node, method, path, body) => {
    const { status, body: answer } = await cluster.request(node, method, path, body ? { body } : {});
    assert.ok(status < 300, `${method} ${path} answered ${status}: ${JSON.stringify(answer)}`);
    return answer;
  };

  it('have no more leases than their quota, also after a failover', async () => {
    const active = await cluster.active();
    await ask(active, 'POST', 'sys/auth/userpass', { type: 'userpass' });
    await ask(active, 'POST', 'auth/userpass/users/ann', { password: 'p' });
    await ask(active, 'POST', 'sys/quotas/lease-count/logins', { path: 'auth/userpass', max_leases: 30 });
    const login = (node) => call(node.url, 'POST', 'auth/userpass/login/ann', { body: { password: 'p' } });
    const begun = await Promise.all(Array.from({ length: 25 }, (_, at) => login(cluster.nodes[at % 3])));
    assert.deepEqual([...new Set(begun.map(({ status }) => status))], [200]);
    await cluster.kill(active);
    const successor = await cluster.active();
    const more = await Promise.all(Array.from({ length: 20 }, () => login(successor)));
    assert.equal(more.filter(({ status }) => status === 200).length, 5);
    const refused = more.find(({ status }) => status !== 200);
    assert.equal(refused.status, 429);
    assert.match(refused.body.errors[0], /^request path "auth\/userpass\/login\/ann": lease count quota exceeded/);
    const { data } = await ask(successor, 'GET', 'sys/quotas/lease-count/logins');
    assert.deepEqual([data.counter, data.max_leases], [30, 30]);
    await ask(successor, 'POST', 'auth/token/revoke', { token: begun[0].body.auth.client_token });
    assert.deepEqual([(await login(successor)).status, (await login(successor)).status], [200, 429]);
    await cluster.restart(active);
  });

  it('are moved all or not at all when the active node dies at it, and found on every node at once', async () => {
    const names = Array.from({ length: 300 }, (_, at) => `f${at % 7}/s${at}`);
    const active = await cluster.active();
    await Promise.all(
      names.map((name) => ask(active, 'POST', `secret/data/tree0/${name}`, { data: { name }, options: { cas: 0 } })),
    );
    const found = async (node, folder) => {
      const { data } = await ask(node, 'GET', `sys/secrets/search?path=secret/${folder}&limit=1000`);
      return data.keys.length;
    };
    let at = 0;
    for (const delayMs of [0, 5, 15]) {
      const leader = await cluster.active();
      const [from, to] = [`secret/tree${at}/`, `secret/tree${at + 1}/`];
      const moving = cluster.request(leader, 'POST', 'sys/secrets/move', { body: { from, to } }).catch(() => undefined);
      await new Promise((resolve) => setTimeout(resolve, delayMs));
      await cluster.kill(leader);
      await moving;
      const successor = await cluster.active();
      const counts = [await found(successor, `tree${at}`), await found(successor, `tree${at + 1}`)];
      assert.deepEqual(counts.toSorted(), [0, 300], `${delayMs} ms after it began`);
      if (counts[0] === 0) at += 1;
      await cluster.restart(leader);
      await cluster.ready();
    }
    await ask(cluster.nodes[0], 'POST', 'sys/secrets/move', { from: `secret/tree${at}/`, to: 'secret/last/' });
    for (const node of cluster.nodes)
      assert.deepEqual([await found(node, `tree${at}`), await found(node, 'last')], [0, 300]);
    const { data } = await ask(cluster.nodes[1], 'GET', 'secret/data/last/f0/s0');
    assert.deepEqual(data.data, { name: 'f0/s0' });
  });

  it('come back out of a snapshot one by one, through a standby, too', async (t) => {
    const [standby] = await cluster.standbys();
    const cli = async (...args) => {
      const { code, stdout, stderr } = await cluster.cli(standby, args);
      assert.equal(code, 0, stdout + stderr);
      return stdout;
    };
    const file = join(cluster.folder, 'a.snap');
    for (const value of ['first', 'second']) await ask(standby, 'POST', 'secret/data/lost/a', { data: { value } });
    await ask(standby, 'POST', 'secret/data/lost/b', { data: { value: 'old' } });
    await ask(standby, 'POST', 'sys/namespaces/team', {});
    await ask(standby, 'POST', 'team/sys/mounts/own', { type: 'kv' });
    await ask(standby, 'POST', 'team/own/a', { of: 'team' });
    await cli('operator', 'raft', 'snapshot', 'save', file);
    await ask(standby, 'DELETE', 'team/own/a');
    await ask(standby, 'DELETE', 'secret/metadata/lost/a');
    await ask(standby, 'POST', 'secret/data/lost/b', { data: { value: 'new' } });
    // Keys of the keyring that were in use before are still known.
    await ask(standby, 'PUT', 'sys/rotate');
    // An archive that never comes in whole keeps nobody waiting.
    const { url } = await cluster.active();
    const stalled = request(`${url}/v1/sys/secrets/recover?path=secret/lost/a`, {
      method: 'POST',
      headers: { 'x-vault-token': cluster.token },
    }).on('error', () => undefined);
    t.after(() => stalled.destroy());
    await new Promise((resolve) => stalled.write(readFileSync(file).subarray(0, 100), resolve));
    assert.match(
      await cli('kv', 'restore', '-dry-run', file, 'secret/lost/'),
      /secret\/lost\/b +secret\/lost\/b +1 +2/,
    );
    await cli('kv', 'restore', file, 'secret/lost/a');
    const { data: back } = await ask(standby, 'GET', 'secret/data/lost/a?version=1');
    assert.deepEqual([back.data.value, back.metadata.version], ['first', 1]);
    const { data: other } = await ask(standby, 'GET', 'secret/data/lost/b');
    assert.equal(other.data.value, 'new');
    const refused = await cluster.cli(standby, ['kv', 'restore', file, 'secret/lost/b']);
    assert.match(refused.stderr, /already exists/);
    assert.match(await cli('kv', 'restore', '-namespace=team', file, 'own/a'), /restored: 1/);
    assert.deepEqual((await ask(standby, 'GET', 'team/own/a')).data, { of: 'team' });
    // The destination's settings, its rate limit and the audit log hold for a recovery, too.
    const log = join(cluster.folder, 'audit.log');
    await ask(standby, 'POST', 'sys/mounts/strict', { type: 'kv-v2' });
    await ask(standby, 'POST', 'strict/config', { delete_version_after: '1h' });
    await ask(standby, 'PUT', 'sys/audit/file', { type: 'file', options: { file_path: log } });
    await ask(standby, 'PUT', 'sys/quotas/rate-limit/strict', { path: 'strict/', rate: 1, interval: '1h' });
    const restore = (to) => cluster.cli(standby, ['kv', 'restore', file, 'secret/lost/b', to]);
    assert.match((await restore('strict/b')).stderr, /delete_version_after/);
    assert.match(readFileSync(log, 'utf8'), /"type":"response".*"path":"strict\/data\/b"/);
    assert.match((await restore('strict/c')).stderr, /Code: 429/);
    writeFileSync(file, readFileSync(file).subarray(0, -100));
    const damaged = await cluster.cli(standby, ['kv', 'restore', file, 'secret/lost/b', 'secret/lost/c']);
    assert.match(damaged.stderr, /Code: 400/);
  });
});

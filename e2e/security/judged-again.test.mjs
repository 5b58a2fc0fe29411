/**
 * Tokens that end while somebody still writes for them, on three nodes: a use is spent before anything is done for it, and what waits
 * is judged again. Only the last test changes which node leads.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

const AT_ONCE = 12;

describe('three nodes', () => {
  let cluster;
  let active;
  let standby;
  const root = async (method, path, body, node = active) => {
    const answer = await cluster.request(node, method, path, { body });
    assert.ok(answer.status < 300, `${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
    return answer.body;
  };
  let count = 0;
  /** A token with the rules alone, known to all nodes. */
  const tokenFor = async (policy, more = {}) => {
    const name = `judged-${count++}`;
    await root('POST', `sys/policies/acl/${name}`, { policy });
    const { auth } = await root('POST', 'auth/token/create', { policies: [name], no_default_policy: true, ...more });
    return auth.client_token;
  };
  const mounted = async (prefix) =>
    Object.keys((await root('GET', 'sys/mounts')).data).filter((path) => path.startsWith(prefix)).length;
  const MOUNTS = 'path "sys/mounts/*" { capabilities = ["update"] }';

  before(async () => {
    cluster = await Cluster.start({ nodes: 3, settings: 'raw_storage_endpoint = true\n' });
    active = await cluster.active();
    [standby] = await cluster.standbys();
  });
  after(() => cluster?.stop());

  it('do no more for a token than it has uses, whatever has transactions of its own', async () => {
    for (const [policy, ask, done] of [
      [MOUNTS, (n) => ['POST', `sys/mounts/once-${n}`, { type: 'kv' }], () => mounted('once-')],
      [
        'path "sys/rotate" { capabilities = ["update", "sudo"] }',
        () => ['POST', 'sys/rotate'],
        async () => (await root('GET', 'sys/key-status')).data.term,
      ],
      [
        'path "sys/config/auditing/request-headers/*" { capabilities = ["update", "sudo"] }',
        (n) => ['POST', `sys/config/auditing/request-headers/x-once-${n}`, {}],
        async () => Object.keys((await root('GET', 'sys/config/auditing/request-headers')).data.headers).length,
      ],
    ]) {
      const token = await tokenFor(policy, { num_uses: 1 });
      const earlier = await done();
      const answers = await Promise.all(
        Array.from({ length: AT_ONCE }, async (_, n) => {
          const [method, path, body] = ask(n);
          return (await call(active.url, method, path, { token, body })).status;
        }),
      );
      assert.equal(answers.filter((status) => status === 403).length, AT_ONCE - 1, `${policy}: ${answers}`);
      assert.equal((await done()) - earlier, 1, policy);
    }
  });

  it('do nothing any more for a token once its revocation was acknowledged', async () => {
    const token = await tokenFor(MOUNTS);
    const queued = Array.from({ length: 30 }, (_, n) =>
      call(active.url, 'POST', `sys/mounts/queued-${n}`, { token, body: { type: 'kv' } }),
    );
    await Promise.race(queued);
    await root('POST', 'auth/token/revoke', { token });
    const then = await mounted('queued-');
    const statuses = (await Promise.all(queued)).map(({ status }) => status);
    // The one whose turn it was may have been written, but not be in the list yet.
    assert.ok((await mounted('queued-')) <= then + 1, `${then} mounts, then ${await mounted('queued-')}`);
    assert.equal(statuses.filter((status) => status === 204).length, await mounted('queued-'));
  });

  it('are not sealed by one use, and tell nobody about another node', async () => {
    const counted = await tokenFor('path "sys/*" { capabilities = ["read", "update", "sudo"] }', { num_uses: 5 });
    for (const [method, path] of [
      ['POST', 'sys/seal'],
      ['GET', 'sys/storage/raft/status'],
      ['GET', 'sys/host-info'],
    ])
      assert.equal((await call(standby.url, method, path, { token: counted })).status, 400, path);
    for (const node of cluster.nodes)
      assert.equal((await call(node.url, 'GET', 'sys/seal-status')).body.sealed, false, node.id);
  });

  it('give new unseal keys wrapped to who asks for that', async () => {
    for (const family of ['sys/rotate/root', 'sys/rekey']) {
      const begun = await root('POST', `${family}/init`, { secret_shares: 1, secret_threshold: 1 });
      const nonce = begun.data?.nonce ?? begun.nonce;
      const [key] = cluster.keys;
      const { status, body } = await cluster.request(active, 'POST', `${family}/update`, {
        body: { key, nonce },
        headers: { 'x-vault-wrap-ttl': '60s' },
      });
      assert.equal(status, 200);
      assert.equal(JSON.stringify(body).includes('keys'), false, family);
      const unwrapped = await call(active.url, 'POST', 'sys/wrapping/unwrap', { token: body.wrap_info.token });
      cluster.keys = unwrapped.body.data.keys_base64;
      assert.equal(cluster.keys.length, 1);
    }
  });

  it('tell who has no rights the same by help, whether something is mounted or not', async () => {
    const token = await tokenFor('path "none" { capabilities = ["read"] }');
    await root('POST', 'sys/mounts/hidden', { type: 'kv' });
    const there = await call(active.url, 'GET', 'hidden/a?help=1', { token });
    const missing = await call(active.url, 'GET', 'missing/a?help=1', { token });
    assert.deepEqual([there.status, there.body], [missing.status, missing.body]);
    assert.equal(there.status, 403);
  });

  it('are sealed by no token that may be revoked, where a node is alone', async () => {
    const token = await tokenFor('path "sys/*" { capabilities = ["read", "update", "sudo"] }');
    await eventually(
      'the standby knows the token',
      async () => (await call(standby.url, 'GET', 'sys/host-info', { token })).status === 200,
    );
    for (const node of cluster.nodes) if (node !== standby) await cluster.kill(node);
    assert.equal((await call(standby.url, 'GET', 'sys/host-info', { token })).status, 200);
    for (const [path, body] of [['sys/seal'], ['sys/loggers', { level: 'debug' }]])
      assert.equal((await call(standby.url, 'POST', path, { token, body, timeoutMs: 60_000 })).status, 503, path);
    assert.equal((await call(standby.url, 'GET', 'sys/seal-status')).body.sealed, false);
  });
});

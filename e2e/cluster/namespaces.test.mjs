/** Namespaces on three nodes: known everywhere at once, and removed whatever happens to the node that does it. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster, call } from '../cluster.mjs';
import { eventually } from '../program.mjs';

describe('namespaces in a cluster of three', () => {
  let cluster;
  before(async () => {
    cluster = await Cluster.start({ nodes: 3, settings: 'raw_storage_endpoint = true\n' });
  });
  after(() => cluster?.stop());

  /** A request that has to go well. @returns its body */
  const ask = async (node, method, path, body) => {
    const { status, body: answer } = await cluster.request(node, method, path, body ? { body } : {});
    assert.ok(status < 300, `${method} ${path} answered ${status}: ${JSON.stringify(answer)}`);
    return answer;
  };

  it('are known on each node as soon as they are made', async () => {
    for (let round = 0; round < 6; round++) {
      const nodes = [0, 1, 2].map((number) => cluster.nodes[(round + number) % 3]);
      await ask(nodes[0], 'PUT', `sys/namespaces/new-${round}`, {});
      await ask(nodes[1], 'POST', `new-${round}/sys/mounts/kv`, { type: 'kv' });
      await ask(nodes[2], 'PUT', `new-${round}/kv/a`, { of: String(round) });
      for (const node of nodes) {
        const { data } = await ask(node, 'GET', `new-${round}/kv/a`);
        assert.deepEqual(data, { of: String(round) });
      }
    }
  });

  it('tell by a dry run that a copy is too large for the storage', async () => {
    const [standby] = await cluster.standbys();
    await ask(standby, 'PUT', 'sys/namespaces/large', {});
    await ask(standby, 'POST', 'large/sys/mounts/kv', { type: 'kv' });
    for (const name of ['a', 'b', 'c'])
      await ask(standby, 'PUT', `large/kv/from/${name}`, { text: 'x'.repeat(400_000) });
    for (const isPreview of [true, false]) {
      const body = { from: 'kv/from/', to: 'kv/to/', dry_run: isPreview };
      const answer = await cluster.request(standby, 'POST', 'large/sys/secrets/copy', { body });
      assert.equal(answer.status, 413, `dry_run=${isPreview}`);
      assert.match(answer.body.errors[0], /max_entry_size/);
    }
    await ask(standby, 'POST', 'large/sys/secrets/move', { from: 'kv/from/a', to: 'kv/to/', dry_run: true });
    assert.deepEqual((await ask(standby, 'LIST', 'large/kv')).data.keys, ['from/']);
  });

  it('are removed with all tokens though the active node dies at it', async () => {
    const active = await cluster.active();
    const { data: team } = await ask(active, 'PUT', 'sys/namespaces/team', {});
    await ask(active, 'POST', 'team/sys/mounts/kv', { type: 'kv' });
    await ask(active, 'PUT', 'team/kv/a', { b: 'c' });
    const made = await Promise.all(
      Array.from({ length: 200 }, () => ask(active, 'POST', 'team/auth/token/create', { policies: ['default'] })),
    );
    const tokens = made.map(({ auth }) => auth.client_token);
    assert.equal((await ask(active, 'DELETE', 'sys/namespaces/team')).data.status, 'in-progress');
    await cluster.kill(active);
    const successor = await cluster.active();
    await eventually('the namespace is gone', async () => {
      const { status } = await cluster.request(successor, 'GET', 'sys/namespaces/team');
      return status === 404;
    });
    for (const token of [tokens[0], tokens.at(-1)])
      assert.equal((await call(successor.url, 'GET', 'auth/token/lookup-self', { token })).status, 403);
    const left = await cluster.request(successor, 'LIST', `sys/raw/ns/${team.id}`);
    assert.equal(left.status, 404, JSON.stringify(left.body));
    // One of the same name begins empty.
    await ask(successor, 'PUT', 'sys/namespaces/team', {});
    assert.equal((await cluster.request(successor, 'GET', 'team/kv/a')).status, 404);
    await cluster.restart(active);
  });
});

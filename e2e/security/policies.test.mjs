/** What policies promise, on three real nodes: rules for addresses, requests that others have to approve, and reasons. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';

let cluster;
let active;
let standby;
const people = {};

async function ok(method, path, body, { token, node = active } = {}) {
  const answer = await cluster.request(node, method, path, { body, ...(token ? { token } : {}) });
  assert.ok(answer.status < 300, `${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
  return answer.body;
}

const ask = async (node, method, path, token, body) => {
  const { status, body: told } = await call(node.url, method, path, { token, body });
  return { status, ...told };
};

const policy = (name, text) => ok('PUT', `sys/policies/acl/${name}`, { policy: text });

describe('policies', () => {
  before(async () => {
    cluster = await Cluster.start({ nodes: 3 });
    active = await cluster.active();
    standby = cluster.nodes.find((node) => node !== active);
    await ok('POST', 'sys/mounts/kv', { type: 'kv' });
    await ok('POST', 'sys/auth/userpass', { type: 'userpass' });
    const { accessor } = (await ok('GET', 'sys/auth')).data['userpass/'];
    for (const name of ['ann', 'bob', 'carl']) {
      await ok('POST', `auth/userpass/users/${name}`, { password: 'pw', token_policies: 'team' });
      const { id } = (await ok('POST', 'identity/entity', { name })).data;
      await ok('POST', 'identity/entity-alias', { name, canonical_id: id, mount_accessor: accessor });
      const login = await ok('POST', `auth/userpass/login/${name}`, { password: 'pw' });
      people[name] = { id, token: login.auth.client_token };
    }
    await ok('POST', 'identity/group', { name: 'managers', member_entity_ids: [people.bob.id, people.carl.id] });
  });
  after(() => cluster?.stop());

  const held = (approvals) => `
  path "kv/orders/*" {
    capabilities = ["create", "read", "update"]
    control_group = { factor "managers" { identity { group_names = ["managers"] approvals = ${approvals} } } }
  }
  path "sys/control-group/*" { capabilities = ["update"] }`;

  /** Ann asks for something that waits; through a standby, which keeps nothing itself. */
  async function hold(method, path, body) {
    const { status, data, wrap_info: info, warnings } = await ask(standby, method, path, people.ann.token, body);
    assert.match(String(warnings), /requires approval by \d of the group "managers"/);
    assert.equal(status, 200);
    assert.equal(data, null);
    return info;
  }
  const approve = async (name, { accessor }) =>
    (await ask(standby, 'POST', 'sys/control-group/authorize', people[name].token, { accessor })).data.approved;
  const unwrap = ({ token }, node = standby) => ask(node, 'POST', 'sys/wrapping/unwrap', token);

  describe('requests that others have to approve', () => {
    it('are done once enough of them have, and once', async () => {
      await policy('team', held(2));
      const info = await hold('POST', 'kv/orders/a', { a: 1 });
      assert.equal(await approve('ann', info), false);
      assert.equal(await approve('bob', info), false);
      assert.equal(await approve('bob', info), false);
      assert.equal((await unwrap(info)).status, 400);
      assert.equal((await cluster.request(active, 'GET', 'kv/orders/a')).status, 404);
      assert.equal(await approve('carl', info), true);
      const answers = await Promise.all([active, standby, standby].map((node) => unwrap(info, node)));
      assert.deepEqual(answers.map(({ status }) => status).sort(), [204, 400, 400]);
      assert.deepEqual((await ok('GET', 'kv/orders/a')).data, { a: 1 });
      const read = await hold('GET', 'kv/orders/a');
      assert.deepEqual([await approve('bob', read), await approve('carl', read)], [false, true]);
      assert.deepEqual((await unwrap(read)).data, { a: 1 });
    });

    it('are judged anew when they are done', async () => {
      await policy('team', held(1));
      const [first, second, third] = [
        await hold('POST', 'kv/orders/b', { b: 1 }),
        await hold('POST', 'kv/orders/b', { b: 2 }),
        await hold('POST', 'kv/orders/b', { b: 3 }),
      ];
      for (const info of [first, second, third]) assert.equal(await approve('bob', info), true);
      // One approval is no longer enough: the request waits again.
      await policy('team', held(2));
      assert.ok((await unwrap(first)).wrap_info?.token);
      await policy('team', held(1).replace('kv/orders/*', 'kv/other'));
      assert.equal((await unwrap(second)).status, 403);
      await policy('team', held(1));
      await ok('POST', 'auth/token/revoke', { token: people.ann.token });
      assert.equal((await unwrap(third)).status, 403);
      assert.equal((await cluster.request(active, 'GET', 'kv/orders/b')).status, 404);
    });
  });

  describe('rules for some addresses', () => {
    it('hold on all nodes, for reads and for writes that are passed on', async () => {
      const rule = (path, cidr) =>
        `path "${path}" { capabilities = ["create", "read", "update"] allowed_client_cidrs = ["${cidr}"] }`;
      await policy(
        'near',
        `${rule('kv/near', '127.0.0.0/8')}\n${rule('kv/far', '192.0.2.0/24')}\npath "kv/*" { capabilities = ["read"] }`,
      );
      const { auth } = await ok('POST', 'auth/token/create', { policies: ['near'] });
      for (const node of [active, standby]) {
        assert.equal((await ask(node, 'POST', 'kv/near', auth.client_token, { a: 1 })).status, 204);
        assert.equal((await ask(node, 'GET', 'kv/near', auth.client_token)).status, 200);
        for (const method of ['POST', 'GET'])
          assert.equal(
            (await ask(node, method, 'kv/far', auth.client_token, method === 'POST' ? {} : undefined)).status,
            403,
          );
      }
    });
  });

  describe('the reason of a refusal', () => {
    it('is told to who may ask, on all nodes, and no stranger learns where', async () => {
      await policy('reader', 'path "kv/a" { capabilities = ["read"] }');
      const { auth } = await ok('POST', 'auth/token/create', { policies: ['reader'] });
      const { auth: bare } = await ok('POST', 'auth/token/create', { policies: ['reader'], no_default_policy: true });
      for (const node of [active, standby]) {
        const refused = (token) => call(node.url, 'POST', 'kv/a', { token, body: { a: 1 } });
        const headers = [auth.client_token, bare.client_token, 'hvs.nobody'].map(async (token) => {
          const { status, headers: told } = await refused(token);
          assert.equal(status, 403);
          return told.get('x-coffer-explain');
        });
        assert.deepEqual(await Promise.all(headers), ['POST /v1/sys/internal/explain', null, null]);
        const { headers: ofQuestion } = await call(node.url, 'GET', 'sys/internal/ui/mounts/cubby/a', {
          token: auth.client_token,
        });
        assert.equal(ofQuestion.get('x-coffer-explain'), 'POST /v1/sys/internal/explain');
        const asked = { path: 'kv/a', operation: 'write' };
        const { data } = await ask(node, 'POST', 'sys/internal/explain', auth.client_token, asked);
        assert.deepEqual([data.allowed, data.reason, data.rules[0].policy], [false, 'missing-capability', 'reader']);
        assert.equal((await ask(node, 'POST', 'sys/internal/explain', bare.client_token, asked)).status, 403);
      }
    });
  });
});

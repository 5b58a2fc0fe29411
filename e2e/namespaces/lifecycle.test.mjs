/** Namespaces on three nodes: known everywhere at once, and removed whatever happens to the node that does it. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { codeOf } from '../harness/authenticator.mjs';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';

describe('namespaces in a cluster of three', () => {
  let cluster;
  before(async () => {
    const settings = 'raw_storage_endpoint = true\nuser_lockout "userpass" { lockout_threshold = 1 }\n';
    cluster = await Cluster.start({ nodes: 3, settings });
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

  it('allow private addresses for ACME only within those that the root has opened', async () => {
    const [node, other] = cluster.nodes;
    await ask(node, 'PUT', 'sys/namespaces/tenant', {});
    for (const type of ['acme', 'pki']) await ask(node, 'POST', `tenant/sys/mounts/${type}`, { type });
    const write = (path, body) => cluster.request(other, 'PUT', path, { body });
    const statuses = async (address) => [
      (await write('tenant/acme/config', { allowed_internal_addresses: address })).status,
      (await write('tenant/pki/config/acme', { allowed_internal_addresses: address })).status,
      (await write('tenant/pki/config/acme', { dns_resolver: `${address}:53` })).status,
    ];
    const opening = { allowed_in_namespaces: '10.1.0.0/16' };
    assert.equal((await write('tenant/sys/config/internal-addresses', opening)).status, 400);
    assert.deepEqual(await statuses('10.1.0.1'), [400, 400, 400]);
    await ask(node, 'PUT', 'sys/config/internal-addresses', opening);
    assert.deepEqual(await statuses('10.1.0.1'), [204, 200, 200]);
    assert.deepEqual(await statuses('10.2.0.1'), [400, 400, 400]);
    await ask(node, 'PUT', 'sys/config/internal-addresses', { allowed_in_namespaces: '' });
    const { body } = await write('tenant/acme/accounts/a', { directory_url: 'https://10.1.0.1/directory' });
    assert.match(body.errors[0], /10.1.0.1 is a private address/);
  });

  it('lock users out as the files of the nodes say', async () => {
    const [node] = cluster.nodes;
    await ask(node, 'PUT', 'sys/namespaces/strict', {});
    await ask(node, 'POST', 'strict/sys/auth/userpass', { type: 'userpass' });
    await ask(node, 'POST', 'strict/auth/userpass/users/ann', { password: 'p' });
    const logIn = async (password) =>
      (await call(node.url, 'POST', 'strict/auth/userpass/login/ann', { body: { password } })).status;
    assert.deepEqual([await logIn('p'), await logIn('wrong'), await logIn('p')], [200, 400, 403]);
  });

  it('ask for the second factors of those above, and take their keys along when they go', async () => {
    const [node, other] = cluster.nodes;
    await ask(node, 'PUT', 'sys/namespaces/firm', {});
    const { data: shop } = await ask(node, 'PUT', 'firm/sys/namespaces/shop', {});
    const logIn = (place, codes) =>
      call(other.url, 'POST', `${place}auth/userpass/login/ann`, {
        body: { password: 'p' },
        headers: codes ? { 'X-Vault-MFA': codes } : {},
      });
    const entities = {};
    const methods = {};
    for (const place of ['', 'firm/', 'firm/shop/']) {
      await ask(node, 'POST', `${place}sys/auth/userpass`, { type: 'userpass' });
      await ask(node, 'POST', `${place}auth/userpass/users/ann`, { password: 'p' });
      entities[place] = (await logIn(place)).body.auth.entity_id;
    }
    for (const place of ['', 'firm/']) {
      const method = { issuer: 'e2e', method_name: 'phone', enable_self_enrollment: place !== '' };
      methods[place] = (await ask(node, 'POST', `${place}identity/mfa/method/totp`, method)).data.method_id;
      const rule = { mfa_method_ids: methods[place], auth_method_types: 'userpass' };
      await ask(node, 'POST', `${place}identity/mfa/login-enforcement/all`, rule);
    }
    const asked = async (place) => (await logIn(place)).body.auth.mfa_requirement;
    const demand = await asked('firm/shop/');
    assert.deepEqual(Object.keys(demand?.mfa_constraints ?? {}), ['all', 'firm/all']);
    assert.deepEqual(Object.keys((await asked('')).mfa_constraints), ['all']);

    const keys = (place, deed, method, entity) =>
      cluster.request(node, 'POST', `${place}identity/mfa/method/totp/admin-${deed}`, {
        body: { method_id: methods[method], entity_id: entities[entity] },
      });
    // A namespace has no say over the entities of others, and no use of methods below it.
    for (const deed of ['generate', 'destroy']) assert.equal((await keys('firm/', deed, '', '')).status, 400);
    assert.equal((await keys('', 'generate', 'firm/', '')).status, 400);
    await keys('firm/', 'generate', '', 'firm/');
    const ofRoot = (await keys('firm/shop/', 'generate', '', 'firm/shop/')).body.data.url;
    const { mfa_request_id: id } = demand;
    const enrolment = { mfa_request_id: id, mfa_method_id: methods['firm/'] };
    const ofFirm = (await ask(node, 'POST', 'firm/shop/identity/mfa/method/totp/self-enroll', enrolment)).data.url;
    assert.equal((await logIn('firm/shop/', `phone:${codeOf(ofRoot)}`)).status, 403);
    const codes = { phone: [codeOf(ofRoot)], 'firm/phone': [codeOf(ofFirm)] };
    const { auth } = await ask(node, 'POST', 'firm/shop/sys/mfa/validate', { mfa_request_id: id, mfa_payload: codes });
    assert.equal(auth.entity_id, entities['firm/shop/']);

    const active = await cluster.active();
    const kept = async () =>
      (await cluster.request(active, 'LIST', `sys/raw/sys/mfa/key/${methods['']}`)).body.data?.keys ?? [];
    assert.ok((await kept()).includes(`${shop.id}/`));
    await ask(node, 'DELETE', 'firm/sys/namespaces/shop');
    await eventually('the keys of the namespace are gone', async () => !(await kept()).includes(`${shop.id}/`));
    assert.equal((await kept()).length, 1);
    await ask(node, 'DELETE', `firm/identity/entity/id/${entities['firm/']}`);
    assert.deepEqual(await kept(), []);
  });

  it('tell by a dry run that a copy is too large for the storage', async () => {
    const [standby] = await cluster.standbys();
    await ask(standby, 'PUT', 'sys/namespaces/large', {});
    await ask(standby, 'POST', 'large/sys/mounts/kv', { type: 'kv' });
    // Just fits under its own name, and not under a much longer one.
    await ask(standby, 'PUT', 'large/kv/from/a', { text: 'x'.repeat(1024 * 1024 - 1000) });
    for (const isPreview of [true, false]) {
      const body = { from: 'kv/from/', to: `kv/${'t'.repeat(2000)}/`, dry_run: isPreview };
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

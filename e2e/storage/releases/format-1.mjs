/** The records that every release has: how it stores each kind, and what must hold later. */
import assert from 'node:assert/strict';
import { eventually } from '../../harness/program.mjs';
import { CENTURY, sendAs, statusOfRead } from './kinds.mjs';

/**
 * @typedef {import('./kinds.mjs').Cluster} Cluster
 * @typedef {import('./kinds.mjs').Kind} Kind
 */

/** The entities of format 1 are migrated, and this many take more than one transaction. */
const ENTITIES_OF_FORMAT_1 = 130;

/** @param {Cluster} cluster */
const logInAsEve = async (cluster) => (await cluster.must('POST', 'auth/userpass/login/eve', { password: 'p' })).auth;

/** @type {Kind} */
const entities = {
  async store(cluster, { format }) {
    const count = format === 1 ? ENTITIES_OF_FORMAT_1 : 2;
    for (let number = 0; number < count; number++) await cluster.must('POST', `identity/entity/name/e${number}`, {});
    await cluster.must('POST', 'auth/userpass/users/eve', { password: 'p', token_ttl: CENTURY });
    const { entity_id: id } = await logInAsEve(cluster);
    // The name sorts last, so an interrupted migration has not reached it.
    await cluster.must('POST', `identity/entity/id/${id}`, { name: 'zoe', policies: ['app'] });
    const { aliases } = (await cluster.must('GET', `identity/entity/id/${id}`)).data;
    return { count, id, aliasId: aliases[0].id };
  },
  async check(cluster, { count, id, aliasId }) {
    const { keys } = (await cluster.must('LIST', 'identity/entity/name')).data;
    assert.equal(keys.filter((name) => /^e\d+$/.test(name)).length, count);
    assert.equal((await cluster.must('GET', 'identity/entity/name/zoe')).data.id, id);
    assert.equal((await cluster.must('GET', `identity/entity-alias/id/${aliasId}`)).data.canonical_id, id);
    const auth = await logInAsEve(cluster);
    assert.equal(auth.entity_id, id);
    assert.equal(await statusOfRead(cluster, auth.client_token), 200);
  },
};

/** @type {Kind} */
const tokens = {
  async store(cluster) {
    const policy = 'path "auth/token/create" { capabilities = ["update"] }';
    await cluster.must('POST', 'sys/policies/acl/parent', { policy });
    const create = async (creator, fields) => {
      const { status, body } = await sendAs(cluster, creator, 'POST', 'auth/token/create', { ttl: CENTURY, ...fields });
      assert.equal(status, 200, JSON.stringify(body));
      return body.auth;
    };
    const parent = await create(cluster.token, { policies: ['app', 'parent'], meta: { a: 'b' } });
    const child = await create(parent.client_token, { policies: ['app'] });
    const batch = await create(parent.client_token, { policies: ['app'], type: 'batch' });
    const revoked = await create(cluster.token, { policies: ['app'] });
    await cluster.must('POST', 'auth/token/revoke', { token: revoked.client_token });
    await sendAs(cluster, parent.client_token, 'POST', 'cubbyhole/note', { value: 'one' });
    const family = [parent, child, batch].map((auth) => auth.client_token);
    return { family, accessor: parent.accessor, revoked: revoked.client_token };
  },
  async check(cluster, { family, accessor, revoked }) {
    const [parent] = family;
    assert.equal(await statusOfRead(cluster, revoked), 403);
    for (const token of family) assert.equal(await statusOfRead(cluster, token), 200);
    assert.deepEqual((await cluster.must('POST', 'auth/token/lookup-accessor', { accessor })).data.meta, { a: 'b' });
    assert.deepEqual((await sendAs(cluster, parent, 'GET', 'cubbyhole/note')).body.data, { value: 'one' });
    // The default maximum counts from the token's creation.
    await cluster.must('POST', 'sys/auth/token/tune', { max_lease_ttl: CENTURY });
    assert.equal((await sendAs(cluster, parent, 'POST', 'auth/token/renew-self', { increment: 600 })).status, 200);
    await cluster.must('POST', 'auth/token/revoke-accessor', { accessor });
    for (const token of family) assert.equal(await statusOfRead(cluster, token), 403);
  },
};

/** @type {Kind} */
const singleUseCredentials = {
  async store(cluster) {
    await cluster.must('POST', 'auth/approle/role/once', { role_id: 'once', secret_id_num_uses: 1 });
    const { data } = await cluster.must('POST', 'auth/approle/role/once/secret-id', {});
    const headers = { 'X-Vault-Wrap-TTL': CENTURY };
    const { wrap_info: wrapped } = (await cluster.request(cluster.nodes[0], 'GET', 'kv/a', { headers })).body;
    assert.equal(`${wrapped.ttl / 3600}h`, CENTURY);
    return { secretId: data.secret_id, wrappingToken: wrapped.token };
  },
  async check(cluster, { secretId, wrappingToken }) {
    const logIn = () => sendAs(cluster, '', 'POST', 'auth/approle/login', { role_id: 'once', secret_id: secretId });
    assert.equal((await logIn()).status, 200);
    assert.equal((await logIn()).status, 400);
    const unwrap = () => sendAs(cluster, wrappingToken, 'POST', 'sys/wrapping/unwrap');
    assert.deepEqual((await unwrap()).body.data, { value: 'one' });
    assert.equal((await unwrap()).status, 400);
  },
};

/** Releases before format 6 stored these as plain metadata, without an index. @type {Kind} */
const expiryDates = {
  async store(cluster) {
    const dates = { valid: '2200-01-01T00:00:00Z', expired: '2020-01-01T00:00:00Z' };
    for (const [state, date] of Object.entries(dates)) {
      await cluster.must('POST', `kv-v2/data/${state}`, { data: { value: 'one' } });
      await cluster.must('POST', `kv-v2/metadata/${state}`, { custom_metadata: { expires_at: date } });
    }
    return Object.keys(dates);
  },
  async check(cluster, states) {
    const isCounted = async () => {
      const metrics = await cluster.must('GET', 'sys/metrics?format=prometheus');
      return states.every((state) => new RegExp(`^vault_secret_kv_expiry\\{.*"${state}".*\\} 1$`, 'm').test(metrics));
    };
    await eventually('the expiry dates are counted', isCounted, undefined, 500);
  },
};

/** The names are keys in testdata. */
export const FORMAT_1_RECORDS = {
  entities,
  tokens,
  'secret IDs and wrapped responses': singleUseCredentials,
  'expiry dates': expiryDates,
};

/** Records of data format 7 that format 8 treats differently: how a release stores each kind, and what must hold later. */
import assert from 'node:assert/strict';
import { CENTURY, statusOfRead } from './kinds.mjs';

/**
 * @typedef {import('./kinds.mjs').Cluster} Cluster
 * @typedef {import('./kinds.mjs').Kind} Kind
 */

/** @param {Cluster} cluster @param {string} name of a new user @param {'service' | 'batch'} type */
async function tokenOfNewUser(cluster, name, type) {
  const user = { password: 'p', token_policies: 'app', token_ttl: CENTURY, token_type: type };
  await cluster.must('POST', `auth/userpass/users/${name}`, user);
  const { auth } = await cluster.must('POST', `auth/userpass/login/${name}`, { password: 'p' });
  return auth.client_token;
}

/** A deletion before the upgrade ends no token, and one after it does. @type {Kind} */
const loginTokens = {
  async store(cluster) {
    const service = await tokenOfNewUser(cluster, 'service-user', 'service');
    const batch = await tokenOfNewUser(cluster, 'batch-user', 'batch');
    const ofDeletedUser = await tokenOfNewUser(cluster, 'deleted-user', 'service');
    await cluster.must('DELETE', 'auth/userpass/users/deleted-user');
    const role = { role_id: 'lasting', bind_secret_id: false, token_bound_cidrs: '127.0.0.1' };
    await cluster.must('POST', 'auth/approle/role/lasting', { ...role, token_policies: 'app', token_ttl: CENTURY });
    const { auth } = await cluster.must('POST', 'auth/approle/login', { role_id: role.role_id });
    return { service, batch, ofDeletedUser, ofRole: auth.client_token };
  },
  async check(cluster, tokens) {
    for (const [name, token] of Object.entries(tokens)) assert.equal(await statusOfRead(cluster, token), 200, name);
    const sources = {
      service: 'auth/userpass/users/service-user',
      batch: 'auth/userpass/users/batch-user',
      ofRole: 'auth/approle/role/lasting',
    };
    for (const [name, path] of Object.entries(sources)) {
      await cluster.must('DELETE', path);
      assert.equal(await statusOfRead(cluster, tokens[name]), 403, name);
    }
  },
};

/** @type {Kind} */
const aliasSpellings = {
  async store(cluster) {
    const { accessor } = (await cluster.must('GET', 'sys/auth/jwt')).data;
    const entityIds = {};
    for (const name of ['lou@example.com', 'Lou@Example.com']) {
      const { id } = (await cluster.must('POST', 'identity/entity', {})).data;
      await cluster.must('POST', 'identity/entity-alias', { name, mount_accessor: accessor, canonical_id: id });
      entityIds[name] = id;
    }
    return entityIds;
  },
  async check(cluster, entityIds) {
    for (const [name, id] of Object.entries(entityIds)) {
      const { aliases } = (await cluster.must('GET', `identity/entity/id/${id}`)).data;
      assert.partialDeepStrictEqual(aliases, [{ name }]);
    }
  },
};

/** The names are keys in testdata. */
export const FORMAT_7_RECORDS = {
  'tokens of logins': loginTokens,
  'aliases that differ only in case': aliasSpellings,
};

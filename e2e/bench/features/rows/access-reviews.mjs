/** Reports on access. Each reads all entities, roles or policies, so each row has a server of its own. */
import assert from 'node:assert/strict';
import { createMany, range } from '../data.mjs';
import { NOT_IN_VAULT, policyFor, smallSecret, writePolicy } from './fixtures.mjs';

const REVIEW = { runs: 1, hasOwnServer: true, cofferOnly: NOT_IN_VAULT };

/** Each entity has an AppRole, a token, two of 1,000 policies, and one of 100 groups that can read `kv/small`. */
async function createEntities(server, data) {
  const policyCount = data.size(1000);
  const groupCount = data.size(100);
  await server.once(smallSecret);
  await server.enableAuth('approle');
  await writePolicy(server, 'shared', ['kv/data/small']);
  await createMany(policyCount, (index) => {
    const paths = [`kv/data/app-${index}/*`, `kv/metadata/app-${index}/*`, 'kv/data/home/{{identity.entity.id}}/*'];
    return writePolicy(server, `app-${index}`, paths);
  });
  const entityIds = await createMany(data.size(10_000), async (index) => {
    const role_id = data.word(index);
    const token_policies = [index, data.bytes(index, 4).readUInt32BE()].map((number) => `app-${number % policyCount}`);
    const bounds = { bind_secret_id: false, secret_id_bound_cidrs: '127.0.0.0/8' };
    await server.write(`auth/approle/role/role-${index}`, { role_id, token_policies, ...bounds });
    return (await server.login('approle/login', { role_id })).entity_id;
  });
  for (const group of range(groupCount)) {
    const member_entity_ids = entityIds.filter((_, index) => index % groupCount === group);
    await server.write(`identity/group/name/group-${group}`, { policies: 'shared', member_entity_ids });
  }
  return entityIds.length;
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'access-who-10000-entities',
    ...REVIEW,
    goalMs: 3000,
    async prepare(server, data) {
      const count = await createEntities(server, data);
      return async () => {
        const report = await server.command(['access', 'who', 'kv/small']);
        assert.equal(new Set(report.match(/\brole-\d+/g)).size, count);
      };
    },
  },
  {
    name: 'unused-roles-10000',
    ...REVIEW,
    goalMs: 2000,
    async prepare(server, data) {
      await createEntities(server, data);
      await server.write('auth/approle/role/idle', { token_policies: 'shared' });
      return async () => {
        const report = await server.command(['access', 'unused', 'auth/approle']);
        assert.deepEqual(report.match(/auth\/approle\/role\/\S+/g), ['auth/approle/role/idle']);
      };
    },
  },
  {
    name: 'access-of-7000-plus-rules',
    ...REVIEW,
    goalMs: 2000,
    async prepare(server, data) {
      const paths = range(data.size(7000)).map((index) => `kv/data/${data.word(index)}/+/*`);
      await server.once(smallSecret);
      await writePolicy(server, 'wide', paths);
      await server.enableAuth('approle');
      await server.write('auth/approle/role/holder', { token_policies: 'wide' });
      return async () => {
        const report = await server.read('sys/access/of?name=approle/holder');
        const reported = new Set(report.rows.map(({ path }) => path));
        assert.ok(paths.every((path) => reported.has(path)));
      };
    },
  },
  {
    name: 'policy-preview-3000-plus-rules',
    ...REVIEW,
    goalMs: 2000,
    async prepare(server, data) {
      const paths = range(data.size(3000)).map((index) => `kv/+/${data.word(index)}/*`);
      await server.once(smallSecret);
      await writePolicy(server, 'wide', paths, ['read']);
      const policy = policyFor(paths, ['read', 'update']);
      return async () => {
        const { changes } = await server.write('sys/policies/trial/acl/wide', { policy });
        assert.equal(changes.filter(({ gained }) => gained.includes('update')).length, paths.length);
      };
    },
  },
];

/** Evaluating and writing policies. */
import assert from 'node:assert/strict';
import { range } from '../data.mjs';
import { policyFor, readSmallSecret, smallSecret, teamPolicies, writePolicy } from './fixtures.mjs';

const tokenWith = async (server, policies) => (await server.createToken({ policies, ttl: '4h' })).client_token;

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'policy-read-with-200',
    async prepare(server) {
      const token = await tokenWith(server, await server.once(teamPolicies));
      return () => readSmallSecret(server, { token });
    },
  },
  {
    name: 'policy-read-with-5000-plus-rules',
    async prepare(server, data) {
      await server.once(smallSecret);
      const others = range(data.size(5000) - 1).map((index) => `kv/+/${data.word(index)}/*`);
      await writePolicy(server, 'plus-rules', [...others, 'kv/+/small']);
      const token = await tokenWith(server, ['plus-rules']);
      return () => readSmallSecret(server, { token });
    },
  },
  {
    name: 'policy-capabilities',
    async prepare(server, data) {
      const teams = (await server.once(teamPolicies)).slice(0, 5);
      const token = await tokenWith(server, teams);
      const paths = range(9).map((index) => `kv/data/${teams.at(-1)}/${data.word(index)}/database`);
      return async () => {
        const byPath = await server.write('sys/capabilities-self', { paths }, { token });
        assert.ok(paths.every((path) => byPath[path].toSorted().join() === 'list,read'));
      };
    },
  },
  {
    name: 'policy-write-50-rules',
    async prepare(server, data) {
      await server.once(teamPolicies);
      const folders = range(data.size(50)).map((index) => data.word(index));
      const pathsOf = (count) => folders.map((folder) => `kv/data/${folder}/${count}/*`);
      const run = (count) => writePolicy(server, `edited-${count % 50}`, pathsOf(count));
      return {
        run,
        async after() {
          await run(0);
          assert.equal((await server.read('sys/policies/acl/edited-0')).policy, policyFor(pathsOf(0)));
        },
      };
    },
  },
];

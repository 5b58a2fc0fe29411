/** Creating, looking up, renewing and revoking tokens. */
import assert from 'node:assert/strict';
import { createMany, inTurn } from '../data.mjs';
import { LOGIN_POLICY, assertLoggedIn } from './fixtures.mjs';

const TTL_SECONDS = 4 * 3600;
const TOKEN = { policies: [LOGIN_POLICY], ttl: `${TTL_SECONDS}s` };
const BRANCHES = 20;

const someTokens = (server, data) => createMany(data.size(500), () => server.createToken(TOKEN));

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'token-create',
    covers: 'auth/token',
    prepare: async (server) => async () => assertLoggedIn(await server.createToken(TOKEN)),
  },
  {
    name: 'token-lookup-accessor',
    async prepare(server) {
      const tokens = await server.once(someTokens);
      return async (count) => {
        const { accessor } = inTurn(tokens, count);
        assert.equal((await server.write('auth/token/lookup-accessor', { accessor })).accessor, accessor);
      };
    },
  },
  {
    name: 'token-renew',
    async prepare(server) {
      const tokens = await server.once(someTokens);
      return async (count) => {
        const token = inTurn(tokens, count).client_token;
        const { auth } = await server.json('POST', 'auth/token/renew-self', { increment: TTL_SECONDS }, { token });
        assert.equal(auth.lease_duration, TTL_SECONDS);
      };
    },
  },
  {
    name: 'token-revoke-tree-2000',
    runs: 1,
    async prepare(server, data) {
      const createChild = async (token) => (await server.createToken({}, { token })).client_token;
      let root;
      let leaves;
      return {
        async before() {
          root = await createChild(server.token);
          const branches = await createMany(BRANCHES, () => createChild(root));
          leaves = await createMany(data.size(2000 - BRANCHES), (index) => createChild(inTurn(branches, index)));
        },
        async run() {
          await server.write('auth/token/revoke', { token: root });
          await assert.rejects(server.read('auth/token/lookup-self', { token: leaves.at(-1) }), { status: 403 });
        },
      };
    },
  },
];

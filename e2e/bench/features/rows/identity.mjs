/** Entities, and the tokens that state their identity: OIDC and SPIFFE. */
import assert from 'node:assert/strict';
import { ANONYMOUS } from '../server.mjs';
import { NOT_IN_VAULT, logInAs, subjectOf } from './fixtures.mjs';

const PROVIDER = 'identity/oidc/provider/default';
const REDIRECT_URI = 'https://app.example.com/callback';

const workload = (server) => logInAs(server, 'workload');

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'identity-entity-create',
    prepare: async (server, data) => async (count) => {
      const name = `entity-${data.word(count)}`;
      const created = await server.write('identity/entity', {
        name,
        metadata: { team: `${count}` },
        policies: 'staff',
      });
      assert.equal(created.name, name);
    },
  },
  {
    name: 'identity-token',
    async prepare(server) {
      const { client_token: token, entity_id } = await server.once(workload);
      await server.write('identity/oidc/key/workloads', { allowed_client_ids: '*' });
      await server.write('identity/oidc/role/workload', { key: 'workloads' });
      return async () => {
        const issued = await server.read('identity/oidc/token/workload', { token });
        assert.equal(subjectOf(issued.token), entity_id);
      };
    },
  },
  {
    name: 'identity-provider-code-flow',
    async prepare(server) {
      const { client_token: token, entity_id } = await server.once(workload);
      await server.write('identity/oidc/client/app', { redirect_uris: REDIRECT_URI, assignments: 'allow_all' });
      const { client_id, client_secret } = await server.read('identity/oidc/client/app');
      const client = { client_id, redirect_uri: REDIRECT_URI };
      const request = { ...client, response_type: 'code', scope: 'openid', state: 'state' };
      return async () => {
        const { code } = await server.json('POST', `${PROVIDER}/authorize`, request, { token });
        const grant = { ...client, client_secret, code, grant_type: 'authorization_code' };
        const { id_token } = await server.json('POST', `${PROVIDER}/token`, grant, ANONYMOUS);
        assert.equal(subjectOf(id_token), entity_id);
      };
    },
  },
  {
    name: 'spiffe-mint-jwt',
    covers: 'secrets/spiffe',
    cofferOnly: NOT_IN_VAULT,
    async prepare(server) {
      const { client_token: token, entity_id } = await server.once(workload);
      await server.mount('spiffe');
      await server.write('spiffe/config', { trust_domain: 'example.org' });
      await server.write('spiffe/role/workload', { template: '{"sub": "/{{identity.entity.id}}"}' });
      return async () => {
        const minted = await server.write('spiffe/role/workload/mintjwt', { audience: 'shop' }, { token });
        assert.equal(subjectOf(minted.token), `spiffe://example.org/${entity_id}`);
      };
    },
  },
];

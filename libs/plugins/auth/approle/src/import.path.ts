import { badRequest, definePath, field } from '@coffer/sdk';
import { formerName } from './approle.ts';
import type { AppRole } from './approle.ts';
import { roleKey, roles } from './role.ts';
import { secretIdFields } from './secret-ids.path.ts';

const HMAC = /^[0-9a-f]{64}$/;

/**
 * Takes over secret ids of another server, of which only HMACs are known: applications go on logging in with the ids
 * that they have. `coffer operator import` writes here.
 */
export const importPath = definePath('role/:role_name/secret-id/import', {
  fields: {
    role_name: secretIdFields.role_name,
    hmac_key: field.string('The key of the HMACs; the same for all secret ids of the role.', { secret: true }),
    secret_id_hmac: field.string('HMAC-SHA-256 of the secret id, in hex.', { secret: true }),
    secret_id_accessor: field.string('Its accessor.'),
    secret_id_num_uses: field.int('How often it may still be used; 0 is without limit.', { default: 0 }),
    secret_id_ttl: field.duration('How long it lived at first.', { default: 0 }),
    creation_time: field.time('When it was made.', { default: 0 }),
    expiration_time: field.time('When it ends; 0 is never.', { default: 0 }),
    last_updated_time: field.time('When it was used last.', { default: 0 }),
    metadata: field.keyValues('Texts that go to the tokens.', { default: {} }),
    cidr_list: field.commaStrings('CIDR blocks from which it may be used.', { default: [] }),
    token_bound_cidrs: field.commaStrings('CIDR blocks of the tokens.', { default: [] }),
  },
  help: { synopsis: 'Takes over a secret id of another server.', description: 'One that is there is never changed.' },
  sudo: true,
  update: {
    summary: 'Take over a secret id',
    handler: async (engine: AppRole, sent, { view }): Promise<undefined> => {
      const role = await engine.knownRole(view, sent.role_name);
      const { hmac_key: key, secret_id_hmac: hmac = '', secret_id_accessor: accessor } = sent;
      if (!key || !HMAC.test(hmac)) throw badRequest('hmac_key and secret_id_hmac: expected an HMAC-SHA-256 in hex');
      if (!accessor) throw badRequest('missing secret_id_accessor');
      if (role.formerKey !== undefined && role.formerKey !== key)
        throw badRequest('hmac_key: the role has secret ids of another server already');
      if (await engine.byAccessor(view, role, accessor)) throw badRequest('the secret id is there already');
      if (role.formerKey === undefined) roles.put(view, roleKey(role.name), { ...role, formerKey: key });
      engine.putSecretId(view, role, formerName(hmac), {
        accessor,
        createdMs: sent.creation_time,
        updatedMs: sent.last_updated_time,
        expiresMs: sent.expiration_time,
        ttlSeconds: sent.secret_id_ttl,
        numUses: sent.secret_id_num_uses,
        metadata: sent.metadata,
        cidrList: sent.cidr_list,
        tokenBoundCidrs: sent.token_bound_cidrs,
      });
    },
  },
});

import { createHmac } from 'node:crypto';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import { numberOf, secondsOf, timeOf } from '../go-values.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { tokenFields } from './token-parameters.ts';
import type { OldTokenParameters } from './token-parameters.ts';

interface OldRole extends OldTokenParameters {
  readonly role_id: string;
  readonly hmac_key: string;
  readonly bind_secret_id: boolean;
  readonly secret_id_bound_cidrs: readonly string[] | null;
  /** The same in older roles. */
  readonly bound_cidr_list_list?: readonly string[] | null;
  readonly secret_id_num_uses: unknown;
  readonly secret_id_ttl: unknown;
  /** `secret_id/` or `secret_id_local/`. */
  readonly secret_id_prefix?: string;
}

interface OldSecretId {
  readonly secret_id_accessor: string;
  readonly secret_id_num_uses: unknown;
  readonly secret_id_ttl: unknown;
  readonly creation_time: string;
  readonly expiration_time: string;
  readonly last_updated_time: string;
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly cidr_list: readonly string[] | null;
  readonly token_cidr_list: readonly string[] | null;
}

const SECRET_IDS = 'secret_id/';

export const approle: MountTranslator = {
  table: 'auth',
  types: ['approle'],
  async *translate(entries, mount) {
    const roles: [name: string, role: OldRole][] = [];
    for await (const [name, role] of entries.each<OldRole>('role/')) {
      roles.push([name, role]);
      const [path, body] = [`${apiPath(mount)}role/${name}`, roleOf(role)];
      yield {
        what: 'roles',
        path,
        body,
        // Deleting it would delete its secret IDs.
        replace: [
          { path, body: { alias_metadata: {}, ...body, secret_id_bound_cidrs: body.secret_id_bound_cidrs ?? [] } },
        ],
        generation: role.hmac_key,
      };
    }
    for (const [name, role] of roles) yield* secretIdsOf(entries, `${apiPath(mount)}role/${name}`, name, role);
  },
  unneeded: () => ({
    'role_id/': 'index, rebuilt from the roles',
    'accessor/': 'index, rebuilt from the secret IDs',
    'accessor_local/': 'index, rebuilt from the secret IDs',
    salt: 'Coffer has its own salt',
  }),
};

function roleOf(role: OldRole): Readonly<Record<string, unknown>> {
  return {
    ...tokenFields(role),
    role_id: role.role_id,
    bind_secret_id: role.bind_secret_id,
    local_secret_ids: role.secret_id_prefix === 'secret_id_local/',
    secret_id_bound_cidrs: role.secret_id_bound_cidrs ?? role.bound_cidr_list_list ?? undefined,
    secret_id_num_uses: numberOf(role.secret_id_num_uses),
    secret_id_ttl: secondsOf(role.secret_id_ttl),
  };
}

/** They lie below the HMAC of the role's name, each under its own HMAC. */
async function* secretIdsOf(entries: Entries, path: string, name: string, role: OldRole): AsyncGenerator<Found> {
  const folder = `${role.secret_id_prefix || SECRET_IDS}${createHmac('sha256', role.hmac_key).update(name).digest('hex')}/`;
  for await (const [hash, secretId] of entries.each<OldSecretId>(folder)) {
    const expires = timeOf(secretId.expiration_time);
    const named = { secret_id_accessor: secretId.secret_id_accessor };
    yield {
      what: 'secret IDs',
      id: `${path}/secret-id-accessor/${secretId.secret_id_accessor}`,
      path: `${path}/secret-id/import`,
      seen: { path: `${path}/secret-id-accessor/lookup`, body: named, ignore: 'all' },
      remove: [{ path: `${path}/secret-id-accessor/destroy`, body: named }],
      dependsOn: [path],
      expires,
      body: {
        hmac_key: role.hmac_key,
        secret_id_hmac: hash,
        secret_id_accessor: secretId.secret_id_accessor,
        secret_id_num_uses: numberOf(secretId.secret_id_num_uses),
        secret_id_ttl: secondsOf(secretId.secret_id_ttl),
        creation_time: secretId.creation_time,
        ...(expires === undefined ? {} : { expiration_time: expires }),
        last_updated_time: secretId.last_updated_time,
        metadata: secretId.metadata ?? {},
        cidr_list: secretId.cidr_list ?? [],
        token_bound_cidrs: secretId.token_cidr_list ?? [],
      },
    };
  }
}

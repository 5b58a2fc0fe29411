import type { CoreTranslator } from './core.ts';
import type { Entries } from './entries.ts';
import { numberOf, secondsOf, timeOf, tokenTypeOf } from '../go-values.ts';
import { tokenFields } from './token-parameters.ts';
import type { OldTokenParameters } from './token-parameters.ts';

interface OldToken {
  readonly id: string;
  readonly accessor: string;
  readonly parent: string;
  readonly policies: readonly string[] | null;
  readonly inline_policy: string;
  readonly path: string;
  readonly meta: Readonly<Record<string, string>> | null;
  readonly display_name: string;
  readonly num_uses: unknown;
  readonly creation_time: unknown;
  readonly ttl: unknown;
  readonly explicit_max_ttl: unknown;
  readonly role: string;
  readonly period: unknown;
  readonly entity_id: string;
  readonly no_identity_policies: boolean;
  readonly bound_cidrs: readonly string[] | null;
}

interface OldTokenLease {
  readonly expire_time: string;
  readonly last_renewal_time: string;
  readonly auth: { readonly renewable?: boolean } | null;
}

/** Tokens that whoever holds them goes on using. Their ends stand in their leases. */
export const tokens: CoreTranslator = {
  name: 'tokens',
  prefix: 'sys/token/id/',
  rootOnly: true,
  async *translate(entries, _, all) {
    for await (const [salted, token] of entries.each<OldToken>()) {
      const lease = await leaseOf(all, token, salted);
      const expires = timeOf(lease?.expire_time);
      const isRoot = token.policies?.includes('root') ?? false;
      if (token.inline_policy !== '' || token.policies?.includes('response-wrapping'))
        yield { left: 'tokens with rules of their own', why: 'wrapped answers are unwrapped where they were made' };
      else if (numberOf(token.num_uses) < 0 || (!isRoot && expires === undefined))
        yield { left: 'tokens that are at their end', why: 'the server was about to revoke them', unneeded: true };
      else
        yield {
          what: 'tokens',
          path: 'auth/token/import',
          seen: { path: 'auth/token/lookup-accessor', body: { accessor: token.accessor } },
          body: { ...fieldsOf(token, lease), ...(expires === undefined ? {} : { expire_time: expires }) },
        };
    }
  },
};

const leaseOf = (all: Entries, { path }: OldToken, salted: string): Promise<OldTokenLease | undefined> =>
  all.json<OldTokenLease>(`sys/expire/id/${path}/${salted}`);

function fieldsOf(token: OldToken, lease: OldTokenLease | undefined): Readonly<Record<string, unknown>> {
  const renewed = timeOf(lease?.last_renewal_time);
  return {
    id: token.id,
    accessor: token.accessor,
    parent: token.parent,
    policies: token.policies ?? [],
    path: token.path,
    ...(token.meta ? { meta: token.meta } : {}),
    display_name: token.display_name,
    entity_id: token.entity_id,
    no_identity_policies: token.no_identity_policies,
    role: token.role,
    num_uses: numberOf(token.num_uses),
    creation_time: new Date(numberOf(token.creation_time) * 1000).toISOString(),
    ...(renewed === undefined ? {} : { last_renewal_time: renewed }),
    ttl: secondsOf(token.ttl),
    explicit_max_ttl: secondsOf(token.explicit_max_ttl),
    period: secondsOf(token.period),
    renewable: lease?.auth?.renewable ?? false,
    bound_cidrs: token.bound_cidrs ?? [],
  };
}

interface OldTokenRole extends OldTokenParameters {
  readonly [name: string]: unknown;
  readonly allowed_policies: readonly string[] | null;
}

const ROLE_FIELDS = [
  'allowed_policies',
  'disallowed_policies',
  'allowed_policies_glob',
  'disallowed_policies_glob',
  'allowed_entity_aliases',
  'orphan',
  'renewable',
  'path_suffix',
] as const;

/** Roles of tokens warn of these. */
const FOR_LOGINS = new Set([
  'alias_metadata',
  'token_max_ttl',
  'token_policies',
  'token_strictly_bind_ip',
  'token_ttl',
]);

export const tokenRoles: CoreTranslator = {
  name: 'roles of tokens',
  prefix: 'sys/token/roles/',
  async *translate(entries) {
    for await (const [name, role] of entries.each<OldTokenRole>()) {
      const fields = Object.entries(tokenFields(role)).filter(([field]) => !FOR_LOGINS.has(field));
      yield {
        what: 'roles of tokens',
        path: `auth/token/roles/${name}`,
        body: {
          ...Object.fromEntries(fields),
          ...Object.fromEntries(ROLE_FIELDS.map((field) => [field, role[field] ?? undefined])),
          token_type: tokenTypeOf(role.token_type) || 'default-service',
        },
      };
    }
  },
};

import type { CoreTranslator } from './core.ts';
import { cubbyholeOf, secretsIn, tokenIdOf, wrappingFields } from './cubbyholes.ts';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import { aliasesWithMetadata } from './identity-buckets.ts';
import type { AliasMetadata } from './identity-buckets.ts';
import { loginOf } from './logins.ts';
import { readMounts } from './mount-tables.ts';
import { apiPath, canonicalTypeOf } from './mount.ts';
import type { OldMount } from './mount.ts';
import type { Moved } from './moved.ts';
import { pluginLoginOf } from './plugin.ts';
import type { OldAuth } from './plugin.ts';
import { numberOf, secondsOf, timeOf, tokenTypeOf } from '../go-values.ts';
import { tokenFields } from './token-parameters.ts';
import type { OldTokenParameters } from './token-parameters.ts';

interface OldToken {
  readonly cubbyhole_id?: string;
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
  readonly auth: OldAuth | null;
}

/** Service tokens stay valid and renewable. Their expiry and what their auth method needs are in their leases. */
export const tokens: CoreTranslator = {
  name: 'tokens',
  access: 'grants',
  prefix: 'sys/token/id/',
  rootOnly: true,
  async *translate(entries, moved, all) {
    const mounts = await readMounts(all);
    const aliases = await aliasesWithMetadata(all);
    const owners: { readonly token: OldToken; readonly cubbyhole: Entries; readonly expiry: object }[] = [];
    /** By token: when it or an ancestor expires. */
    const ends = new Map<string, string | undefined>();
    for await (const { salted, token, parentAccessor, inTurn } of parentsFirst(entries)) {
      const lease = await leaseOf(all, token, salted);
      const expires = timeOf(lease?.expire_time);
      const ancestorsEnd = ends.get(token.parent);
      const end = earlierOf(expires, ancestorsEnd);
      ends.set(token.id, end);
      const cubbyhole = await cubbyholeOf(all, mounts, token);
      const isWrapping = token.policies?.includes('response-wrapping') ?? false;
      const wrapping = isWrapping ? await wrappingFields(cubbyhole) : {};
      const left = reasonToLeave(token, expires, wrapping !== undefined);
      if (left) {
        yield left;
        continue;
      }
      if (isWrapping) yield JWT_FORMAT;
      const expiry = expires === undefined ? {} : { expire_time: expires };
      const mount = mounts.find((each) => each.table === 'auth' && token.path.startsWith(apiPath(each)));
      const renewal: Renewal = token.path.startsWith('auth/token/') ? {} : renewalOf(token, lease, mount, moved);
      if (lease?.auth?.renewable && renewal.renewable === false) yield NOT_RENEWABLE;
      const alias = aliasFields(aliases.get(token.entity_id) ?? [], mount, moved);
      const body = {
        ...fieldsOf(token, lease),
        ...expiry,
        ...renewal,
        ...alias,
        ...wrapping,
        ancestor_expire_time: ancestorsEnd,
      };
      const { accessor } = token;
      yield {
        what: isWrapping ? 'wrapping tokens' : 'tokens',
        id: tokenIdOf(accessor),
        path: 'auth/token/import',
        body,
        seen: { path: 'auth/token/lookup-accessor', body: { accessor }, ignore: 'all' },
        // Revoking it would also revoke its children and leases.
        replace: [{ path: 'auth/token/import', body: { ...body, replace: true } }],
        remove: [{ path: 'auth/token/revoke-accessor', body: { accessor } }],
        expires: end,
        ...(parentAccessor !== undefined && { dependsOn: [tokenIdOf(parentAccessor)] }),
        ...(inTurn && { inTurn }),
      };
      if (!isWrapping && cubbyhole?.keys().next().done === false)
        owners.push({ token, cubbyhole, expiry: { expire_time: end } });
    }
    for (const { token, cubbyhole, expiry } of owners) yield* secretsIn(cubbyhole, token, expiry);
  },
};

const earlierOf = (one: string | undefined, other: string | undefined): string | undefined =>
  one === undefined || (other !== undefined && Date.parse(other) < Date.parse(one)) ? other : one;

interface PlacedToken {
  readonly salted: string;
  readonly token: OldToken;
  readonly parentAccessor?: string | undefined;
  /** The first of its generation. */
  readonly inTurn?: boolean;
}

/** An expired parent that is replaced takes its children with it, so these are written after it. */
async function* parentsFirst(entries: Entries): AsyncGenerator<PlacedToken> {
  const accessors = new Map<string, string>();
  /** By parent: the keys of its children. */
  const children = new Map<string, string[]>();
  let parents: string[] = [];
  for await (const [salted, token] of entries.each<OldToken>()) {
    accessors.set(token.id, token.accessor);
    const siblings = children.get(token.parent);
    if (token.parent === '') {
      parents.push(token.id);
      yield { salted, token };
    } else if (siblings) siblings.push(salted);
    else children.set(token.parent, [salted]);
  }
  while (children.size > 0) {
    const keys = parents.flatMap((parent) => {
      const own = children.get(parent) ?? [];
      children.delete(parent);
      return own;
    });
    // Once the trees are done, those remain whose parents are missing, or each other's.
    parents = keys.length === 0 ? [...children.keys()] : [];
    for (const salted of keys) {
      const token = await entries.json<OldToken>(salted);
      if (!token) continue;
      yield { salted, token, parentAccessor: accessors.get(token.parent), inTurn: parents.length === 0 };
      parents.push(token.id);
    }
  }
}

const JWT_FORMAT: Found = {
  left: 'JWT format of wrapping tokens',
  notice: true,
  why: 'those that were issued as a JWT cannot be unwrapped. The source does not record which ones were; all others work',
  remedy: 'if clients send X-Vault-Wrap-Format: jwt, have them unwrap before the cut-over',
};

const NOT_RENEWABLE: Found = {
  left: 'renewal of tokens',
  // An auth method that stays behind is listed itself, and the source cannot renew the other tokens either.
  notice: true,
  why: 'they are imported without their auth method. They are valid until they expire',
  remedy: 'have their clients log in again, once Coffer has that auth method or another',
};

function reasonToLeave(token: OldToken, expires: string | undefined, isWhole: boolean): Found | undefined {
  if (token.inline_policy !== '')
    return {
      left: 'tokens with an inline policy',
      why: 'Coffer does not support them, so they are invalid',
      remedy: 'have their clients log in again',
    };
  if (!isWhole || numberOf(token.num_uses) < 0 || (!token.policies?.includes('root') && expires === undefined))
    return { left: 'expired or used-up tokens', why: 'the source was about to revoke them', unneeded: true };
  return undefined;
}

interface Renewal {
  readonly renewable?: boolean;
  readonly login?: object;
}

/** A token that no auth method could check again must not be renewed. */
function renewalOf(
  token: OldToken,
  lease: OldTokenLease | undefined,
  mount: OldMount | undefined,
  moved: Moved,
): Renewal {
  if (!lease?.auth?.renewable || !mount || !moved.hasMount(mount.accessor)) return { renewable: false };
  const login = moved.isPluginMount(mount.accessor)
    ? pluginLoginOf(lease.auth, token.path.slice(apiPath(mount).length), numberOf(token.creation_time) * 1000, moved)
    : loginOf(canonicalTypeOf(mount), lease.auth);
  return login ? { renewable: true, login } : { renewable: false };
}

/** In Coffer, templated policies see the alias metadata of the token's own login. Otherwise take the newest. */
function aliasFields(aliases: readonly AliasMetadata[], mount: OldMount | undefined, moved: Moved): object {
  const alias = aliases.find(({ accessor }) => accessor === mount?.accessor) ?? aliases[0];
  return alias ? { alias_mount_accessor: moved.idOf(alias.accessor), alias_metadata: alias.metadata } : {};
}

const leaseOf = (all: Entries, { path }: OldToken, salted: string): Promise<OldTokenLease | undefined> =>
  all.json<OldTokenLease>(`sys/expire/id/${path}/${salted}`, { isReferenced: true });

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

/** Vault's token roles ignore these, so an imported role must not get them. */
const FOR_LOGINS = new Set([
  'alias_metadata',
  'token_max_ttl',
  'token_policies',
  'token_strictly_bind_ip',
  'token_ttl',
]);

export const tokenRoles: CoreTranslator = {
  name: 'token roles',
  formerName: 'roles of tokens',
  access: 'grants',
  prefix: 'sys/token/roles/',
  async *translate(entries) {
    for await (const [name, role] of entries.each<OldTokenRole>()) {
      const fields = Object.entries(tokenFields(role)).filter(([field]) => !FOR_LOGINS.has(field));
      yield {
        what: 'token roles',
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

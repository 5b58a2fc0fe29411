import { secondsOf, timeOf } from '../go-values.ts';
import type { Entries } from './entries.ts';
import { unlessSet } from './found.ts';
import type { Found } from './found.ts';

type Jwk = Readonly<Record<string, unknown>>;

interface OldKey {
  readonly signing_algorithm: string;
  readonly verification_ttl: unknown;
  readonly rotation_period: unknown;
  readonly key_ring: readonly { readonly key_id: string; readonly expire_at: string }[] | null;
  readonly signing_key: Jwk | null;
  readonly next_signing_key: Jwk | null;
  readonly next_rotation: string;
  readonly allowed_client_ids: readonly string[] | null;
}

interface OldRole {
  readonly token_ttl: unknown;
  readonly key: string;
  readonly template: string;
  readonly client_id: string;
}

interface OldClient {
  readonly redirect_uris: readonly string[] | null;
  readonly assignments: readonly string[] | null;
  readonly key: string;
  readonly id_token_ttl: unknown;
  readonly access_token_ttl: unknown;
  readonly type: unknown;
  readonly client_id: string;
  readonly client_secret: string;
}

interface OldProvider {
  readonly issuer: string;
  readonly allowed_client_ids: readonly string[] | null;
  readonly scopes_supported: readonly string[] | null;
}

const TYPES = ['confidential', 'public'];
const CONFIG = 'oidc_tokens/config/';

/** Applications keep the ids, secrets and public keys that they know. Each thing comes after those that it names. */
export async function* openid(entries: Entries): AsyncGenerator<Found> {
  const config = await entries.json<{ readonly issuer?: string }>(CONFIG);
  if (config?.issuer)
    yield { what: 'issuer of tokens', path: 'identity/oidc/config', body: { issuer: config.issuer }, seen: unlessSet };
  for await (const [name, key] of entries.each<OldKey>('oidc_tokens/named_keys/')) yield* keyOf(name, key, entries);
  for await (const [name, role] of entries.each<OldRole>('oidc_tokens/roles/'))
    yield {
      what: 'roles of signed tokens',
      path: `identity/oidc/role/${name}`,
      body: { key: role.key, template: role.template, client_id: role.client_id, ttl: secondsOf(role.token_ttl) },
    };
  yield* provider(entries);
}

async function* keyOf(name: string, key: OldKey, entries: Entries): AsyncGenerator<Found> {
  const { signing_key: current, next_signing_key: next } = key;
  if (!current || !next) {
    yield { left: 'keys without pairs', why: 'they get some when somebody first signs by them', unneeded: true };
    return;
  }
  const former = [];
  for (const { key_id: id, expire_at: until } of key.key_ring ?? []) {
    const jwk = await entries.json<Jwk>(`oidc_tokens/public_keys/${id}`);
    const expires = timeOf(until);
    if (jwk && expires !== undefined) former.push({ key: jwk, expire_time: expires });
  }
  yield {
    what: 'keys of signed tokens',
    path: `identity/oidc/import/key/${name}`,
    body: {
      algorithm: key.signing_algorithm,
      verification_ttl: secondsOf(key.verification_ttl),
      rotation_period: secondsOf(key.rotation_period),
      allowed_client_ids: key.allowed_client_ids ?? [],
      signing_key: current,
      next_signing_key: next,
      next_rotation: key.next_rotation,
      former_keys: former,
    },
    seen: 'twice',
  };
}

/** What logs users in to applications. What is always there has no use. */
async function* provider(entries: Entries): AsyncGenerator<Found> {
  for await (const [name, body] of entries.each<Readonly<Record<string, unknown>>>('oidc_provider/assignment/'))
    if (name !== 'allow_all') yield { what: 'assignments', path: `identity/oidc/assignment/${name}`, body };
  for await (const [name, client] of entries.each<OldClient>('oidc_provider/client/'))
    yield {
      what: 'applications that log users in',
      path: `identity/oidc/import/client/${name}`,
      body: {
        redirect_uris: client.redirect_uris ?? [],
        assignments: client.assignments ?? [],
        key: client.key,
        id_token_ttl: secondsOf(client.id_token_ttl),
        access_token_ttl: secondsOf(client.access_token_ttl),
        client_type: TYPES[Number(client.type)],
        client_id: client.client_id,
        client_secret: client.client_secret,
      },
      seen: 'twice',
    };
  for await (const [name, body] of entries.each<Readonly<Record<string, unknown>>>('oidc_provider/scope/'))
    yield { what: 'scopes', path: `identity/oidc/scope/${name}`, body };
  for await (const [name, old] of entries.each<OldProvider>('oidc_provider/provider/')) {
    const body = {
      issuer: old.issuer,
      allowed_client_ids: old.allowed_client_ids ?? [],
      scopes_supported: old.scopes_supported ?? [],
    };
    const isAsAlways = name === 'default' && JSON.stringify(Object.values(body)) === '["",["*"],[]]';
    if (!isAsAlways) yield { what: 'providers', path: `identity/oidc/provider/${name}`, body, ...seenAs(name) };
  }
}

/** The default one is always there. */
const seenAs = (name: string): Pick<Extract<Found, { what: string }>, 'seen'> =>
  name === 'default'
    ? {
        seen: {
          isThere: (data) => JSON.stringify([data.allowed_client_ids, data.scopes_supported]) !== '[["*"],[]]',
        },
      }
    : {};

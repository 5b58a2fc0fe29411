import { secondsOf, timeOf } from '../go-values.ts';
import type { Entries } from './entries.ts';
import { unlessSet } from './found.ts';
import type { Found, Step } from './found.ts';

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
    yield {
      what: 'identity token issuer',
      path: 'identity/oidc/config',
      body: { issuer: config.issuer },
      seen: unlessSet,
      remove: [{ path: 'identity/oidc/config', body: { issuer: '' } }],
    };
  for await (const [name, key] of entries.each<OldKey>('oidc_tokens/named_keys/')) yield* keyOf(name, key, entries);
  for await (const [name, role] of entries.each<OldRole>('oidc_tokens/roles/'))
    yield {
      what: 'identity token roles',
      path: `identity/oidc/role/${name}`,
      body: { key: role.key, template: role.template, client_id: role.client_id, ttl: secondsOf(role.token_ttl) },
    };
  yield* provider(entries);
}

async function* keyOf(name: string, key: OldKey, entries: Entries): AsyncGenerator<Found> {
  const { signing_key: current, next_signing_key: next } = key;
  if (!current || !next) {
    yield { left: 'OIDC keys without key material', why: 'it is generated on first use', unneeded: true };
    return;
  }
  const former = [];
  for (const { key_id: id, expire_at: until } of key.key_ring ?? []) {
    const jwk = await entries.json<Jwk>(`oidc_tokens/public_keys/${id}`);
    const expires = timeOf(until);
    if (jwk && expires !== undefined) former.push({ key: jwk, expire_time: expires });
  }
  yield {
    what: 'OIDC signing keys',
    ...imported('key', name, {
      algorithm: key.signing_algorithm,
      verification_ttl: secondsOf(key.verification_ttl),
      rotation_period: secondsOf(key.rotation_period),
      allowed_client_ids: key.allowed_client_ids ?? [],
      signing_key: current,
      next_signing_key: next,
      next_rotation: key.next_rotation,
      former_keys: former,
    }),
  };
}

/** The import path sees for itself whether Coffer has the same one. Roles and providers prevent deleting it. */
function imported(kind: 'key' | 'client', name: string, body: Jwk): Omit<Step, 'what'> {
  const [path, own] = [`identity/oidc/import/${kind}/${name}`, `identity/oidc/${kind}/${name}`];
  // The default key cannot be deleted.
  const remove = own === 'identity/oidc/key/default' ? [] : [{ method: 'DELETE', path: own } as const];
  return {
    path,
    body,
    seen: { path: own, isThere: () => false },
    remove,
    replace: [{ path, body: { ...body, replace: true } }],
  };
}

/** What logs users in to applications. What is always there has no use. */
async function* provider(entries: Entries): AsyncGenerator<Found> {
  for await (const [name, body] of entries.each<Readonly<Record<string, unknown>>>('oidc_provider/assignment/'))
    if (name !== 'allow_all')
      yield {
        what: 'OIDC assignments',
        path: `identity/oidc/assignment/${name}`,
        body: { entity_ids: body.entity_ids ?? [], group_ids: body.group_ids ?? [] },
        replace: 'overwrite',
      };
  for await (const [name, client] of entries.each<OldClient>('oidc_provider/client/'))
    yield {
      what: 'OIDC clients',
      ...imported('client', name, {
        redirect_uris: client.redirect_uris ?? [],
        assignments: client.assignments ?? [],
        key: client.key,
        id_token_ttl: secondsOf(client.id_token_ttl),
        access_token_ttl: secondsOf(client.access_token_ttl),
        client_type: TYPES[Number(client.type)],
        client_id: client.client_id,
        client_secret: client.client_secret,
      }),
    };
  for await (const [name, body] of entries.each<Readonly<Record<string, unknown>>>('oidc_provider/scope/'))
    yield { what: 'OIDC scopes', path: `identity/oidc/scope/${name}`, body, replace: 'overwrite' };
  for await (const [name, old] of entries.each<OldProvider>('oidc_provider/provider/')) {
    const body = {
      issuer: old.issuer,
      allowed_client_ids: old.allowed_client_ids ?? [],
      scopes_supported: old.scopes_supported ?? [],
    };
    const isAsAlways = name === 'default' && JSON.stringify(Object.values(body)) === '["",["*"],[]]';
    if (!isAsAlways)
      yield {
        what: 'OIDC providers',
        path: `identity/oidc/provider/${name}`,
        body,
        replace: 'overwrite',
        ...seenAs(name),
      };
  }
}

/** The default one is always there. */
const seenAs = (name: string): Pick<Step, 'seen' | 'remove'> =>
  name === 'default'
    ? {
        seen: {
          isThere: (data) => JSON.stringify([data.allowed_client_ids, data.scopes_supported]) !== '[["*"],[]]',
        },
        remove: [
          {
            path: 'identity/oidc/provider/default',
            body: { issuer: '', allowed_client_ids: ['*'], scopes_supported: [] },
          },
        ],
      }
    : {};

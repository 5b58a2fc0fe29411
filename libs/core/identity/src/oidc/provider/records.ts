import type { LoginAlias, SourcedCredential, TokenIdentity } from '@coffer/core-api';
import type { EntityView } from '@coffer/sdk';
import type { ParsedReader } from '../../reader.ts';
import { NamedRecords } from '../../named-records.ts';

/** Says who may log in by a client. */
export interface Assignment {
  readonly entityIds: readonly string[];
  readonly groupIds: readonly string[];
}

/** Claims that a client may ask for. */
export interface Scope {
  readonly template: string;
  readonly description: string;
}

/** An application whose users log in here. */
export interface OidcClient {
  readonly redirectUris: readonly string[];
  readonly assignments: readonly string[];
  readonly key: string;
  readonly idTokenTtlSeconds: number;
  readonly accessTokenTtlSeconds: number;
  readonly clientId: string;
  /** Of confidential clients. The others prove themselves by PKCE alone. */
  readonly clientSecret?: string;
}

/** Where a client is stored, and by what it has its tokens signed. */
export type KnownClient = Pick<OidcClient, 'key'> & { readonly name: string };

export interface Provider {
  readonly issuer: string;
  readonly allowedClientIds: readonly string[];
  readonly scopesSupported: readonly string[];
}

/** What somebody allowed a client, until it is exchanged for tokens. */
export interface Grant extends TokenIdentity {
  readonly provider: string;
  readonly clientId: string;
  /** Of the token that authorized the client. */
  readonly login?: SourcedCredential;
  readonly redirectUri: string;
  readonly scopes: readonly string[];
  readonly nonce: string;
  readonly authTimeSeconds?: number;
  readonly challenge?: { readonly text: string; readonly method: 'plain' | 'S256' };
  readonly expiresMs: number;
}

export const assignments = new NamedRecords<Assignment>('oidc/assignment');
export const scopes = new NamedRecords<Scope>('oidc/scope');
export const oidcClients = new NamedRecords<OidcClient>('oidc/client');
export const providers = new NamedRecords<Provider>('oidc/provider');
/** By the hash of the code. */
export const grants = new NamedRecords<Grant>('oidc/grant');
/** What the login said with which somebody allowed a client, by the `jti` of the access token that came of it. */
export const accessLogins = new NamedRecords<LoginAlias>('oidc/access-login');
/** The sources of that login's token, by the same `jti`. The access token ends with them. */
export const accessSources = new NamedRecords<SourcedCredential>('oidc/access-sources');

/** Always there, for everybody. */
export const ALLOW_ALL = 'allow_all';
/** Always there, for all clients. */
export const DEFAULT_PROVIDER = 'default';
/** The scope that makes a request one of OpenID Connect; it has no claims. */
export const OPENID = 'openid';

export async function findProvider(
  reader: ParsedReader,
  namespaceId: string,
  name: string,
): Promise<Provider | undefined> {
  const stored = await providers.get(reader, namespaceId, name);
  if (stored || name !== DEFAULT_PROVIDER) return stored;
  return { issuer: '', allowedClientIds: ['*'], scopesSupported: [] };
}

export const allows = ({ allowedClientIds }: Pick<Provider, 'allowedClientIds'>, clientId: string): boolean =>
  allowedClientIds.includes('*') || allowedClientIds.includes(clientId);

/** Whether an entity may log in by a client: by itself, or by one of its groups. */
export async function isAssigned(
  reader: ParsedReader,
  namespaceId: string,
  client: OidcClient,
  entity: EntityView,
): Promise<boolean> {
  if (client.assignments.includes(ALLOW_ALL)) return true;
  const groupIds = new Set(entity.groups.map(({ id }) => id));
  for (const name of client.assignments) {
    const { entityIds = [], groupIds: wanted = [] } = (await assignments.get(reader, namespaceId, name)) ?? {};
    if (entityIds.includes(entity.id) || wanted.some((id) => groupIds.has(id))) return true;
  }
  return false;
}

import type { JWK } from 'jose';
import { badRequest, definePath, field, returns } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { transactionOf } from '../identity-paths.ts';
import type { IdentityPathDeps } from '../identity-paths.ts';
import type { IndexReader } from '../reader.ts';
import { CONFIG, ONE_ISSUER, checkIssuer, issuerOf, issuerWarnings } from './issuer.ts';
import { ALGORITHMS, publicKeys } from '@coffer/signed-claims';
import { CHILD_ISSUERS, pluginKeys } from './plugin-tokens.ts';
import { namedKeys, oidcConfig } from './records.ts';

const DISCOVERY_AGE_SECONDS = 3600;

/** Public keys, and how long somebody may keep the list without missing one. */
export interface KeySet {
  readonly keys: readonly JWK[];
  readonly maxAgeSeconds: number;
}

/** Those of the keys with these names. */
export async function keySetOf(
  reader: IndexReader,
  namespaceId: string,
  names: Iterable<string>,
  nowMs: number,
): Promise<KeySet> {
  const found = await Promise.all([...new Set(names)].map((name) => namedKeys.get(reader, namespaceId, name)));
  const keys = found.filter((key) => key !== undefined);
  return {
    keys: keys.flatMap((key) => publicKeys(key, nowMs)),
    maxAgeSeconds: Math.min(...keys.flatMap((key) => [key.rotationPeriodSeconds, key.verificationTtlSeconds])),
  };
}

/** Those that roles sign by. */
export async function rolesKeySet(deps: IdentityPathDeps, context: RequestContext): Promise<KeySet> {
  const { id } = context.request.namespace;
  return keySetOf(transactionOf(context), id, await deps.service().roleKeys.of(id), context.nowMs);
}

export function keySetAnswer({ keys, maxAgeSeconds }: KeySet): Response {
  return publicAnswer({ keys }, keys.length > 0 ? maxAgeSeconds : undefined);
}

/** JSON for anybody, who may keep it for a while. */
export function publicAnswer(body: unknown, maxAgeSeconds?: number): Response {
  const headers = maxAgeSeconds === undefined ? {} : { 'cache-control': `max-age=${String(maxAgeSeconds)}` };
  return { raw: { status: 200, contentType: 'application/json', body: JSON.stringify(body), headers } };
}

async function discovery(deps: IdentityPathDeps, context: RequestContext, child = ''): Promise<Response> {
  const issuer = (await issuerOf(transactionOf(context), context.request.namespace, deps.apiAddress)) + child;
  const body = {
    issuer,
    jwks_uri: `${issuer}/.well-known/keys`,
    response_types_supported: ['id_token'],
    subject_types_supported: ['public'],
    id_token_signing_alg_values_supported: ALGORITHMS,
  };
  return publicAnswer(body, DISCOVERY_AGE_SECONDS);
}

/** Where others learn who signs, and by which keys (OpenID Connect Discovery 1.0, section 4). */
export function wellKnownPaths(deps: IdentityPathDeps): readonly PathDeclaration<null>[] {
  return [
    definePath('oidc/config', {
      fields: { issuer: field.string("Scheme, host and port for the iss claim. Default: the node's API address.") },
      help: { synopsis: 'Configures the issuer of identity tokens.' },
      read: {
        summary: 'Read the issuer',
        handler: async (_: null, _fields, context): Promise<Response> => {
          const config = await oidcConfig.get(transactionOf(context), context.request.namespace.id, CONFIG);
          return { data: { issuer: config?.issuer ?? '' } };
        },
      },
      update: {
        summary: 'Set the issuer',
        response: returns.empty,
        handler: (_: null, { issuer }, context) => {
          if (issuer === undefined) return undefined;
          checkIssuer(issuer);
          oidcConfig.put(transactionOf(context), context.request.namespace.id, CONFIG, { issuer });
          return { warnings: issuerWarnings(issuer) };
        },
      },
    }),
    definePath('oidc/.well-known/openid-configuration', {
      fields: {},
      help: { synopsis: 'Returns the OIDC discovery document for identity tokens. Unauthenticated.' },
      unauthenticated: true,
      read: {
        summary: 'Read the discovery document',
        ...ONE_ISSUER,
        handler: (_: null, _fields, context) => discovery(deps, context),
      },
    }),
    definePath('oidc/.well-known/keys', {
      fields: {},
      help: { synopsis: 'Returns the public keys (JWKS) for identity tokens. Unauthenticated.' },
      unauthenticated: true,
      read: {
        summary: 'Read the public keys',
        handler: async (_: null, _fields, context) => keySetAnswer(await rolesKeySet(deps, context)),
      },
    }),
    childIssuerPath('openid-configuration', 'discovery document', (context, child) =>
      discovery(deps, context, `/${child}`),
    ),
    childIssuerPath('keys', 'public keys', pluginKeySet),
  ];
}

/** The child issuers sign plugin identity tokens. */
const childIssuerPath = (
  document: string,
  what: string,
  read: (context: RequestContext, child: string) => Promise<Response>,
): PathDeclaration<null> =>
  definePath(`oidc/:child/.well-known/${document}`, {
    fields: { child: field.name(`Name of the child issuer: ${CHILD_ISSUERS.join(' or ')}.`) },
    help: { synopsis: `Returns the ${what} for plugin identity tokens. Unauthenticated.` },
    unauthenticated: true,
    read: {
      summary: `Read the ${what} of a child issuer`,
      ...ONE_ISSUER,
      handler: (_: null, { child }, context) => {
        if (!CHILD_ISSUERS.includes(child)) throw badRequest(`invalid child issuer "${child}"`);
        return read(context, child);
      },
    },
  });

async function pluginKeySet(context: RequestContext): Promise<Response> {
  const [tx, { id }] = [transactionOf(context), context.request.namespace];
  return keySetAnswer(await keySetOf(tx, id, await pluginKeys.names(tx, id), context.nowMs));
}

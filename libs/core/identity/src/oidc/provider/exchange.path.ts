import { createHash } from 'node:crypto';
import { definePath, field, basicPair } from '@coffer/sdk';
import type { FieldValues, PathDeclaration, RequestContext } from '@coffer/sdk';
import { equalInConstantTime } from '@coffer/kernel';
import { markGone, unmarkGone } from '../../gone.ts';
import { transactionOf } from '../../identity-paths.ts';
import type { IdentityPathDeps } from '../../identity-paths.ts';
import { signClaims } from '@coffer/signed-claims';
import { namedKeys } from '../records.ts';
import type { NamedKey } from '../records.ts';
import { findClient } from './check-client.ts';
import { CODE_MS, activeEntity, grantName } from './authorize.path.ts';
import { ProtocolRefusal, answerProtocol } from './protocol-answer.ts';
import { providerIssuer } from './provider.path.ts';
import { accessLogins, accessSources, allows, findProvider, grants, isAssigned } from './records.ts';
import type { Grant, OidcClient, Provider } from './records.ts';
import { scopeClaims } from './scope-claims.ts';

/** `typ` of access tokens, by which nobody takes an id token for one (RFC 9068). */
export const ACCESS_TOKEN = 'at+jwt';

const fields = {
  name: field.name('Name of the provider.', { word: true }),
  grant_type: field.string('Grant type. Only authorization_code is supported.', { default: '' }),
  code: field.string('Authorization code from the authorization endpoint.', { default: '', secret: true }),
  redirect_uri: field.string('Redirect URI of the authorization request.', { default: '' }),
  code_verifier: field.string('PKCE code verifier.', { default: '', secret: true }),
  client_id: field.string('Client ID, unless sent in the Authorization header.', { default: '' }),
  client_secret: field.string('Client secret, unless sent in the Authorization header.', { default: '', secret: true }),
};
type Sent = FieldValues<typeof fields>;

/** Name and secret come in a header (client_secret_basic) or in the body (client_secret_post). */
function credentialsOf(sent: Sent, context: RequestContext): readonly [string, string] {
  const pair = basicPair(context.request.headers.authorization);
  if (pair === undefined) return [sent.client_id, sent.client_secret];
  const [id = '', ...secret] = pair.split(':');
  return [formDecoded(id), formDecoded(secret.join(':'))];
}

/**
 * Clients encode both as in a form (RFC 6749, section 2.3.1), or leave them as they are: neither holds a sign that
 * would then mean another.
 */
function formDecoded(text: string): string {
  return new URLSearchParams(`text=${text.replaceAll('&', '%26')}`).get('text') ?? '';
}

/** @throws ProtocolRefusal the same for a client that is unknown and for a wrong secret */
async function authenticate(
  deps: IdentityPathDeps,
  sent: Sent,
  context: RequestContext,
): Promise<readonly [OidcClient, Provider]> {
  const tx = transactionOf(context);
  const { id: namespaceId } = context.request.namespace;
  const provider = await findProvider(tx, namespaceId, sent.name);
  if (!provider) throw new ProtocolRefusal('invalid_request', 'provider not found');
  const [id, secret] = credentialsOf(sent, context);
  if (id === '') throw new ProtocolRefusal('invalid_request', 'client_id parameter is required');
  const client = await findClient(deps, id, context);
  const isRight = client?.clientSecret === undefined || equalInConstantTime(client.clientSecret, secret);
  if (!client || !isRight) throw new ProtocolRefusal('invalid_client', 'client failed to authenticate');
  if (!allows(provider, id))
    throw new ProtocolRefusal('invalid_client', 'client is not authorized to use the provider');
  return [client, provider];
}

/** A code is good once, whatever comes of it. @throws ProtocolRefusal */
async function spendCode(sent: Sent, client: OidcClient, context: RequestContext): Promise<Grant> {
  const tx = transactionOf(context);
  const { id: namespaceId } = context.request.namespace;
  if (sent.code === '') throw new ProtocolRefusal('invalid_request', 'code parameter is required');
  const name = grantName(sent.code);
  const grant = await grants.get(tx, namespaceId, name);
  if (!grant) throw new ProtocolRefusal('invalid_grant', 'authorization grant is invalid or expired');
  grants.delete(tx, namespaceId, name);
  unmarkGone(tx, { what: 'grant', id: `${namespaceId}/${name}` }, grant.expiresMs);
  if (grant.expiresMs <= context.nowMs)
    throw new ProtocolRefusal('invalid_grant', 'authorization grant is invalid or expired');
  if (grant.clientId !== client.clientId)
    throw new ProtocolRefusal('invalid_grant', 'authorization code was not issued to the client');
  if (grant.provider !== sent.name)
    throw new ProtocolRefusal('invalid_grant', 'authorization code was not issued by the provider');
  if (sent.redirect_uri === '') throw new ProtocolRefusal('invalid_request', 'redirect_uri parameter is required');
  if (grant.redirectUri !== sent.redirect_uri)
    throw new ProtocolRefusal('invalid_grant', 'redirect_uri does not match that of the authorization request');
  checkVerifier(sent.code_verifier, grant);
  return grant;
}

/** PKCE, RFC 7636 section 4.6. @throws ProtocolRefusal */
function checkVerifier(verifier: string, { challenge }: Grant): void {
  if (!challenge) {
    if (verifier === '') return;
    throw new ProtocolRefusal('invalid_request', 'unexpected code_verifier for token exchange');
  }
  if (verifier === '') throw new ProtocolRefusal('invalid_request', 'expected code_verifier for token exchange');
  const made = challenge.method === 'plain' ? verifier : createHash('sha256').update(verifier).digest('base64url');
  if (!equalInConstantTime(made, challenge.text))
    throw new ProtocolRefusal('invalid_grant', 'invalid code_verifier for token exchange');
}

/** The left half of the hash that belongs to the algorithm (OpenID Connect Core 1.0, section 3.1.3.6). */
function hashClaim(algorithm: string, text: string): string {
  const bits = algorithm === 'EdDSA' ? '512' : algorithm.slice(2);
  const hash = createHash(`sha${bits}`).update(text).digest();
  return hash.subarray(0, hash.length / 2).toString('base64url');
}

async function signingKey(client: OidcClient, context: RequestContext): Promise<NamedKey> {
  const key = await namedKeys.get(transactionOf(context), context.request.namespace.id, client.key);
  if (!key || !allows(key, client.clientId))
    throw new ProtocolRefusal('invalid_client', 'client is not authorized to use the key');
  return key;
}

async function exchange(
  deps: IdentityPathDeps,
  sent: Sent,
  context: RequestContext,
): Promise<Readonly<Record<string, unknown>>> {
  const tx = transactionOf(context);
  const { namespace } = context.request;
  const [client, provider] = await authenticate(deps, sent, context);
  if (sent.grant_type !== 'authorization_code')
    throw new ProtocolRefusal('unsupported_grant_type', 'unsupported grant_type or parameter is empty value');
  const grant = await spendCode(sent, client, context);
  const key = await signingKey(client, context);
  const entity = await activeEntity(context, grant);
  if (!entity || !(await isAssigned(tx, namespace.id, client, entity)))
    throw new ProtocolRefusal('invalid_request', 'identity entity not authorized by client assignment');
  const isWithdrawn = grant.login && (await deps.service().isWithdrawn(tx, grant.login));
  if (isWithdrawn || (await deps.service().isRevoked(entity.id, grant.expiresMs - CODE_MS)))
    throw new ProtocolRefusal('invalid_grant', 'authorization grant is invalid or expired');
  const said = await scopeClaims(tx, namespace.id, grant.scopes, entity, context.nowMs);
  const iat = Math.floor(context.nowMs / 1000);
  const iss = providerIssuer(deps, namespace, sent.name, provider);
  const jti = deps.service().newId();
  const accessEnd = iat + client.accessTokenTtlSeconds;
  if (grant.loginAlias) accessLogins.put(tx, namespace.id, jti, grant.loginAlias);
  if (grant.login) accessSources.put(tx, namespace.id, jti, grant.login);
  if (grant.loginAlias ?? grant.login)
    markGone(tx, { what: 'access-login', id: `${namespace.id}/${jti}` }, accessEnd * 1000);
  const accessToken = await signClaims(
    key,
    {
      aud: `${iss}/userinfo`,
      client_id: client.clientId,
      exp: accessEnd,
      iat,
      iss,
      jti,
      scope: grant.scopes.join(' '),
      sub: entity.id,
    },
    ACCESS_TOKEN,
  );
  const idToken = await signClaims(key, {
    ...said,
    at_hash: hashClaim(key.algorithm, accessToken),
    aud: client.clientId,
    c_hash: hashClaim(key.algorithm, sent.code),
    exp: iat + client.idTokenTtlSeconds,
    iat,
    iss,
    namespace: namespace.id,
    sub: entity.id,
    ...(grant.nonce === '' ? {} : { nonce: grant.nonce }),
    ...(grant.authTimeSeconds === undefined ? {} : { auth_time: grant.authTimeSeconds }),
  });
  return {
    access_token: accessToken,
    expires_in: client.accessTokenTtlSeconds,
    id_token: idToken,
    token_type: 'Bearer',
  };
}

/** The endpoint where a client gets its tokens (OpenID Connect Core 1.0, section 3.1.3). */
export function exchangePath(deps: IdentityPathDeps): PathDeclaration<null> {
  return definePath('oidc/provider/:name/token', {
    fields,
    work: 'credential-signing',
    protocolParameters: /^(scope|state|resource|audience)$/,
    help: { synopsis: 'OIDC token endpoint: exchanges an authorization code for tokens.' },
    unauthenticated: true,
    headers: ['authorization'],
    secretAnswer: true,
    effect: 'ordinary',
    update: {
      summary: 'Exchange an authorization code for tokens',
      handler: (_: null, sent, context) => answerProtocol(() => exchange(deps, sent, context)),
    },
  });
}

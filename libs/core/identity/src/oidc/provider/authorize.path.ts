import { createHash } from 'node:crypto';
import { definePath, field } from '@coffer/sdk';
import type { EntityView, FieldValues, PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import type { TokenIdentity } from '@coffer/core-api';
import { saidTo, viewIn } from '../../entity-view.ts';
import { entityOfToken } from '../../entities.ts';
import { markGone } from '../../gone.ts';
import { transactionOf } from '../../identity-paths.ts';
import type { IdentityPathDeps } from '../../identity-paths.ts';
import { loginMsOf } from './login-time.ts';
import { checkClient, checkProvider } from './check-client.ts';
import { ProtocolRefusal, answerProtocol } from './protocol-answer.ts';
import { OPENID, grants, isAssigned } from './records.ts';
import type { Grant, OidcClient, Provider } from './records.ts';

/** How long a code waits to be exchanged. */
export const CODE_MS: number = 5 * 60_000;

const usedBy = ['read', 'update'] as const;
export const fields = {
  name: field.name('Name of the provider.', { word: true }),
  client_id: field.string('ID of the client.', { default: '', usedBy }),
  scope: field.string('Space-separated scopes. Must include openid.', { default: '', usedBy }),
  redirect_uri: field.string('Redirect URI of the client.', { default: '', usedBy }),
  response_type: field.string('Response type. Only code is supported.', { default: '', usedBy }),
  state: field.string('Opaque value that is returned to the client unchanged.', { default: '', usedBy }),
  nonce: field.string('Value for the nonce claim of the ID token.', { default: '', usedBy }),
  max_age: field.int('Maximum time in seconds since the user last authenticated.', { usedBy }),
  code_challenge: field.string('PKCE code challenge (RFC 7636).', { usedBy }),
  code_challenge_method: field.string('Method used to derive the PKCE code challenge.', {
    default: 'plain',
    allowedValues: ['plain', 'S256'],
    usedBy,
  }),
  request: field.string('Not supported.', { usedBy }),
  request_uri: field.string('Not supported.', { usedBy }),
};
type Sent = FieldValues<typeof fields>;

/** Codes are kept by their hash: who reads the store cannot use them. */
export const grantName = (code: string): string => createHash('sha256').update(code).digest('hex');

/** The entity of a token as claims and assignments see it; undefined for one that is gone or disabled. */
export async function activeEntity(context: RequestContext, token: TokenIdentity): Promise<EntityView | undefined> {
  const tx = transactionOf(context);
  const entity = token.entityId === '' ? undefined : await entityOfToken(tx, token.entityId);
  if (!entity || entity.disabled || entity.namespaceId !== context.request.namespace.id) return undefined;
  return viewIn(tx, entity, entity.namespaceId, saidTo(token));
}

/** Browsers and servers take no longer addresses. */
const SCOPE_LENGTH_MAX = 8000;

/** Scopes that the provider does not know are passed over. @throws ProtocolRefusal */
export function scopesOf(sent: Omit<Sent, 'max_age'>, { scopesSupported }: Provider): readonly string[] {
  if (sent.request !== undefined)
    throw new ProtocolRefusal('request_not_supported', 'request parameter is not supported');
  if (sent.request_uri !== undefined)
    throw new ProtocolRefusal('request_uri_not_supported', 'request_uri parameter is not supported');
  if (sent.scope.length > SCOPE_LENGTH_MAX)
    throw new ProtocolRefusal('invalid_scope', `scope has more than ${String(SCOPE_LENGTH_MAX)} characters`);
  const wanted = new Set(sent.scope.split(' '));
  if (!wanted.has(OPENID))
    throw new ProtocolRefusal('invalid_request', `scope parameter must contain the "${OPENID}" value`);
  if (sent.response_type === '') throw new ProtocolRefusal('invalid_request', 'response_type parameter is required');
  if (sent.response_type !== 'code')
    throw new ProtocolRefusal('unsupported_response_type', 'unsupported response_type value');
  return [...wanted].filter((scope) => scopesSupported.includes(scope));
}

/** @throws ProtocolRefusal */
export function challengeOf(sent: Omit<Sent, 'max_age'>, client: OidcClient): Pick<Grant, 'challenge'> {
  const { code_challenge: text, code_challenge_method: method } = sent;
  if (text === undefined) {
    if (client.clientSecret === undefined)
      throw new ProtocolRefusal('invalid_request', 'PKCE is required for public clients');
    return {};
  }
  if (method !== 'plain' && method !== 'S256')
    throw new ProtocolRefusal('invalid_request', 'invalid code_challenge_method');
  if (text.length < 43 || text.length > 128) throw new ProtocolRefusal('invalid_request', 'invalid code_challenge');
  return { challenge: { text, method } };
}

/** When the user logged in, where the client wants that to be recent. @throws ProtocolRefusal */
async function authTimeOf(
  deps: IdentityPathDeps,
  { max_age: maxAge }: Sent,
  context: RequestContext,
): Promise<Pick<Grant, 'authTimeSeconds'>> {
  if (maxAge === undefined) return {};
  if (maxAge < 1) throw new ProtocolRefusal('invalid_request', 'max_age must be greater than zero');
  const loginMs = await loginMsOf(deps.tokens(), coreContext(context).token);
  const authTimeSeconds = Math.floor((loginMs ?? 0) / 1000);
  if (context.nowMs / 1000 - authTimeSeconds > maxAge)
    throw new ProtocolRefusal('max_age_violation', 'active re-authentication is required by max_age');
  return { authTimeSeconds };
}

async function authorize(
  deps: IdentityPathDeps,
  sent: Sent,
  context: RequestContext,
): Promise<{ readonly code: string }> {
  const tx = transactionOf(context);
  const { id: namespaceId } = context.request.namespace;
  const client = await checkClient(deps, sent, context);
  const scopes = scopesOf(sent, await checkProvider(sent, client, context));
  const { token } = coreContext(context);
  const { entityId = '', loginAlias, limits = [], createdMs = 0 } = token ?? {};
  // Applications know the user alone: there the agent could do whatever the person may.
  if (limits.length > 0) throw new ProtocolRefusal('access_denied', 'an agent cannot log in on behalf of a user');
  const user = { entityId, ...(loginAlias ? { loginAlias } : {}) };
  const entity = await activeEntity(context, user);
  if (!entity) throw new ProtocolRefusal('access_denied', 'identity entity must be associated with the request');
  if (!(await isAssigned(tx, namespaceId, client, entity)))
    throw new ProtocolRefusal('access_denied', 'identity entity not authorized by client assignment');
  const sources = token ? await deps.tokens().sourcesForDerived(tx, token) : [];
  const grant: Grant = {
    provider: sent.name,
    clientId: client.clientId,
    ...user,
    ...(sources.length > 0 && { login: { sources, createdMs } }),
    redirectUri: sent.redirect_uri,
    scopes,
    nonce: sent.nonce,
    ...challengeOf(sent, client),
    ...(await authTimeOf(deps, sent, context)),
    expiresMs: context.nowMs + CODE_MS,
  };
  const code = deps.service().newClientId();
  const name = grantName(code);
  grants.put(tx, namespaceId, name, grant);
  markGone(tx, { what: 'grant', id: `${namespaceId}/${name}` }, grant.expiresMs);
  return { code };
}

/** The endpoint where a user allows a client to know who he is (OpenID Connect Core 1.0, section 3.1.2). */
export function authorizePath(deps: IdentityPathDeps): PathDeclaration<null> {
  const handler = (_: null, sent: Sent, context: RequestContext): Promise<Response> =>
    answerProtocol(() => authorize(deps, sent, context), { state: sent.state });
  return definePath('oidc/provider/:name/authorize', {
    fields,
    protocolParameters:
      /^(response_mode|display|prompt|ui_locales|claims_locales|claims|id_token_hint|login_hint|acr_values)$/,
    help: { synopsis: 'OIDC authorization endpoint: issues an authorization code for the caller.' },
    secretAnswer: true,
    effect: 'ordinary',
    read: { summary: 'Request an authorization code', runs: 'active', handler },
    update: { summary: 'Request an authorization code', handler },
  });
}

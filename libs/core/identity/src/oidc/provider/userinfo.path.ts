import type { JWTPayload } from 'jose';
import { definePath, field } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { transactionOf } from '../../identity-paths.ts';
import type { IdentityPathDeps } from '../../identity-paths.ts';
import { ONE_ISSUER } from '../issuer.ts';
import { verifiedClaims } from '@coffer/signed-claims';
import { keySetOf } from '../well-known.path.ts';
import { findClient } from './check-client.ts';
import { activeEntity } from './authorize.path.ts';
import { ACCESS_TOKEN } from './exchange.path.ts';
import { ProtocolRefusal, answerProtocol } from './protocol-answer.ts';
import { providerIssuer } from './provider.path.ts';
import { accessLogins, accessSources, allows, findProvider, isAssigned } from './records.ts';
import type { KnownClient, Provider } from './records.ts';
import { scopeClaims } from './scope-claims.ts';

/** As Vault words it: clients get it with the code of the error, and may compare it. */
const refuse = (): Error => new ProtocolRefusal('invalid_token', 'permission denied');

/** What an access token says. @throws ProtocolRefusal for one that is no good */
async function verified(
  token: string,
  issuer: string,
  clients: Iterable<KnownClient>,
  context: RequestContext,
): Promise<JWTPayload> {
  const names = [...clients].map(({ key }) => key);
  const { keys } = await keySetOf(transactionOf(context), context.request.namespace.id, names, context.nowMs);
  const wants = { issuer, audience: `${issuer}/userinfo`, typ: ACCESS_TOKEN };
  return verifiedClaims(token, keys, context.nowMs, wants, refuse);
}

async function userInfo(
  deps: IdentityPathDeps,
  name: string,
  context: RequestContext,
): Promise<Readonly<Record<string, unknown>>> {
  const tx = transactionOf(context);
  const { namespace, token } = context.request;
  if (!token) throw refuse();
  const provider: Provider | undefined = await findProvider(tx, namespace.id, name);
  if (!provider) throw new ProtocolRefusal('invalid_request', 'provider not found');
  // A token for requests is no JWT.
  if (!token.reveal().startsWith('ey'))
    throw new ProtocolRefusal('invalid_token', 'access token must be sent as a Bearer token');
  const clients = (await deps.service().clients.of(namespace.id)).values();
  const payload = await verified(token.reveal(), providerIssuer(deps, namespace, name, provider), clients, context);
  const client = await findClient(deps, String(payload.client_id), context);
  const loginAlias = await accessLogins.get(tx, namespace.id, payload.jti ?? '');
  const user = { entityId: payload.sub ?? '', ...(loginAlias ? { loginAlias } : {}) };
  const entity = await activeEntity(context, user);
  // As at the exchange: whoever may not log in any more has no claims either.
  if (!client || !allows(provider, client.clientId) || !entity || !(await isAssigned(tx, namespace.id, client, entity)))
    throw new ProtocolRefusal('access_denied', 'the user is no longer authorized to use the client', 403);
  if (await deps.service().isRevoked(entity.id, (payload.iat ?? 0) * 1000)) throw refuse();
  const login = await accessSources.get(tx, namespace.id, payload.jti ?? '');
  if (login && (await deps.service().isWithdrawn(tx, login))) throw refuse();
  const asked = String(payload.scope ?? '').split(' ');
  const names = asked.filter((scope) => provider.scopesSupported.includes(scope));
  return { ...(await scopeClaims(tx, namespace.id, names, entity, context.nowMs)), sub: entity.id };
}

/** The endpoint where a client asks who its user is (OpenID Connect Core 1.0, section 5.3). */
export function userInfoPath(deps: IdentityPathDeps): PathDeclaration<null> {
  const handler = (_: null, { name }: { readonly name: string }, context: RequestContext): Promise<Response> =>
    answerProtocol(() => userInfo(deps, name, context));
  return definePath('oidc/provider/:name/userinfo', {
    fields: { name: field.name('Name of the provider.', { word: true }) },
    help: { synopsis: 'OIDC UserInfo endpoint: returns claims about the subject of an access token.' },
    // The access token is none of ours, but says who made it.
    unauthenticated: true,
    effect: 'ordinary',
    read: { summary: 'Read claims about the user', ...ONE_ISSUER, handler },
    update: { summary: 'Read claims about the user', ...ONE_ISSUER, handler },
  });
}

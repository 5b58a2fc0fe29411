import { RequestError, badRequest, definePath, field } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import { saidTo, viewIn } from '../entity-view.ts';
import { entityOfToken } from '../entities.ts';
import { transactionOf } from '../identity-paths.ts';
import type { IdentityPathDeps } from '../identity-paths.ts';
import { fillClaims, signClaims, verifiedClaims } from '@coffer/signed-claims';
import { ONE_ISSUER, issuerOf } from './issuer.ts';
import { TEMPLATE_RULES, namedKeys, oidcRoles } from './records.ts';
import { formFault } from './token-fault.ts';
import { rolesKeySet } from './well-known.path.ts';

/** A signed token that says who the caller is. */
async function makeToken(deps: IdentityPathDeps, name: string, context: RequestContext): Promise<Response> {
  if (context.caller?.actsForAnother)
    throw new RequestError('permission-denied', 'an agent cannot get an identity token for the user it acts for');
  const tx = transactionOf(context);
  const { namespace } = context.request;
  const role = await oidcRoles.get(tx, namespace.id, name);
  if (!role) throw badRequest(`role "${name}" not found`);
  const key = await namedKeys.get(tx, namespace.id, role.key);
  if (!key) throw badRequest(`key "${role.key}" not found`);
  if (!key.allowedClientIds.includes('*') && !key.allowedClientIds.includes(role.clientId))
    throw badRequest(`the key "${role.key}" does not list the client ID of the role "${name}" as an allowed client ID`);
  const { token: caller } = coreContext(context);
  const entity = caller?.entityId ? await entityOfToken(tx, caller.entityId) : undefined;
  if (!caller || !entity) throw badRequest("no entity associated with the request's token");
  const ttlSeconds = Math.min(role.ttlSeconds, key.verificationTtlSeconds);
  const nowSeconds = Math.floor(context.nowMs / 1000);
  const view = await viewIn(tx, entity, namespace.id, saidTo(caller));
  const token = await signClaims(key, {
    ...fillClaims(role.template, TEMPLATE_RULES, view, context.nowMs),
    aud: role.clientId,
    exp: nowSeconds + ttlSeconds,
    iat: nowSeconds,
    iss: await issuerOf(tx, namespace, deps.apiAddress),
    namespace: namespace.id,
    sub: entity.id,
  });
  return { data: { client_id: role.clientId, token, ttl: ttlSeconds } };
}

/** The reason is for the client. */
class TokenFault extends Error {}

/** Why a token is not good; undefined for one that is. */
async function faultOf(
  deps: IdentityPathDeps,
  token: string,
  clientId: string,
  context: RequestContext,
): Promise<string | undefined> {
  const wrongForm = formFault(token);
  if (wrongForm !== undefined) return wrongForm;
  const tx = transactionOf(context);
  const { namespace } = context.request;
  const { keys } = await rolesKeySet(deps, context);
  const wants = {
    issuer: await issuerOf(tx, namespace, deps.apiAddress),
    ...(clientId === '' ? {} : { audience: clientId }),
  };
  try {
    const { sub = '' } = await verifiedClaims(token, keys, context.nowMs, wants, (reason) => new TokenFault(reason));
    const entity = await entityOfToken(tx, sub);
    if (entity?.namespaceId !== namespace.id) return 'entity was not found';
    return entity.disabled ? 'entity is disabled' : undefined;
  } catch (error) {
    if (error instanceof TokenFault) return error.message;
    throw error;
  }
}

export function oidcTokenPaths(deps: IdentityPathDeps): readonly PathDeclaration<null>[] {
  return [
    definePath('oidc/token/:name', {
      fields: { name: field.name('Name of the role.', { word: true }) },
      work: 'credential-signing',
      help: { synopsis: "Generates a signed identity token for the caller's entity." },
      secretAnswer: true,
      read: {
        summary: 'Generate an identity token',
        ...ONE_ISSUER,
        handler: (_: null, { name }, context) => makeToken(deps, name, context),
      },
    }),
    definePath('oidc/introspect', {
      fields: {
        token: field.string('The identity token to verify.', { default: '', secret: true }),
        client_id: field.string('Expected audience of the token.', { default: '' }),
      },
      help: { synopsis: 'Verifies an identity token and checks that its entity is enabled.' },
      effect: 'ordinary',
      update: {
        summary: 'Verify an identity token',
        ...ONE_ISSUER,
        handler: async (_: null, { token, client_id: clientId }, context): Promise<Response> => {
          const error = await faultOf(deps, token, clientId, context);
          return { data: error === undefined ? { active: true } : { active: false, error }, bare: true };
        },
      },
    }),
  ];
}

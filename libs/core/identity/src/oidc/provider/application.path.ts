import { isAllowedRedirect } from '@coffer/kernel';
import { definePath, field } from '@coffer/sdk';
import type { FieldValues, PathDeclaration, RequestContext, Response } from '@coffer/sdk';
import { transactionOf } from '../../identity-paths.ts';
import type { IdentityPathDeps } from '../../identity-paths.ts';
import { ProtocolRefusal, answerProtocol } from './protocol-answer.ts';
import { allows, findProvider, oidcClients } from './records.ts';
import type { OidcClient, Provider } from './records.ts';

const fields = {
  name: field.name('Name of the provider.', { word: true }),
  client_id: field.string('ID of the client.', { default: '' }),
  redirect_uri: field.string('Redirect URI of the client.', { default: '' }),
};
type Sent = FieldValues<typeof fields>;

/** @returns undefined for an id that nobody registered */
export async function findClient(
  deps: IdentityPathDeps,
  clientId: string,
  context: RequestContext,
): Promise<OidcClient | undefined> {
  const { id: namespaceId } = context.request.namespace;
  const known = (await deps.service().clients.of(namespaceId)).get(clientId);
  const client = known && (await oidcClients.get(transactionOf(context), namespaceId, known.name));
  return client?.clientId === clientId ? client : undefined;
}

/**
 * The application that sends a user here, and the provider that it may use.
 *
 * @throws ProtocolRefusal where one of them is unknown, or the user would be sent somewhere else
 */
export async function checkClient(
  deps: IdentityPathDeps,
  sent: Sent,
  context: RequestContext,
): Promise<readonly [OidcClient, Provider]> {
  const tx = transactionOf(context);
  const { id: namespaceId } = context.request.namespace;
  if (sent.client_id === '') throw new ProtocolRefusal('invalid_client_id', 'client_id parameter is required');
  const client = await findClient(deps, sent.client_id, context);
  if (!client) throw new ProtocolRefusal('invalid_client_id', 'client with client_id not found');
  if (sent.redirect_uri === '') throw new ProtocolRefusal('invalid_request', 'redirect_uri parameter is required');
  if (!isAllowedRedirect(sent.redirect_uri, client.redirectUris))
    throw new ProtocolRefusal('invalid_redirect_uri', 'redirect_uri is not allowed for the client');
  const provider = await findProvider(tx, namespaceId, sent.name);
  if (!provider) throw new ProtocolRefusal('invalid_request', 'provider not found');
  if (!allows(provider, client.clientId))
    throw new ProtocolRefusal('unauthorized_client', 'client is not authorized to use the provider');
  return [client, provider];
}

/**
 * What the login page asks before it lets anybody type a password: links from strangers lead there, too. As with every
 * provider, an id that nobody registered can be told from one that somebody did.
 */
export function applicationPath(deps: IdentityPathDeps): PathDeclaration<null> {
  const handler = (_: null, sent: Sent, context: RequestContext): Promise<Response> =>
    answerProtocol(async () => {
      await checkClient(deps, sent, context);
      return { redirect_uri: sent.redirect_uri };
    });
  return definePath('oidc/provider/:name/application', {
    fields,
    help: { synopsis: 'Checks that a client and redirect URI are allowed for a provider.' },
    unauthenticated: true,
    read: { summary: "Validate a client's redirect URI", handler },
  });
}

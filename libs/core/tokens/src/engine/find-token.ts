import { Secret } from '@coffer/kernel';
import type { RequestContext } from '@coffer/sdk';
import { RequestError, badRequest } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import type { TokenEntry } from '@coffer/core-api';
import type { TokenService } from '../token-service.ts';

/** Whether a token lies in the namespace of a request: others have none there. */
export const isOfNamespace = ({ namespace }: TokenEntry, { request }: RequestContext): boolean =>
  namespace.id === request.namespace.id;

/** A token by its text, as the request's transaction sees it: what the request itself spent shows. */
export async function findToken(
  tokens: TokenService,
  context: RequestContext,
  text: string,
): Promise<TokenEntry | undefined> {
  const token = new Secret(text);
  const saltedId = tokens.saltedIdOf(token);
  const { token: caller, transaction } = coreContext(context);
  const known = caller?.saltedId === saltedId ? caller : await tokens.lookup(token, context.request);
  const entry = known?.type === 'batch' ? known : await tokens.inTransaction(transaction, saltedId);
  return entry && isOfNamespace(entry, context) ? entry : undefined;
}

/** @throws RequestError `bad-request` */
export async function findByAccessor(
  tokens: TokenService,
  accessor: string,
  context: RequestContext,
): Promise<TokenEntry> {
  if (accessor === '') throw badRequest('missing accessor');
  const entry = await tokens.byAccessor(accessor);
  if (!entry || !isOfNamespace(entry, context))
    throw new RequestError('bad-request', 'invalid accessor', { detail: { type: 'invalid-accessor' } });
  return entry;
}

/** The text of the caller's own token. */
export function ownToken({ request }: RequestContext): string {
  return request.token?.reveal() ?? '';
}

import { defineCorePath } from '@coffer/core-define-part';
import { Secret } from '@coffer/kernel';
import { coreContext, hasSudo } from '@coffer/core-authorizer';
import { isDrawnServiceToken, namespaceIdOf } from '@coffer/core-records';
import type { RevokedTokens, TokenEntry } from '@coffer/core-api';
import { ROOT_NAMESPACE, RequestError, badRequest, field, invalidField, returns, wantsConfirmation } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, ResponseWith } from '@coffer/sdk';
import { BATCH_PREFIX } from '../batch-tokens.ts';
import { isLeadLost } from '../lead-lost.ts';
import type { TokenEngineDeps } from './deps.ts';
import { isOfNamespace, ownToken } from './find-token.ts';
import { refuseBatch } from './lookup.path.ts';

/*
 * Revocation has transactions of its own (many, for a tree): nothing of the token is read in the request's, which
 * would run again for it.
 */

const ELSEWHERE = 'it belongs to another namespace, so it was not revoked: send the request there or to a parent';
const NO_TOKEN: ResponseWith = { warnings: ['No token found with this accessor'] };

/** Of another namespace there is nothing to revoke here. Only what is stored says in its text or id where it is. */
const isHere = (entry: TokenEntry | undefined, id: string, context: RequestContext): boolean =>
  entry ? isOfNamespace(entry, context) : namespaceIdOf(id) === context.request.namespace.id;

const showsNamespace = (id: string): boolean => isDrawnServiceToken(id) || /^(?:hvs\.)?\w{24}(?:\.|$)/.test(id);

/** Decides by the form of a token or accessor, so that a tenant does not learn whether another's token exists. */
const isForeign = (id: string, { request: { namespace } }: RequestContext): boolean =>
  namespace.id !== ROOT_NAMESPACE.id && showsNamespace(id) && namespaceIdOf(id) !== namespace.id;

/** Opt-in: programs that revoke their token on exit may rely on Vault's 400 to keep a shared batch token valid. */
const batch = field.bool('Revoke the token even if it is a batch token.', { default: false });

/** Calls `revoke`. If the client asks for it, also waits for the leases of the tokens. */
function withLeases(
  deps: TokenEngineDeps,
  { request }: RequestContext,
  tokens: Omit<RevokedTokens, 'namespace'>,
  revoke: () => Promise<void>,
): Promise<void> {
  return deps
    .leases()
    .confirmRevocation({ ...tokens, namespace: request.namespace }, revoke, wantsConfirmation(request));
}

/** A token that has ended, or whose revocation is under way, is waited for. */
const revokeTree = (deps: TokenEngineDeps, context: RequestContext, subject: string, saltedId: string): Promise<void> =>
  withLeases(deps, context, { subject, saltedIds: [saltedId] }, () => deps.tokens().revokeTree(saltedId));

async function revokeBatch(deps: TokenEngineDeps, entry: TokenEntry, context: RequestContext): Promise<ResponseWith> {
  const { namespace, saltedId, expiresMs, keyVersion, issuer } = entry;
  if (keyVersion === undefined)
    throw badRequest(
      "an agent's JWT cannot be revoked: disable its entity instead, or use auth/token/revoke-batch with entity_id",
    );
  const revokeLeases = await deps
    .tokens()
    .batchRevocations.revoke(coreContext(context).transaction, namespace, saltedId, expiresMs);
  const warnings = ['some leases of this token may not record it, and are not revoked: revoke them by ID'];
  return {
    afterCommit: async () => {
      await withLeases(deps, context, { subject: saltedId, saltedIds: [saltedId] }, revokeLeases);
      return issuer === undefined ? { warnings } : undefined;
    },
  };
}

async function revoke(
  deps: TokenEngineDeps,
  text: string,
  allowsBatch: boolean,
  context: RequestContext,
): Promise<ResponseWith | undefined> {
  if (text === '') throw badRequest('missing token ID');
  const token = new Secret(text);
  const entry = await deps.tokens().lookupToRevoke(token, context.request);
  if (entry ? !isOfNamespace(entry, context) : isForeign(text, context)) throw invalidField('token', `${ELSEWHERE}`);
  if (entry?.type === 'batch' && allowsBatch) return revokeBatch(deps, entry, context);
  // A batch token that has ended does not show its namespace, and may still have leases in this one.
  const isEndedBatch = !entry && text.startsWith(BATCH_PREFIX);
  if (!isEndedBatch && !isHere(entry, text, context)) return undefined;
  if (entry) refuseBatch(entry, 'revoked');
  const saltedId = deps.tokens().saltedIdOf(token);
  await revokeTree(deps, context, saltedId, saltedId);
  return undefined;
}

async function revokeSelf(
  deps: TokenEngineDeps,
  allowsBatch: boolean,
  context: RequestContext,
): Promise<ResponseWith | undefined> {
  const own = ownToken(context);
  try {
    return await revoke(deps, own, allowsBatch, context);
  } catch (cause) {
    // A failed handler runs again if its token has changed, and would then report only that the token is invalid.
    if (cause instanceof RequestError && cause.code === 'bad-request')
      return { afterCommit: () => Promise.reject(cause) };
    // The next active node finishes it, and would refuse another try as that of a revoked token.
    const hasBegun = isLeadLost(cause) && !(await deps.tokens().lookup(new Secret(own)));
    throw hasBegun ? new RequestError('in-doubt', undefined, { cause }) : cause;
  }
}

async function revokeAccessor(
  deps: TokenEngineDeps,
  accessor: string,
  context: RequestContext,
): Promise<ResponseWith | undefined> {
  if (accessor === '') throw badRequest('missing accessor');
  if (isForeign(accessor, context)) throw invalidField('accessor', `${ELSEWHERE}`);
  const saltedId = await deps.tokens().saltedIdBy(accessor);
  if (saltedId === undefined) {
    // An earlier request may have ended the token, but not its leases.
    await withLeases(deps, context, { subject: accessor, saltedIds: [] }, () => Promise.resolve());
    return NO_TOKEN;
  }
  const entry = await deps.tokens().revocable.bySaltedId(saltedId);
  if (!isHere(entry, saltedId, context)) return NO_TOKEN;
  await revokeTree(deps, context, accessor, saltedId);
  return entry ? undefined : NO_TOKEN;
}

export function revokePaths(deps: TokenEngineDeps): readonly PathDeclaration<null>[] {
  return [
    defineCorePath('revoke', {
      fields: { token: field.string('The token to revoke.', { default: '', secret: true }), batch },
      help: { synopsis: 'Revokes a token, its child tokens and their leases.' },
      effect: 'revocation',
      namespaceOf: 'token',
      update: {
        summary: 'Revoke a token',
        response: returns.empty,
        handler: (_: null, sent, context) => revoke(deps, sent.token, sent.batch, context),
      },
    }),
    defineCorePath('revoke-self', {
      fields: { token: field.string('Ignored: the calling token is revoked.', { secret: true, usedBy: [] }), batch },
      help: { synopsis: 'Revokes the calling token, its child tokens and their leases.' },
      effect: 'revocation',
      namespaceOf: 'caller',
      harmless: true,
      update: {
        summary: 'Revoke the calling token',
        response: returns.empty,
        handler: (_: null, sent, context) => revokeSelf(deps, sent.batch, context),
      },
    }),
    defineCorePath('revoke-orphan', {
      fields: { token: field.string('The token to revoke.', { default: '', secret: true }) },
      help: { synopsis: 'Revokes a token; its children become orphans.' },
      effect: 'revocation',
      namespaceOf: 'token',
      update: {
        summary: 'Revoke a token and orphan its children',
        response: returns.empty,
        handler: async (_: null, { token }, context): Promise<undefined> => {
          if (!hasSudo(context)) throw badRequest('root or sudo privileges required to revoke and orphan');
          if (token === '') throw badRequest('missing token ID');
          const entry = await deps.tokens().lookupToRevoke(new Secret(token), context.request);
          if (!entry || !isOfNamespace(entry, context)) throw badRequest('token to revoke not found');
          refuseBatch(entry, 'revoked');
          const { saltedId } = entry;
          const tokens = { subject: saltedId, saltedIds: [saltedId], keepsChildren: true };
          await withLeases(deps, context, tokens, () => deps.tokens().revokeOrphan(saltedId));
        },
      },
    }),
    defineCorePath('revoke-accessor', {
      fields: { accessor: field.string('Accessor of the token.', { default: '' }) },
      help: { synopsis: 'Revokes a token, its child tokens and their leases, given its accessor.' },
      effect: 'revocation',
      namespaceOf: 'accessor',
      update: {
        summary: 'Revoke a token',
        response: returns.empty,
        handler: (_: null, { accessor }, context) => revokeAccessor(deps, accessor, context),
      },
    }),
  ];
}

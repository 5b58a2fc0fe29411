import { defineCorePath } from '@coffer/core-define-part';
import { clientName } from '@coffer/kernel';
import { RequestError, badRequest, field, returns, wantsDetails } from '@coffer/sdk';
import type { DataOf, PathDeclaration, RequestContext, ResponseOf } from '@coffer/sdk';
import type { TokenEntry } from '@coffer/core-api';
import { NO_ENTITY } from '@coffer/core-authorizer';
import type { TokenEngineDeps } from './deps.ts';
import { findByAccessor, findToken, ownToken } from './find-token.ts';
import { accessorLookupResponse, lookupResponse } from '../responses.ts';

/** The parent is left out: its id would be more than the caller may know. */
async function describe(
  deps: TokenEngineDeps,
  entry: TokenEntry,
  text: string,
  { nowMs, request }: RequestContext,
): Promise<{ readonly data: DataOf<typeof lookupResponse> }> {
  const ends = entry.expiresMs > 0;
  const entity = entry.entityId === '' ? NO_ENTITY : await deps.identity().resolve(entry);
  const { policies: identityPolicies, descendantPolicies: below } = entity.isDisabled ? NO_ENTITY : entity;
  const external = Object.fromEntries(below.map(({ namespace, policies }) => [namespace.id, policies]));
  return {
    data: {
      accessor: entry.accessor,
      ...(entry.boundCidrs.length > 0 ? { bound_cidrs: entry.boundCidrs } : {}),
      creation_time: Math.floor(entry.createdMs / 1000),
      creation_ttl: entry.ttlSeconds,
      ...(wantsDetails(request) && { client_name: clientName(entry) }),
      display_name: entry.displayName,
      entity_id: entry.entityId,
      expire_time: ends ? new Date(entry.expiresMs).toISOString() : null,
      explicit_max_ttl: entry.explicitMaxTtlSeconds,
      id: text,
      ...(identityPolicies.length + below.length > 0
        ? { identity_policies: identityPolicies, external_namespace_policies: external }
        : {}),
      issue_time: issueTime(entry),
      ...(entry.lastRenewedMs > 0
        ? {
            last_renewal: new Date(entry.lastRenewedMs).toISOString(),
            last_renewal_time: Math.floor(entry.lastRenewedMs / 1000),
          }
        : {}),
      meta: entry.metadata,
      ...(entry.namespace.path === '' ? {} : { namespace_path: entry.namespace.path }),
      num_uses: entry.numUses,
      orphan: entry.parent === '',
      path: entry.path,
      ...(entry.periodSeconds > 0 ? { period: entry.periodSeconds } : {}),
      policies: entry.policies,
      renewable: ends && entry.renewable,
      ...(entry.role === '' ? {} : { role: entry.role }),
      ttl: ends ? Math.max(0, Math.ceil((entry.expiresMs - nowMs) / 1000)) : 0,
      type: entry.type,
    },
  };
}

/**
 * A microsecond into the millisecond of creation. In Vault `expire_time - issue_time` is just under the TTL, and the
 * Terraform provider truncates that to its `lease_duration`: 59 for a token of one minute.
 */
const issueTime = ({ createdMs }: TokenEntry): string => new Date(createdMs).toISOString().replace('Z', '001Z');

const lookupFields = {
  token: field.string('The token to look up.', { default: '', secret: true, usedBy: ['read', 'update'] }),
};

export function lookupPaths(deps: TokenEngineDeps): readonly PathDeclaration<null>[] {
  const byText = async (text: string, context: RequestContext): Promise<ResponseOf<typeof lookupResponse>> => {
    const wanted = text === '' ? ownToken(context) : text;
    const entry = await findToken(deps.tokens(), context, wanted);
    if (!entry) throw new RequestError('permission-denied', 'bad token');
    return describe(deps, entry, wanted, context);
  };
  const lookup = {
    summary: 'Look up a token',
    runs: 'any' as const,
    response: lookupResponse,
    handler: (_: null, { token }: { readonly token: string }, context: RequestContext) => byText(token, context),
  };
  const lookupSelf = {
    summary: 'Look up the calling token',
    runs: 'any' as const,
    response: lookupResponse,
    handler: (_: null, _fields: object, context: RequestContext) => byText('', context),
  };
  return [
    defineCorePath('lookup', {
      fields: lookupFields,
      help: { synopsis: 'Returns the properties of a token.' },
      namespaceOf: 'token',
      harmless: true,
      read: lookup,
      update: lookup,
    }),
    defineCorePath('lookup-self', {
      fields: { token: field.string('Ignored: the calling token is looked up.', { secret: true, usedBy: [] }) },
      help: { synopsis: 'Returns the properties of the calling token.' },
      namespaceOf: 'caller',
      harmless: true,
      read: lookupSelf,
      update: lookupSelf,
    }),
    defineCorePath('lookup-accessor', {
      fields: { accessor: field.string('Accessor of the token.', { default: '' }) },
      help: { synopsis: 'Returns the properties of a token, given its accessor.' },
      effect: 'ordinary',
      namespaceOf: 'accessor',
      harmless: true,
      update: {
        summary: 'Look up a token and its last use by accessor',
        // That is known there alone.
        runs: 'active',
        response: accessorLookupResponse,
        handler: async (_: null, { accessor }, context) => {
          const entry = await findByAccessor(deps.tokens(), accessor, context);
          const lastUseMs = await deps.activity().lastUseMs(entry.saltedId);
          const { data } = await describe(deps, entry, '', context);
          const lastUse = lastUseMs === undefined ? null : new Date(lastUseMs).toISOString();
          return { data: { ...data, last_used_time: lastUse } };
        },
      },
    }),
    defineCorePath('accessors', {
      fields: {},
      help: { synopsis: 'Lists the accessors of all tokens.' },
      sudo: true,
      list: {
        summary: 'Accessors',
        response: returns.keys,
        handler: async (_: null, _fields, { request }) => ({
          data: { keys: await deps.tokens().accessors(request.namespace) },
        }),
      },
    }),
  ];
}

/** @throws RequestError `bad-request` for batch tokens, in Vault's words. */
export function refuseBatch(entry: TokenEntry, what: 'renewed' | 'revoked'): void {
  if (entry.type === 'batch') throw badRequest(`batch tokens cannot be ${what}`);
}

import { defineCorePath } from '@coffer/core-define-part';
import { Secret, assert, equalInConstantTime } from '@coffer/kernel';
import { RequestError, badRequest, field, returns } from '@coffer/sdk';
import type { PathDeclaration, RequestContext, ResponseOf } from '@coffer/sdk';
import { coreContext } from '@coffer/core-authorizer';
import { refuseEmptyToken } from './wrapping-service.ts';
import type { FoundWrapping, WrappingService } from './wrapping-service.ts';
import { lookupResponse, wrappedResponse } from './responses.ts';

const tokenField = {
  token: field.string('The wrapping token. Default: the calling token.', {
    default: '',
    secret: true,
    usedBy: ['read', 'update'],
  }),
};

/** A wrapping token works in any namespace, so its use is audited in its own, too. */
async function auditUnwrapping({ entry, wrapped }: FoundWrapping, context: RequestContext): Promise<void> {
  await coreContext(context).auditIn?.(entry.namespace.path, true);
  coreContext(context).noteUnwrapped?.(wrapped.response);
}

async function lookup(
  wrapping: WrappingService,
  { token }: { readonly token: string },
  context: RequestContext,
): Promise<ResponseOf<typeof lookupResponse>> {
  refuseEmptyToken(context.request);
  const wanted = token === '' ? context.request.token : new Secret(token);
  if (!wanted) throw badRequest('missing "token" value in input');
  const { transaction } = coreContext(context);
  const { wrapped, entry } = await wrapping.find(transaction, wanted, context.request);
  await coreContext(context).auditIn?.(entry.namespace.path, true);
  return {
    data: {
      creation_path: wrapped.creationPath,
      creation_time: new Date(wrapped.createdMs).toISOString(),
      creation_ttl: wrapped.ttlSeconds,
    },
    mountType: '',
  };
}

/** `sys/wrapping/…`. */
export const wrappingPaths: readonly PathDeclaration<WrappingService>[] = [
  defineCorePath('wrapping/wrap', {
    fields: {},
    help: { synopsis: 'Wraps the request data in a wrapping token.' },
    arbitraryFields: true,
    effect: 'ordinary',
    rootNamespaceOnly: false,
    update: {
      summary: 'Wrap data',
      response: wrappedResponse,
      handler: (_: WrappingService, _fields, { request }) => {
        if (request.wrapTtlSeconds === undefined || request.wrapTtlSeconds <= 0)
          throw badRequest('endpoint requires response wrapping to be used');
        return { data: request.data };
      },
    },
  }),
  defineCorePath('wrapping/unwrap', {
    fields: tokenField,
    help: { synopsis: 'Returns the wrapped response and invalidates the wrapping token.' },
    unauthenticated: true,
    secretAnswer: true,
    effect: 'irreversible',
    rootNamespaceOnly: false,
    update: {
      summary: 'Unwrap',
      response: wrappedResponse,
      handler: async (wrapping: WrappingService, { token }, context) => {
        const { transaction, release } = coreContext(context);
        const found = await wrapping.mayTake(transaction, token, context.request);
        await auditUnwrapping(found, context);
        const taken = await wrapping.unwrap(transaction, found);
        if (!('controlGroup' in taken)) return taken;
        assert(release !== undefined, 'requests that are held are released within the way of another');
        release(taken);
        return {};
      },
    },
  }),
  defineCorePath('wrapping/rewrap', {
    fields: tokenField,
    help: { synopsis: 'Replaces a wrapping token with a new one.' },
    unauthenticated: true,
    neverWrapped: true,
    effect: 'irreversible',
    rootNamespaceOnly: false,
    update: {
      summary: 'Rewrap',
      response: returns.envelope,
      handler: async (wrapping: WrappingService, { token }, context) => {
        const { transaction } = coreContext(context);
        const wanted = await wrapping.mayTake(transaction, token, context.request);
        const own = context.request.token;
        // The policy of a wrapping token lets it be unwrapped, and no more.
        if (token === '' || (own && equalInConstantTime(own.reveal(), token)))
          throw new RequestError('permission-denied');
        await auditUnwrapping(wanted, context);
        return { wrapInfo: await wrapping.rewrap(transaction, wanted, context.request) };
      },
    },
  }),
  defineCorePath('wrapping/lookup', {
    fields: tokenField,
    help: { synopsis: 'Returns the creation time, path and TTL of a wrapping token, without using it up.' },
    unauthenticated: true,
    rootNamespaceOnly: false,
    harmless: true,
    read: { summary: 'Look up the calling wrapping token', response: lookupResponse, handler: lookup },
    update: { summary: 'Look up a wrapping token', runs: 'any', response: lookupResponse, handler: lookup },
  }),
];

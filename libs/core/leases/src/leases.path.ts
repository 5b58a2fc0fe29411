import { coreContext } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { withoutEndSlashes } from '@coffer/kernel';
import {
  RequestError,
  accessMayRemain,
  badRequest,
  field,
  listResponse,
  returns,
  samePaths,
  wantsConfirmation,
} from '@coffer/sdk';
import type { DataOf, OtherPaths, PathDeclaration, RequestContext, ResponseWith, Warn } from '@coffer/sdk';
import type { LeaseEntry } from '@coffer/core-api';
import type { LeaseService } from './lease-service.ts';
import { OTHERS_REVOKED } from './listed-leases.ts';
import { countResponse, irrevocableResponse, leaseResponse } from './responses.ts';

const leaseFields = {
  lease_id: field.string('ID of the lease.', { spelling: 'folder', asWritten: true }),
  url_lease_id: field.string('ID of the lease, given in the URL.', {
    newerName: 'lease_id',
    spelling: 'folder',
  }),
  increment: field.duration('Requested TTL, counted from now.', { default: 0 }),
  sync: field.bool('Wait for the revocation to finish. If false, respond with 202 immediately.', { default: true }),
};

/** Of a revocation that goes on: no body, as in Vault. */
const QUEUED: ResponseWith = { raw: { status: 202, contentType: 'application/json', body: '' } };

const timeText = (milliseconds: number): string | null =>
  milliseconds === 0 ? null : new Date(milliseconds).toISOString();

function idOf(fields: { readonly lease_id: string | undefined; readonly url_lease_id: string | undefined }): string {
  const id = fields.url_lease_id || fields.lease_id;
  if (!id) throw badRequest('lease_id must be specified', 'lease_id');
  return withoutEndSlashes(id);
}

function describe(lease: LeaseEntry, nowMs: number): DataOf<typeof leaseResponse> {
  return {
    id: lease.id,
    path: lease.path,
    issue_time: timeText(lease.issuedMs),
    expire_time: timeText(lease.expiresMs),
    last_renewal: timeText(lease.lastRenewedMs),
    renewable: lease.renewable,
    ttl: lease.expiresMs === 0 ? 0 : Math.max(0, Math.ceil((lease.expiresMs - nowMs) / 1000)),
  };
}

const renew = async (
  leases: LeaseService,
  fields: {
    readonly lease_id: string | undefined;
    readonly url_lease_id: string | undefined;
    readonly increment: number;
  },
  context: RequestContext,
): Promise<ResponseWith> => {
  const { principal } = coreContext(context);
  const renewed = await leases.renew(context.request.namespace, idOf(fields), fields.increment, principal);
  return {
    lease: { id: renewed.leaseId, durationSeconds: renewed.ttlSeconds, renewable: renewed.renewable },
    warnings: renewed.warnings,
  };
};

function revoked(isDone: boolean, warnings: readonly string[], warn: Warn): ResponseWith | undefined {
  for (const warning of warnings) warn(warning);
  const response = isDone ? undefined : QUEUED;
  return warnings.length === 0 ? response : { ...response, details: accessMayRemain(warnings) };
}

const revoke = async (
  leases: LeaseService,
  fields: {
    readonly lease_id: string | undefined;
    readonly url_lease_id: string | undefined;
    readonly sync: boolean;
  },
  { request, warn }: RequestContext,
): Promise<ResponseWith | undefined> => {
  const { namespace } = request;
  const id = idOf(fields);
  const end = (): Promise<void> => leases.revoke(namespace, id, { sync: fields.sync });
  const waits = fields.sync && wantsConfirmation(request);
  const saltedIds = waits ? await leases.tokensOfLease(namespace, id) : [];
  await leases.confirmRevocation({ namespace, subject: id, saltedIds }, end, waits);
  leases.listed.reject(await leases.listed.withId(namespace, id));
  const warning = await leases.revocationWarning(namespace, id);
  return revoked(fields.sync, warning ? [warning] : [], warn);
};

const revokePrefix = async (
  leases: LeaseService,
  prefix: string,
  sync: boolean,
  force: boolean,
  { request, warn }: RequestContext,
): Promise<ResponseWith | undefined> => {
  const { namespace } = request;
  // What is dropped is gone with the answer, as in Vault: later attempts would not know that they may drop it.
  const end = async (): Promise<readonly string[]> => {
    const warnings = await leases.revokePrefix(namespace, prefix, { sync: sync || force, force });
    const listed = await leases.listedBelow(namespace, prefix);
    // A forced revocation gives credentials up, and so does not claim that they have ended.
    if (!force) leases.listed.reject(listed, sync ? OTHERS_REVOKED : 'all other leases are queued, but ');
    return [...warnings, ...leases.listed.warningsOf(listed)];
  };
  if (force) return revoked(true, await end(), warn);
  const waits = sync && wantsConfirmation(request);
  const saltedIds = waits ? await leases.tokensOfPrefix(namespace, prefix) : [];
  const tokens = { namespace, subject: withoutEndSlashes(prefix), saltedIds };
  return revoked(sync, await leases.confirmRevocation(tokens, end, waits), warn);
};

const both = (name: string): readonly string[] => [name, `leases/${name}`];

/** A lease is named in the URL or in the body, on the current path or on the older one. */
const pathsOfAction =
  (action: 'renew' | 'revoke'): OtherPaths =>
  ({ captures, data }) => {
    const id = captures.url_lease_id || data.url_lease_id || data.lease_id;
    if (typeof id !== 'string' || id === '') return both(action).map((path) => ({ path }));
    return both(action).flatMap((path) => [
      { path, parameters: { lease_id: id } },
      { path: `${path}/${withoutEndSlashes(id)}` },
    ]);
  };

const renewPath = (pattern: string): PathDeclaration<LeaseService> =>
  defineCorePath(pattern, {
    fields: { ...leaseFields, sync: { ...leaseFields.sync, usedBy: [] } },
    help: { synopsis: 'Renews a lease.' },
    otherPaths: pathsOfAction('renew'),
    effect: 'ordinary',
    rootNamespaceOnly: false,
    onFullDisk: 'renewal',
    namespaceOf: 'lease',
    harmless: true,
    update: {
      summary: 'Renew',
      response: returns.envelope,
      handler: (leases: LeaseService, fields, context) => renew(leases, fields, context),
    },
  });

const revokePath = (pattern: string): PathDeclaration<LeaseService> =>
  defineCorePath(pattern, {
    fields: { ...leaseFields, increment: { ...leaseFields.increment, usedBy: [] } },
    help: { synopsis: 'Revokes a lease.' },
    otherPaths: pathsOfAction('revoke'),
    effect: 'revocation',
    rootNamespaceOnly: false,
    namespaceOf: 'lease',
    update: {
      summary: 'Revoke',
      response: returns.accepted,
      handler: (leases: LeaseService, fields, context) => revoke(leases, fields, context),
    },
  });

const prefixPath = (pattern: string, force: boolean): PathDeclaration<LeaseService> =>
  defineCorePath(pattern, {
    fields: { prefix: field.name('Lease ID prefix.', { spelling: 'folder' }), sync: leaseFields.sync },
    help: {
      synopsis: force
        ? 'Removes all leases under a prefix, even if their secrets cannot be revoked.'
        : 'Revokes all leases under a prefix.',
    },
    otherPaths: samePaths(...both(force ? 'revoke-force/:prefix' : 'revoke-prefix/:prefix')),
    sudo: true,
    effect: 'revocation',
    rootNamespaceOnly: false,
    update: {
      summary: 'Revoke',
      response: returns.accepted,
      handler: (leases: LeaseService, { prefix, sync }, context) => revokePrefix(leases, prefix, sync, force, context),
    },
  });

/** `sys/leases/…`, and the older `sys/renew` and `sys/revoke…`. */
export const leasePaths: readonly PathDeclaration<LeaseService>[] = [
  ...both('renew').flatMap((name) => [renewPath(name), renewPath(`${name}/:url_lease_id+`)]),
  ...both('revoke').flatMap((name) => [revokePath(name), revokePath(`${name}/:url_lease_id+`)]),
  ...both('revoke-prefix').map((name) => prefixPath(`${name}/:prefix+`, false)),
  ...both('revoke-force').map((name) => prefixPath(`${name}/:prefix+`, true)),
  defineCorePath('leases/lookup', {
    fields: { lease_id: leaseFields.lease_id, url_lease_id: leaseFields.url_lease_id },
    help: { synopsis: 'Looks up a lease, or lists leases.' },
    sudo: ['list'],
    rootNamespaceOnly: false,
    namespaceOf: 'lease',
    harmless: true,
    update: {
      summary: 'Look up a lease',
      runs: 'any',
      response: leaseResponse,
      handler: async (leases: LeaseService, fields, { request, nowMs }) => {
        const lease = await leases.lookUp(request.namespace, idOf(fields));
        if (lease) return { data: describe(lease, nowMs) };
        // The warning itself names a server, and every token may look up a lease.
        const isUnconfirmed = await leases.revocationWarning(request.namespace, idOf(fields));
        throw new RequestError(
          'bad-request',
          'invalid lease',
          isUnconfirmed ? { data: { revocation_unconfirmed: true } } : {},
        );
      },
    },
    list: {
      summary: 'Leases',
      response: returns.keys,
      handler: async (leases: LeaseService, _fields, { request }) =>
        listResponse(await leases.list(request.namespace, '')),
    },
  }),
  defineCorePath('leases/lookup/:prefix+', {
    fields: { prefix: field.name('Lease ID prefix.') },
    help: { synopsis: 'Lists leases.' },
    sudo: true,
    rootNamespaceOnly: false,
    namespaceOf: 'lease',
    list: {
      summary: 'Leases',
      response: returns.keys,
      handler: async (leases: LeaseService, { prefix }, { request }) =>
        listResponse(await leases.list(request.namespace, prefix)),
    },
  }),
  defineCorePath('leases/count', {
    fields: {
      type: field.string("Type of leases: 'irrevocable'."),
      include_child_namespaces: field.bool('Include leases in child namespaces.', { default: false }),
    },
    help: { synopsis: 'Counts leases of a type.' },
    rootNamespaceOnly: false,
    read: {
      summary: 'Count leases',
      response: countResponse,
      handler: async (leases: LeaseService, { type, include_child_namespaces: isDeep }, { request }) => {
        if (type !== 'irrevocable') return undefined;
        const found = await leases.irrevocable(Number.POSITIVE_INFINITY, request.namespace, isDeep);
        const counts = new Map<string, number>();
        for (const lease of found) counts.set(lease.mountAccessor, (counts.get(lease.mountAccessor) ?? 0) + 1);
        return { data: { counts: Object.fromEntries(counts), lease_count: found.length } };
      },
    },
  }),
  defineCorePath('leases', {
    fields: {
      type: field.string("Type of leases: 'irrevocable'."),
      limit: field.string("Maximum number of leases to return, or 'none'."),
      include_child_namespaces: field.bool('Include leases in child namespaces.', { default: false }),
    },
    help: { synopsis: 'Lists leases of a type.' },
    sudo: true,
    rootNamespaceOnly: false,
    harmless: 'reads',
    read: {
      summary: 'Which',
      response: irrevocableResponse,
      handler: async (leases: LeaseService, { type, limit, include_child_namespaces: isDeep }, { request }) => {
        if (type !== 'irrevocable') return undefined;
        const found = await leases.irrevocable(listLimit(limit), request.namespace, isDeep);
        return {
          data: {
            lease_count: found.length,
            leases: found.map((lease) => ({
              lease_id: lease.id,
              mount_id: lease.mountAccessor,
              error: lease.revokeError ?? '',
            })),
          },
        };
      },
    },
  }),
  defineCorePath('leases/tidy', {
    fields: {},
    help: { synopsis: 'Checks for expired leases immediately.' },
    effect: 'ordinary',
    rootNamespaceOnly: false,
    update: {
      summary: 'Tidy',
      response: returns.accepted,
      handler: (leases: LeaseService, _fields, { request }) => {
        const warnings = leases.tidySoon(request.namespace);
        return {
          status: 202,
          mountType: '',
          warnings: [
            'Tidy operation successfully started. Any information from the operation will be printed to the server logs.',
            ...warnings,
          ],
        };
      },
    },
  }),
];

/** @throws RequestError for a limit that is none */
function listLimit(text: string | undefined): number {
  if (text === undefined || text === '') return 10_000;
  if (text === 'none') return Number.POSITIVE_INFINITY;
  if (!/^\d+$/.test(text) || Number(text) === 0) throw badRequest("limit must be 'none' or a positive integer");
  return Number(text);
}

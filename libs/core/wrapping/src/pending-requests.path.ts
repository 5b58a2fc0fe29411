import { coreContext, countsFor, hasSudo, isApproved } from '@coffer/core-authorizer';
import { isNowhere } from '@coffer/core-router';
import type { NamespaceTree, TokenEntry, TokenStore } from '@coffer/core-api';
import { RequestError, definePath, listResponse, pageFields, pageOf, returns } from '@coffer/sdk';
import type { EntityView, Infer, NamespaceRef, PathDeclaration } from '@coffer/sdk';
import type { ParsingBackend } from '@coffer/storage';
import { describePeople } from './describe-people.ts';
import { approverOf, loginsOf, requesterOf, validApprovals } from './valid-approvals.ts';
import type { ApprovalDeps } from './valid-approvals.ts';
import { heldRequestsIn } from './wrapping-service.ts';
import type { WrappedRequest } from './wrapping-service.ts';
import { pendingShape } from './responses.ts';

/** What the list of pending requests needs. */
export interface PendingRequestDeps extends ApprovalDeps {
  /** Read beside the request's transaction, which would conflict with every response that is wrapped meanwhile. */
  readonly backend: Pick<ParsingBackend, 'keys' | 'getParsed'>;
  readonly tokens: Pick<TokenStore, 'bySaltedId'>;
  readonly namespaces: () => Pick<NamespaceTree, 'byId' | 'childNames' | 'resolve' | 'refuseClosed'>;
}

interface Pending {
  readonly holder: TokenEntry;
  readonly wrapped: WrappedRequest;
}

/** False for a namespace that is locked or being deleted. */
async function isOpen({ namespaces }: PendingRequestDeps, namespace: NamespaceRef): Promise<boolean> {
  try {
    await namespaces().refuseClosed({ namespace, path: '' });
    return true;
  } catch (error) {
    if (error instanceof RequestError && ['locked', 'no-route'].includes(error.code)) return false;
    throw error;
  }
}

/** The requests of a namespace and its descendants: a policy can require its own groups' approval there. */
async function* pendingBelow(deps: PendingRequestDeps, namespace: NamespaceRef): AsyncGenerator<Pending> {
  for await (const { saltedId, wrapped } of heldRequestsIn(deps.backend, namespace)) {
    const holder = await deps.tokens.bySaltedId(saltedId);
    if (holder) yield { holder, wrapped };
  }
  for (const name of await deps.namespaces().childNames(namespace)) {
    const { namespace: child } = await deps.namespaces().resolve(`${namespace.path}${name}/`, '');
    if (!isNowhere(child) && (await isOpen(deps, child))) yield* pendingBelow(deps, child);
  }
}

/** What the caller is to a request. */
async function roleOf(
  deps: ApprovalDeps,
  { held }: WrappedRequest,
  caller: EntityView | undefined,
): Promise<'requester' | 'approver' | 'none'> {
  if (!caller) return 'none';
  const requester = await requesterOf(deps, held);
  if ([caller.id, ...loginsOf(caller)].some((mark) => requester.has(mark))) return 'requester';
  const approver = approverOf(caller, held);
  return held.controlGroup.factors.some((factor) => countsFor(factor, approver)) ? 'approver' : 'none';
}

/** Never the data of the request, which may hold secrets. */
async function describe(deps: ApprovalDeps, { held, createdMs, ttlSeconds }: WrappedRequest) {
  const approvals = await validApprovals(deps, held);
  return {
    approved: isApproved(held.controlGroup, approvals),
    request_operation: held.operation,
    request_path: held.namespace.path + held.path,
    namespace_path: held.namespace.path,
    ...(await describePeople(deps, held, approvals)),
    factors: held.controlGroup.factors.map((factor) => ({
      name: factor.name,
      group_names: factor.groupNames,
      group_ids: factor.groupIds,
      approvals_required: factor.approvals,
      approvals: approvals.filter((one) => countsFor(factor, one)).length,
    })),
    creation_time: new Date(createdMs).toISOString(),
    expire_time: new Date(createdMs + ttlSeconds * 1000).toISOString(),
  };
}

/** `sys/control-group/requests`. */
export const pendingRequestsPath: PathDeclaration<PendingRequestDeps> = definePath('control-group/requests', {
  fields: pageFields,
  help: {
    synopsis: 'Lists the pending control group requests of the namespace and its descendants, by accessor.',
    description: 'Returns the requests that the caller made or is an approver of. With sudo, returns all.',
  },
  rootNamespaceOnly: false,
  list: {
    summary: 'List pending requests',
    response: returns.keyInfo(pendingShape),
    handler: async (deps: PendingRequestDeps, fields, context) => {
      const { token, request } = coreContext(context);
      const caller = token?.entityId ? await deps.identity.entity(token.entityId) : undefined;
      const seesAll = hasSudo(context);
      const { after = '', limit } = pageOf(fields);
      const visible = [];
      for await (const { holder, wrapped } of pendingBelow(deps, request.namespace)) {
        if (holder.accessor <= after) continue;
        const role = await roleOf(deps, wrapped, caller);
        if (seesAll || role !== 'none') visible.push({ accessor: holder.accessor, wrapped, role });
      }
      const page = visible.sort((a, b) => (a.accessor < b.accessor ? -1 : 1)).slice(0, limit);
      const details: [string, Infer<typeof pendingShape>][] = [];
      for (const { accessor, wrapped, role } of page)
        details.push([accessor, { ...(await describe(deps, wrapped)), caller_role: role }]);
      return listResponse(
        page.map(({ accessor }) => accessor),
        Object.fromEntries(details),
      );
    },
  },
});

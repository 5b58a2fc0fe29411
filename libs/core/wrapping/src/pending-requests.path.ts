import { coreContext, countsFor, hasSudo, isApproved } from '@coffer/core-authorizer';
import { defineCorePath } from '@coffer/core-define-part';
import { listResponse, pageFields, pageOf, returns } from '@coffer/sdk';
import type { Infer, PathDeclaration } from '@coffer/sdk';
import { describePeople } from './describe-people.ts';
import { roleOf } from './participants.ts';
import type { RequestRecord } from './request-record.ts';
import { validApprovals } from './valid-approvals.ts';
import type { ApprovalDeps } from './valid-approvals.ts';
import { pendingShape } from './responses.ts';
import type { StoredRequests } from './stored-requests.ts';

/** What the list of pending requests needs. */
export interface PendingRequestDeps extends ApprovalDeps {
  readonly requests: StoredRequests;
}

/** Never the data of the request, which may hold secrets. */
export async function describeRequest(deps: ApprovalDeps, { held, createdMs, ttlSeconds, outcome }: RequestRecord) {
  const approvals = outcome ? held.authorizations : await validApprovals(deps, held);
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
export const pendingRequestsPath: PathDeclaration<PendingRequestDeps> = defineCorePath('control-group/requests', {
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
      for await (const record of deps.requests.pending(request.namespace)) {
        if (record.accessor <= after) continue;
        const role = await roleOf(deps, record.held, caller);
        if (seesAll || role !== 'none') visible.push({ accessor: record.accessor, record, role });
      }
      const page = visible.sort((a, b) => (a.accessor < b.accessor ? -1 : 1)).slice(0, limit);
      const details: [string, Infer<typeof pendingShape>][] = [];
      for (const { accessor, record, role } of page)
        details.push([accessor, { ...(await describeRequest(deps, record)), caller_role: role }]);
      return listResponse(
        page.map(({ accessor }) => accessor),
        Object.fromEntries(details),
      );
    },
  },
});

import { countsFor, hasCapability } from '@coffer/core-authorizer';
import { namespaceIdOf } from '@coffer/core-records';
import type {
  Access,
  Authorization,
  Authorizer,
  HeldRequest,
  Identity,
  NamespaceTree,
  TokenEntry,
} from '@coffer/core-api';
import type { EntityView } from '@coffer/sdk';

export const AUTHORIZE = 'sys/control-group/authorize';

export interface ApprovalDeps {
  readonly identity: Pick<Identity, 'entity' | 'isBarred'>;
  readonly authorizer: Pick<Authorizer, 'resolve'>;
  readonly namespaces: () => Pick<NamespaceTree, 'byId'>;
}

/** The aliases of an entity, in a form that stays the same when an alias moves to another entity. */
export const loginsOf = (entity: EntityView | undefined): readonly string[] =>
  entity?.aliases.map(({ mountAccessor, name }) => `${mountAccessor}/${name}`) ?? [];

/** Whether another entity created the token, or one of its ancestors. */
export const isDelegated = ({ entityId, makerId = entityId, laterMakerIds = [] }: TokenEntry): boolean =>
  [makerId, ...laterMakerIds].some((id) => id !== entityId);

/** The entity's part of an approval, as of now. */
export const approverOf = (entity: EntityView, { policyNamespaceId, controlGroup }: HeldRequest): Authorization => ({
  entityId: entity.id,
  entityName: entity.name,
  groupIds: entity.groups.map(({ id }) => id),
  // The policies of one namespace decide a request, so its factors agree.
  namespaceId: controlGroup.factors[0]?.namespaceId,
  // Groups of other namespaces may have the same names.
  groupNames: entity.groups.filter(({ id }) => namespaceIdOf(id) === policyNamespaceId).map(({ name }) => name),
});

/** Entity ids and logins of the requester and of all who created the request's token, through merges. */
export async function requesterOf({ identity }: ApprovalDeps, held: HeldRequest): Promise<Set<string>> {
  const ids = [held.entityId, ...(held.makerId === undefined ? [] : [held.makerId]), ...(held.laterMakerIds ?? [])];
  const entities = await Promise.all(ids.map(async (id) => identity.entity(id)));
  return new Set([...(held.logins ?? []), ...entities.flatMap((one) => (one ? [one.id, ...loginsOf(one)] : []))]);
}

/**
 * The approvals that count now, with the approvers' current groups. Each is that of a different person, who is not the
 * requester, is not disabled, is in a group that is asked and is still authorized to approve. Two entities are one
 * person if they were merged or have shared an alias.
 */
export async function validApprovals(deps: ApprovalDeps, held: HeldRequest): Promise<readonly Authorization[]> {
  const seen = await requesterOf(deps, held);
  const valid: Authorization[] = [];
  for (const given of held.authorizations) {
    const entity = await deps.identity.entity(given.entityId);
    if (!entity || (await deps.identity.isBarred(entity.id)) || !(await mayApprove(deps, given, held))) continue;
    const marks = [entity.id, ...loginsOf(entity), ...(given.logins ?? [])];
    const now = { ...given, ...approverOf(entity, held) };
    const counts = held.controlGroup.factors.some((factor) => countsFor(factor, now));
    if (!counts || marks.some((mark) => seen.has(mark))) continue;
    for (const mark of marks) seen.add(mark);
    valid.push(now);
  }
  return valid;
}

/**
 * The ordinary requests that an approval in a namespace stands for. The approver chooses that, so the restrictions in
 * the namespace that requires the approval hold too.
 */
export async function approvalAccesses(
  { namespaces }: ApprovalDeps,
  { namespace, data, wrapTtlSeconds }: Pick<Access, 'namespace' | 'data' | 'wrapTtlSeconds'>,
  { policyNamespaceId }: HeldRequest,
): Promise<readonly Access[]> {
  const sent: Access = { namespace, path: AUTHORIZE, operation: 'update', data, wrapTtlSeconds };
  const required = policyNamespaceId === namespace.id ? undefined : await namespaces().byId(policyNamespaceId);
  return required ? [sent, { ...sent, namespace: required, only: 'restrictions' }] : [sent];
}

/** By today's policies of the approving token, which itself may have expired: logging out withdraws no approval. */
async function mayApprove(deps: ApprovalDeps, { by }: Authorization, held: HeldRequest): Promise<boolean> {
  // The token is optional in stored records.
  if (!by) return true;
  const principal = await deps.authorizer.resolve(by.token, { remoteAddress: by.address });
  return (await approvalAccesses(deps, by, held)).every((access) => hasCapability(principal, access));
}

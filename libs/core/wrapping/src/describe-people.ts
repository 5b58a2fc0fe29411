import { publicAliasNames } from '@coffer/core-authorizer';
import type { Authorization, HeldRequest } from '@coffer/core-api';
import type { ApprovalDeps } from './valid-approvals.ts';

const aliasNames = async ({ identity }: ApprovalDeps, entityId: string): Promise<readonly string[]> =>
  publicAliasNames(await identity.entity(entityId));

/** The requester and the approvers, as responses name them. */
export async function describePeople(deps: ApprovalDeps, held: HeldRequest, approvals: readonly Authorization[]) {
  const authorizations = [];
  for (const { entityId, entityName } of approvals)
    authorizations.push({
      entity_id: entityId,
      entity_name: entityName,
      entity_aliases: await aliasNames(deps, entityId),
    });
  return {
    request_entity: { id: held.entityId, name: held.entityName, aliases: await aliasNames(deps, held.entityId) },
    authorizations,
  };
}

import type { Authorization, HeldRequest } from '@coffer/core-api';
import type { ApprovalDeps } from './valid-approvals.ts';

const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** Without those of a role, or named by a UUID: they name no person, and a role ID is a credential. */
async function aliasNames({ identity }: ApprovalDeps, entityId: string): Promise<readonly string[]> {
  const aliases = (await identity.entity(entityId))?.aliases ?? [];
  return aliases
    .filter(({ name, metadata }) => metadata.role_name === undefined && !UUID.test(name))
    .map(({ name }) => name);
}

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

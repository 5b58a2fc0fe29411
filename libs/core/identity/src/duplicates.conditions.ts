import type { ConditionType, Finding } from '@coffer/core-api';
import { assert } from '@coffer/kernel';
import type { KnownAlias } from './alias-lookup.ts';
import type { IdentityService } from './identity-service.ts';

/** A SCIM user cannot be the source of a merge, nor can a disabled entity. The source's policies are dropped. */
function targetOf(aliases: readonly KnownAlias[]): KnownAlias | undefined {
  return (
    aliases.find(({ entity }) => entity.scim) ??
    aliases.find(({ entity }) => entity.disabled) ??
    aliases.find(({ entity }) => entity.policies.length > 0) ??
    aliases[0]
  );
}

async function findingOf(service: IdentityService, aliases: readonly KnownAlias[]): Promise<Finding> {
  const target = targetOf(aliases);
  const source = aliases.find((each) => each !== target);
  assert(target !== undefined && source !== undefined, 'a duplicate address has two aliases');
  const names = aliases.map(
    ({ entity, alias }) => `${alias.name} (${entity.id}${entity.disabled ? ', disabled' : ''})`,
  );
  return {
    namespace: await service.namespaces().byId(target.entity.namespaceId),
    path: `identity/entity/id/${target.entity.id}`,
    otherPaths: aliases.filter((each) => each !== target).map(({ entity }) => `identity/entity/id/${entity.id}`),
    message: `Several entities have the same address on ${target.alias.mountAccessor}: ${names.join(', ')}.`,
    command: [
      'coffer write',
      'identity/entity/merge',
      `to_entity_id=${target.entity.id}`,
      `from_entity_ids=${source.entity.id}`,
      `conflicting_alias_ids_to_keep=${target.alias.id}`,
    ],
  };
}

export const duplicateEntities: ConditionType<IdentityService> = {
  code: 'duplicate-entities',
  severity: 'warning',
  scope: 'namespace',
  effect:
    "The spelling of a login decides the person's policies, groups and MFA. While one of the entities is disabled, " +
    'all are blocked.',
  remedy:
    "Give the target of the merge the other entity's policies and metadata that are needed. The command merges them.",
  runbook: 'concepts/identity.md#duplicate-entities',
  detect: async (service) => {
    const duplicates = await service.duplicateFinder.find();
    return Promise.all(duplicates.map((aliases) => findingOf(service, aliases)));
  },
};

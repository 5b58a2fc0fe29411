import type { Infer } from '@coffer/sdk';
import { aliasSummary } from './describe.ts';
import { entityById, entityRegister } from './entities.ts';
import { groupInfo } from './group/describe-group.ts';
import { groupById, groupRegister } from './group/groups.ts';
import type { StoredGroup } from './group/records.ts';
import type { IdentityPathDeps } from './identity-paths.ts';
import type { StoredEntity } from './records.ts';
import type { Searchable } from './search.ts';
import type { entityInfoShape, groupInfoShape } from './responses.ts';

/** Entities as lists search and show them. */
export function searchableEntities({
  service,
  router,
}: IdentityPathDeps): Searchable<StoredEntity, Infer<typeof entityInfoShape>> {
  const { reader } = service();
  return {
    reader,
    register: entityRegister,
    byId: (id) => entityById(reader, id),
    aliasNames: ({ aliases }) => aliases.map(({ name, displayName }) => displayName ?? name),
    describe: ({ name, aliases, disabled }, detailed) => ({
      name,
      aliases: aliases.map((alias) => aliasSummary(router(), alias)),
      ...(detailed ? { disabled } : {}),
    }),
  };
}

/** Groups as lists search and show them. */
export function searchableGroups({
  service,
  router,
}: IdentityPathDeps): Searchable<StoredGroup, Infer<typeof groupInfoShape>> {
  const { reader } = service();
  return {
    reader,
    register: groupRegister,
    byId: (id) => groupById(reader, id),
    aliasNames: ({ alias }) => (alias ? [alias.name] : []),
    describe: async (group, detailed) => ({
      ...(await groupInfo(router(), reader, group)),
      ...(detailed ? { type: group.type } : {}),
    }),
  };
}

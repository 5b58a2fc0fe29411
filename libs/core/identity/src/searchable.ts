import type { Router } from '@coffer/core-api';
import { loginDisplayName } from '@coffer/core-authorizer';
import { foldName } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';
import { aliasSummary } from './describe.ts';
import { entityById, entityRegister } from './entities.ts';
import { isLabelOf } from './entity-label.ts';
import { groupInfo } from './group/describe-group.ts';
import { groupById, groupRegister } from './group/groups.ts';
import type { StoredGroup } from './group/records.ts';
import type { IdentityPathDeps } from './identity-paths.ts';
import type { StoredEntity } from './records.ts';
import type { Searchable } from './search.ts';
import type { entityInfoShape, groupInfoShape } from './responses.ts';

/** Returns `userpass/ann`, `auth/userpass/ann` and `userpass-ann`; nothing if the mount is gone. */
function qualifiedNamesOf(router: Router, mountAccessor: string, name: string): readonly string[] {
  const mount = router.byAccessor(mountAccessor);
  return mount ? [mount.entry.path + name, mount.prefix + name, loginDisplayName(mount.entry, name)] : [];
}

const includesFolded = (names: readonly string[], text: string): boolean =>
  names.map(foldName).includes(foldName(text));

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
    isNamed: (entity, text) => {
      const ofAliases = entity.aliases.flatMap(({ mountAccessor, name, displayName }) =>
        qualifiedNamesOf(router(), mountAccessor, displayName ?? name),
      );
      const own = [`entity/${entity.name}`, `entity/${entity.id}`];
      return includesFolded([...own, ...ofAliases], text) || isLabelOf(entity, text);
    },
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
    isNamed: ({ name, alias }, text) => {
      const ofAlias = alias ? qualifiedNamesOf(router(), alias.mountAccessor, alias.name) : [];
      return includesFolded([`group/${name}`, ...ofAlias], text);
    },
    describe: async (group, detailed) => ({
      ...(await groupInfo(router(), reader, group)),
      ...(detailed ? { type: group.type } : {}),
    }),
  };
}

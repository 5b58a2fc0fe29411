import { definePath, field } from '@coffer/sdk';
import type { PathDeclaration } from '@coffer/sdk';
import { ofNamespace } from '../identity-paths.ts';
import type { IdentityPathDeps } from '../identity-paths.ts';
import { searchFields, searchList } from '../search.ts';
import { searchableEntities, searchableGroups } from '../searchable.ts';
import { groupById } from './groups.ts';
import { memberIds, subgroupIds } from './members.ts';
import type { Registered } from '../register.ts';
import type { Searchable } from '../search.ts';
import { entitiesResponse, groupsResponse } from '../responses.ts';

const fields = { ...searchFields, id: field.name('ID of the group.') };

/** Members of ancestor namespaces go by `<namespace>/<name>`, since pages are ordered by name. */
function qualified<T extends Registered, I>(
  deps: IdentityPathDeps,
  source: Searchable<T, I>,
  group: Registered,
): Searchable<T, I> {
  const byId = async (id: string): Promise<T | undefined> => {
    const member = await source.byId(id);
    if (!member || member.namespaceId === group.namespaceId) return member;
    const home = await deps.service().namespaces().byId(member.namespaceId);
    return home && { ...member, name: (home.path || 'root/') + member.name };
  };
  return { ...source, byId };
}

/** The direct members of a group, in pages. */
export function memberPaths(deps: IdentityPathDeps): readonly PathDeclaration<null>[] {
  return [
    definePath('group/id/:id/members', {
      fields,
      help: { synopsis: 'Lists or searches the entities that are direct members of a group.' },
      list: {
        summary: 'List member entities',
        response: entitiesResponse,
        handler: async (_: null, { id, ...query }, context) => {
          const { reader } = deps.service();
          const group = ofNamespace(await groupById(reader, id), context);
          return (
            group &&
            searchList(qualified(deps, searchableEntities(deps), group), query, context, await memberIds(reader, id))
          );
        },
      },
    }),
    definePath('group/id/:id/subgroups', {
      fields,
      help: { synopsis: 'Lists or searches the groups that are direct members of a group.' },
      list: {
        summary: 'List subgroups',
        response: groupsResponse,
        handler: async (_: null, { id, ...query }, context) => {
          const { reader } = deps.service();
          const group = ofNamespace(await groupById(reader, id), context);
          return (
            group &&
            searchList(qualified(deps, searchableGroups(deps), group), query, context, await subgroupIds(reader, id))
          );
        },
      },
    }),
  ];
}

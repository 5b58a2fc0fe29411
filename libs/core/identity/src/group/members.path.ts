import { definePath, field } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import { ofNamespace } from '../identity-paths.ts';
import type { IdentityPathDeps } from '../identity-paths.ts';
import { searchFields, searchList } from '../search.ts';
import { searchableEntities, searchableGroups } from '../searchable.ts';
import { groupById } from './groups.ts';
import { memberIds, subgroupIds } from './members.ts';

const fields = { ...searchFields, id: field.name('ID of the group.') };

/** The direct members of a group, in pages. */
export function memberPaths(deps: IdentityPathDeps): readonly PathDeclaration<null>[] {
  return [
    definePath('group/id/:id/members', {
      fields,
      help: { synopsis: 'Lists or searches the entities that are direct members of a group.' },
      list: {
        summary: 'List member entities',
        handler: async (_: null, { id, ...query }, context): Promise<Response | undefined> => {
          const { reader } = deps.service();
          const group = ofNamespace(await groupById(reader, id), context);
          return group && searchList(searchableEntities(deps), query, context, await memberIds(reader, id));
        },
      },
    }),
    definePath('group/id/:id/subgroups', {
      fields,
      help: { synopsis: 'Lists or searches the groups that are direct members of a group.' },
      list: {
        summary: 'List subgroups',
        handler: async (_: null, { id, ...query }, context): Promise<Response | undefined> => {
          const { reader } = deps.service();
          const group = ofNamespace(await groupById(reader, id), context);
          return group && searchList(searchableGroups(deps), query, context, await subgroupIds(reader, id));
        },
      },
    }),
  ];
}

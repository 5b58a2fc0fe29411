import { definePath, field, listResponse, pageFields, pageOf, policyNames } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { configOf } from './config.ts';
import type { Ldap } from './ldap.ts';
import { groups, keyOf, nameOf, partOf } from './mappings.ts';

export const groupsPath = definePath('groups', {
  fields: pageFields,
  help: { synopsis: 'Lists the groups whose members get policies.' },
  list: {
    summary: 'The groups',
    handler: async (_: Ldap, { after, limit }, { view }) => {
      const page = pageOf({ after: after && partOf(after), limit });
      return listResponse((await groups.list(view, '', page)).map(nameOf));
    },
  },
});

export const groupPath = definePath('groups/:name+', {
  fields: {
    name: field.name('Name of the group.', { spelling: 'folded', asWritten: true }),
    policies: field.commaStrings('Policies of its members.', { default: [], spelling: 'policy-name' }),
  },
  help: {
    synopsis: 'Gives policies to the members of a group.',
    description: 'Tokens that members have stay as they are: disable the entity to stop them.',
  },
  read: {
    summary: 'Policies of a group',
    handler: async (_: Ldap, { name }, { view }): Promise<Response | undefined> => {
      const group = await groups.get(view, keyOf(name, (await configOf(view)).search));
      return group && { data: { policies: group.policies } };
    },
  },
  update: {
    summary: 'Set the policies of a group',
    handler: async (_: Ldap, { name, policies }, { view }): Promise<undefined> => {
      groups.put(view, keyOf(name, (await configOf(view)).search), { policies: policyNames(policies) });
    },
  },
  delete: {
    summary: 'Give the members of a group nothing any more',
    handler: async (_: Ldap, { name }, { view }): Promise<undefined> => {
      groups.delete(view, keyOf(name, (await configOf(view)).search));
    },
  },
});

import { definePath, field, listResponse, pageFields, pageOf, policyNames, returns } from '@coffer/sdk';
import { configOf } from './config.ts';
import type { Ldap } from './ldap.ts';
import { deleteMapping, groups, keyOf, nameOf, partOf } from './mappings.ts';

export const groupsPath = definePath('groups', {
  fields: pageFields,
  help: { synopsis: 'Lists the groups that are mapped to policies.' },
  list: {
    summary: 'List the groups',
    response: returns.keys,
    handler: async (_: Ldap, { after, limit }, { view }) => {
      const page = pageOf({ after: after && partOf(after), limit });
      return listResponse((await groups.list(view, '', page)).map(nameOf));
    },
  },
});

const settingFields = {
  name: field.name('Name of the group.', { spelling: 'folded', asWritten: true }),
  policies: field.commaStrings('Policies for the members of the group.', { default: [], spelling: 'policy-name' }),
};

const settingsResponse = returns.settings(settingFields, ['name']);

export const groupPath = definePath('groups/:name+', {
  fields: settingFields,
  limitedBy: ['config'],
  help: {
    synopsis: 'Maps a group to policies.',
    description: 'Changes do not affect existing tokens. To block those, disable the entity.',
  },
  read: {
    summary: 'Read the policies of a group',
    response: settingsResponse,
    handler: async (_: Ldap, { name }, { view }) => {
      const group = await groups.get(view, keyOf(name, (await configOf(view)).search));
      return group && { data: { policies: group.policies } };
    },
  },
  update: {
    summary: 'Set the policies of a group',
    response: returns.empty,
    handler: async (_: Ldap, { name, policies }, { view }): Promise<undefined> => {
      groups.put(view, keyOf(name, (await configOf(view)).search), { policies: policyNames(policies) });
    },
  },
  delete: {
    summary: 'Delete the policy mapping of a group',
    response: returns.empty,
    handler: (_: Ldap, { name }, context) => deleteMapping(groups, name, context),
  },
});

import { definePath, field, listResponse, pageFields, pageOf, policyNames, returns, schema } from '@coffer/sdk';
import { configOf } from './config.ts';
import type { Ldap } from './ldap.ts';
import { deleteMapping, keyOf, nameOf, partOf, spelled, users } from './mappings.ts';

export const usersPath = definePath('users', {
  fields: pageFields,
  help: { synopsis: 'Lists the users who are mapped to policies or groups.' },
  list: {
    summary: 'List the users',
    response: returns.keys,
    handler: async (_: Ldap, { after, limit }, { view }) => {
      const page = pageOf({ after: after && partOf(after), limit });
      return listResponse((await users.list(view, '', page)).map(nameOf));
    },
  },
});

const settingFields = {
  name: field.name('Name of the user.', { spelling: 'folded', asWritten: true }),
  groups: field.commaStrings('Groups of the user in addition to those from LDAP.', { default: [] }),
  policies: field.commaStrings('Policies of the user.', { default: [], spelling: 'policy-name' }),
};

const settingsResponse = returns.settings(settingFields, ['name'], {
  groups: schema.string('Groups of the user, comma-separated.'),
});

export const userPath = definePath('users/:name+', {
  fields: settingFields,
  limitedBy: ['config'],
  help: {
    synopsis: 'Maps an LDAP user to policies and groups.',
    description: 'Changes do not affect existing tokens. To block those, disable the entity.',
  },
  read: {
    summary: 'Read the policies and groups of a user',
    response: settingsResponse,
    handler: async (_: Ldap, { name }, { view }) => {
      const user = await users.get(view, keyOf(name, (await configOf(view)).search));
      return user && { data: { groups: user.groups.join(','), policies: user.policies } };
    },
  },
  update: {
    summary: 'Set policies and groups of a user',
    response: returns.empty,
    handler: async (_: Ldap, { name, groups, policies }, { view }): Promise<undefined> => {
      const { search } = await configOf(view);
      const named = [...new Set(groups.map((group) => spelled(group.trim(), search)))]
        .filter((group) => group !== '')
        .sort();
      users.put(view, keyOf(name, search), { groups: named, policies: policyNames(policies) });
    },
  },
  delete: {
    summary: 'Delete the mapping of a user',
    response: returns.empty,
    handler: (_: Ldap, { name }, context) => deleteMapping(users, name, context),
  },
});

import { collection, definePath, field, listPath, policyNames, returns } from '@coffer/sdk';
import { grantable } from './config.path.ts';
import type { Radius } from './radius.ts';

export const users = collection<{ readonly policies: readonly string[] }>('user/');

export const usersPath = listPath('users', users, 'Lists the users who are mapped to policies.', 'List the users');

const fields = {
  name: field.name('Name of the user.', { spelling: 'folded' }),
  policies: field.commaStrings('Policies of the user.', { default: [], spelling: 'policy-name' }),
};

const settingsResponse = returns.settings(fields, ['name']);

export const userPath = definePath('users/:name+', {
  fields,
  limitedBy: ['config'],
  help: {
    synopsis: 'Maps a RADIUS user to policies.',
    description: 'Changes do not affect existing tokens. To block those, disable the entity.',
  },
  exists: (_: Radius, { name }, { view }) => users.has(view, name),
  read: {
    summary: 'Read the policies of a user',
    response: settingsResponse,
    handler: async (_: Radius, { name }, { view }) => {
      const user = await users.get(view, name);
      return user && { data: { policies: user.policies } };
    },
  },
  update: {
    summary: 'Set the policies of a user',
    response: returns.empty,
    handler: (_: Radius, { name, policies }, { view }): undefined => {
      users.put(view, name, { policies: policyNames(grantable(policies)) });
    },
  },
  delete: {
    summary: 'Delete the mapping of a user',
    response: returns.empty,
    handler: (_: Radius, { name }, { view }): undefined => {
      users.delete(view, name);
    },
  },
});

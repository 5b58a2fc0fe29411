import { collection, definePath, field, listPath, policyNames } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { grantable } from './config.path.ts';
import type { Radius } from './radius.ts';

export const users = collection<{ readonly policies: readonly string[] }>('user/');

export const usersPath = listPath('users', users, 'Lists the users who have policies of their own.', 'The users');

export const userPath = definePath('users/:name+', {
  fields: {
    name: field.name('Name of the user.', { spelling: 'folded' }),
    policies: field.commaStrings('Policies of the user.', { default: [], spelling: 'policy-name' }),
  },
  help: {
    synopsis: 'Gives policies to a user of the server.',
    description: 'Tokens that a user has stay as they are: disable the entity to stop them.',
  },
  exists: (_: Radius, { name }, { view }) => users.has(view, name),
  read: {
    summary: 'The policies of a user',
    handler: async (_: Radius, { name }, { view }): Promise<Response | undefined> => {
      const user = await users.get(view, name);
      return user && { data: { policies: user.policies } };
    },
  },
  update: {
    summary: 'Set the policies of a user',
    handler: (_: Radius, { name, policies }, { view }): undefined => {
      users.put(view, name, { policies: policyNames(grantable(policies)) });
    },
  },
  delete: {
    summary: 'Treat a user as all others',
    handler: (_: Radius, { name }, { view }): undefined => {
      users.delete(view, name);
    },
  },
});

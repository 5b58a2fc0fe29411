import { groupKey } from '@coffer/outside-login';
import {
  NO_TOKEN_PARAMETERS,
  collection,
  configGrants,
  definePath,
  field,
  foldName,
  listResponse,
  mappedGrant,
  pageFields,
  pageOf,
  policyNames,
  returns,
  storedGrants,
} from '@coffer/sdk';
import type { Collection, LoginGrant, ReadableView } from '@coffer/sdk';
import type { Okta } from './okta.ts';
import { configs } from './config.ts';

interface User {
  /** Beside those of Okta. */
  readonly groups: readonly string[];
  readonly policies: readonly string[];
}

const users = collection<User>('user/');
const groups = collection<Pick<User, 'policies'>>('group/');

/** A name may hold slashes, and is still one part of a key. Folded names have no capital F. */
const keyOf = (name: string): string => foldName(name).replaceAll('/', '%2F');

const listOf = <T>(what: string, stored: Collection<T>, synopsis: string) =>
  definePath(what, {
    fields: pageFields,
    help: { synopsis },
    list: {
      summary: `The ${what}`,
      response: returns.keys,
      handler: async (_: Okta, { after, limit }, { view }) => {
        const keys = await stored.list(view, '', pageOf({ after: after && keyOf(after), limit }));
        return listResponse(keys.map((key) => key.replaceAll('%2F', '/')));
      },
    },
  });

const policiesField = field.commaStrings('Policies to attach to issued tokens.', {
  default: [],
  spelling: 'policy-name',
});

const usersPath = listOf('users', users, 'Lists the users who are mapped to policies or groups.');

const settingFields = {
  name: field.name('Name of the user.', { spelling: 'folded' }),
  groups: field.commaStrings('Groups of the user in addition to those from Okta.', { default: [] }),
  policies: policiesField,
};

const settingsResponse = returns.settings(settingFields, ['name']);

const userPath = definePath('users/:name+', {
  fields: settingFields,
  limitedBy: ['config'],
  help: { synopsis: 'Maps a user to policies and groups.' },
  read: {
    summary: 'Read the policies and groups of a user',
    response: settingsResponse,
    handler: async (_: Okta, { name }, { view }) => {
      const user = await users.get(view, keyOf(name));
      return user && { data: { ...user } };
    },
  },
  update: {
    summary: 'Set policies and groups of a user',
    response: returns.empty,
    handler: (_: Okta, { name, groups: named, policies }, { view }): undefined => {
      users.put(view, keyOf(name), { groups: named.filter((group) => group !== ''), policies: policyNames(policies) });
    },
  },
  delete: {
    summary: 'Delete the mapping of a user',
    response: returns.empty,
    handler: (_: Okta, { name }, { view }): undefined => {
      users.delete(view, keyOf(name));
    },
  },
});

const groupsPath = listOf('groups', groups, 'Lists the groups that are mapped to policies.');

const groupPath = definePath('groups/:name+', {
  fields: { name: field.name('Name of the group.', { spelling: 'folded' }), policies: policiesField },
  limitedBy: ['config'],
  help: { synopsis: 'Maps a group to policies.' },
  read: {
    summary: 'Read the policies of a group',
    response: returns.settings({ policies: policiesField }),
    handler: async (_: Okta, { name }, { view }) => {
      const group = await groups.get(view, keyOf(name));
      return group && { data: { ...group } };
    },
  },
  update: {
    summary: 'Set the policies of a group',
    response: returns.empty,
    handler: (_: Okta, { name, policies }, { view }): undefined => {
      groups.put(view, keyOf(name), { policies: policyNames(policies) });
    },
  },
  delete: {
    summary: 'Delete the policy mapping of a group',
    response: returns.empty,
    handler: (_: Okta, { name }, { view }): undefined => {
      groups.delete(view, keyOf(name));
    },
  },
});

export const mappingPaths = [usersPath, userPath, groupsPath, groupPath];

/** What a user gets by name and by groups. @param found the groups that Okta tells */
export async function mappedTo(view: ReadableView, name: string, found: readonly string[]): Promise<User> {
  const user = await users.get(view, keyOf(name));
  const all = [...new Set([...(user?.groups ?? []), ...found])];
  const keys = [...(user?.groups ?? []).map(foldName), ...found.map(groupKey)].filter((key) => key !== undefined);
  const known = await Promise.all([...new Set(keys)].map((key) => groups.get(view, keyOf(key))));
  const policies = known.flatMap((group) => group?.policies ?? []);
  return { groups: all, policies: policyNames([...policies, ...(user?.policies ?? [])]) };
}

/** See `AuthMethodType.loginGrants`. */
export async function* loginGrants(_: unknown, view: ReadableView, path?: string): AsyncIterable<LoginGrant> {
  const config = await configs.get(view);
  const parameters = config?.parameters ?? NO_TOKEN_PARAMETERS;
  const keys = { keyOf, nameOf: (key: string): string => key.replaceAll('%2F', '/') };
  if (config) yield* configGrants(path, { parameters });
  yield* storedGrants(view, path, { type: 'group', records: groups, folder: 'groups/', ...keys }, ({ policies }) =>
    mappedGrant(parameters, policies),
  );
  yield* storedGrants(view, path, { type: 'user', records: users, folder: 'users/', ...keys }, async (user, name) => ({
    ...mappedGrant(parameters, (await mappedTo(view, name, [])).policies),
    alias: { name },
    groupAliases: user.groups,
  }));
}

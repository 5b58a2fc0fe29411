import {
  NO_TOKEN_PARAMETERS,
  collection,
  configGrants,
  definePath,
  field,
  listPath,
  mappedGrant,
  policyNames,
  returns,
  storedGrants,
} from '@coffer/sdk';
import type { LoginGrant, ReadableView } from '@coffer/sdk';
import type { Kerberos } from './kerberos.ts';
import { peopleConfig } from './config.ts';

/** What the members of a group of the directory get here, by the name that it has there. */
export const groups = collection<{ readonly policies: readonly string[] }>('group/');

export async function policiesOf(view: ReadableView, names: readonly string[]): Promise<readonly string[]> {
  const known = await Promise.all(names.filter((name) => name !== '').map((name) => groups.get(view, name)));
  return policyNames(known.flatMap((group) => group?.policies ?? []));
}

export const groupsPath = listPath(
  'groups',
  groups,
  'Lists the groups that are mapped to policies.',
  'List the groups',
);

const fields = {
  name: field.name('Name of the LDAP group; case-sensitive.'),
  policies: field.commaStrings('Policies for the members of the group.', { default: [], spelling: 'policy-name' }),
};

const settingsResponse = returns.settings(fields, ['name']);

export const groupPath = definePath('groups/:name+', {
  fields,
  limitedBy: ['config'],
  help: { synopsis: 'Maps a group to policies.' },
  read: {
    summary: 'Read the policies of a group',
    response: settingsResponse,
    handler: async (_: Kerberos, { name }, { view }) => {
      const group = await groups.get(view, name);
      return group && { data: { policies: group.policies } };
    },
  },
  update: {
    summary: 'Set the policies of a group',
    response: returns.empty,
    handler: (_: Kerberos, { name, policies }, { view }): undefined => {
      groups.put(view, name, { policies: policyNames(policies) });
    },
  },
  delete: {
    summary: 'Delete the policy mapping of a group',
    response: returns.empty,
    handler: (_: Kerberos, { name }, { view }): undefined => {
      groups.delete(view, name);
    },
  },
});

/** See `AuthMethodType.loginGrants`. */
export async function* loginGrants(_: unknown, view: ReadableView, path?: string): AsyncIterable<LoginGrant> {
  const config = await peopleConfig.get(view);
  const parameters = config?.parameters ?? NO_TOKEN_PARAMETERS;
  if (config) yield* configGrants(path, { parameters, path: 'config/ldap' });
  yield* storedGrants(view, path, { type: 'group', records: groups, folder: 'groups/' }, ({ policies }) =>
    mappedGrant(parameters, policies),
  );
}

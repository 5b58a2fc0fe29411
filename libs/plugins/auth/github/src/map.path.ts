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
  schema,
  storedGrants,
} from '@coffer/sdk';
import type { Collection, LoginGrant, ReadableView } from '@coffer/sdk';
import type { Github } from './github.ts';
import { configs } from './config.ts';

type Mapping = Collection<readonly string[]>;

const teams: Mapping = collection('team/');
const users: Mapping = collection('user/');
/** What stands under this name is for everybody whom the organization has. */
const EVERYBODY = 'default';

const namesResponse = returns.data({
  keys: schema.strings('The mapped names; absent if there are none.').optional(),
});

const mappingResponse = returns.data(
  {
    key: schema.string('Name of the team or user.'),
    value: schema.string('Its policies, comma-separated.'),
  },
  { optional: true },
);

const mapAt = (what: 'teams' | 'users', mapping: Mapping, one: string) => [
  definePath(`map/${what}`, {
    fields: {
      after: { ...pageFields.after, usedBy: ['read', 'list'] },
      limit: { ...pageFields.limit, usedBy: ['read', 'list'] },
    },
    help: { synopsis: `Lists the ${what} that are mapped to policies.` },
    read: {
      summary: `List the mapped ${what}`,
      response: namesResponse,
      handler: async (_: Github, page, { view }) =>
        listResponse(await mapping.list(view, '', pageOf(page))) ?? { data: {} },
    },
    list: {
      summary: `The ${what}`,
      response: returns.keys,
      handler: async (_: Github, page, { view }) => listResponse(await mapping.list(view, '', pageOf(page))),
    },
  }),
  definePath(`map/${what}/:key`, {
    fields: {
      key: field.name(`${one}. The mapping named "default" applies to all members.`, {
        spelling: 'folded',
        asWritten: true,
      }),
      value: field.commaStrings('Comma-separated policies.', {
        default: [],
        spelling: 'policy-name',
        asWritten: true,
      }),
    },
    help: { synopsis: `Maps ${what} to policies.` },
    exists: (_: Github, { key }, { view }) => mapping.has(view, foldName(key)),
    read: {
      summary: 'Read the policies',
      // A name without policies is no mistake, as in Vault.
      response: mappingResponse,
      handler: async (_: Github, { key }, { view }) => {
        const found = await mapping.get(view, foldName(key));
        return found ? { data: { key, value: found.join(',') } } : { status: 200 };
      },
    },
    update: {
      summary: 'Set the policies',
      response: returns.empty,
      handler: (_: Github, { key, value }, { view }): undefined => {
        // In the order and case that were sent: Terraform compares both.
        mapping.put(
          view,
          foldName(key),
          value.filter((name) => name !== ''),
        );
      },
    },
    delete: {
      summary: 'Delete the policies',
      response: returns.empty,
      handler: (_: Github, { key }, { view }): undefined => {
        mapping.delete(view, foldName(key));
      },
    },
  }),
];

export const mapPaths = [
  ...mapAt('teams', teams, 'Name or slug of a team'),
  ...mapAt('users', users, 'Login name of a user'),
];

/** What somebody gets by name and by teams. */
export async function policiesOf(
  view: ReadableView,
  login: string,
  teamNames: readonly string[],
): Promise<readonly string[]> {
  const keys = teamNames.map(groupKey).filter((key) => key !== undefined);
  const byTeam = [...new Set([EVERYBODY, ...keys])].map((name) => teams.get(view, name));
  const byName = [...new Set([EVERYBODY, foldName(login)])].map((name) => users.get(view, name));
  return policyNames((await Promise.all([...byTeam, ...byName])).flatMap((found) => found ?? []));
}

/** See `AuthMethodType.loginGrants`. */
export async function* loginGrants(_: unknown, view: ReadableView, path?: string): AsyncIterable<LoginGrant> {
  const config = await configs.get(view);
  const parameters = config?.parameters ?? NO_TOKEN_PARAMETERS;
  const common = await policiesOf(view, EVERYBODY, []);
  if (config) yield* configGrants(path, mappedGrant(parameters, common));
  yield* storedGrants(view, path, { type: 'group', records: teams, folder: 'map/teams/', keyOf: foldName }, (own) =>
    mappedGrant(parameters, [...common, ...own]),
  );
  const source = { type: 'user', records: users, folder: 'map/users/', keyOf: foldName } as const;
  yield* storedGrants(view, path, source, (own, name) => ({
    ...mappedGrant(parameters, [...common, ...own]),
    ...(name === EVERYBODY ? { type: 'group' } : { alias: { name } }),
  }));
}

import { IDS_MAX, definePath, field } from '@coffer/sdk';
import type { PathDeclaration, Response } from '@coffer/sdk';
import { entityById, entityByName } from '../entities.ts';
import { deleteGroup, groupById, groupByName } from '../group/groups.ts';
import type { StoredGroup } from '../group/records.ts';
import type { IdentityPathDeps } from '../identity-paths.ts';
import type { StoredEntity } from '../records.ts';
import { GROUP, METADATA, USER } from './attributes.ts';
import { discoveryPaths } from './discovery.path.ts';
import { describeDirectoryGroup, patchedGroup, saveDirectoryGroup, valuesOf as valuesOfGroup } from './groups.ts';
import type { GroupValues } from './groups.ts';
import { textsIn } from './patches.ts';
import { pathsOfGroup, pathsOfUser } from './reached-paths.ts';
import { scimGroups, scimUsers } from './records.ts';
import { resourcePaths } from './resource-paths.ts';
import type { ResourceKind } from './resources.ts';
import { ScimFault, answerScim, invalidValue } from './scim-answer.ts';
import { deleteUser, describeUser, metadataIn, patchedUser, saveUser, valuesOf as valuesOfUser } from './users.ts';
import type { UserValues } from './users.ts';

const userFields = {
  userName: field.string('Name of the entity.', { spelling: 'folded', asWritten: true }),
  externalId: field.string('ID assigned by the identity provider.'),
  active: field.bool('Whether tokens of the entity are valid. If omitted: true for a new user, else unchanged.'),
  [METADATA]: field.map('Metadata of the entity: `items`, each with `key` and `value`.'),
};

const users: ResourceKind<StoredEntity, UserValues, typeof userFields> = {
  place: 'Users',
  schema: USER,
  nameAttribute: 'username',
  index: scimUsers,
  byId: entityById,
  byName: entityByName,
  fields: userFields,
  sent: ({ userName = '', externalId, active, [METADATA]: extension }, before) => {
    if (userName === '') throw invalidValue('userName: expected a string');
    const metadata = extension ? metadataIn(extension.items) : (before?.metadata ?? {});
    return { userName, externalId, active: active ?? before?.active ?? true, metadata };
  },
  valuesOf: (_, __, entity) => valuesOfUser(entity),
  patched: patchedUser,
  save: saveUser,
  pathsOf: pathsOfUser,
  remove: deleteUser,
  describe: describeUser,
};

const groupFields = {
  displayName: field.string('Name of the group.', { spelling: 'folded', asWritten: true }),
  externalId: field.string('ID assigned by the identity provider.'),
  members: field.slice('Users in the group, each with its ID as `value`.', { default: [], itemsMax: IDS_MAX }),
};

const groups: ResourceKind<StoredGroup, GroupValues, typeof groupFields> = {
  place: 'Groups',
  schema: GROUP,
  nameAttribute: 'displayname',
  index: scimGroups,
  byId: groupById,
  byName: groupByName,
  fields: groupFields,
  sent: ({ displayName = '', externalId, members }) => {
    if (displayName === '') throw invalidValue('displayName: expected a string');
    return { displayName, externalId, members: new Set(textsIn('members', members, 'value')) };
  },
  valuesOf: valuesOfGroup,
  patched: patchedGroup,
  save: saveDirectoryGroup,
  pathsOf: pathsOfGroup,
  remove: (_, tx, group) => deleteGroup(tx, group),
  describe: describeDirectoryGroup,
};

/** Parts of the protocol that are optional, and that we do not have (RFC 7644, sections 3.4.3, 3.7 and 3.11). */
const ABSENT = new Set(['me', 'bulk', '.search', 'users/.search', 'groups/.search']);

/** What is nowhere else, told in the form of SCIM. */
const otherPath = definePath('scim/v2/:path+', {
  fields: { path: field.name('The requested path.') },
  help: { synopsis: 'Rejects all other SCIM paths.' },
  hidden: true,
  ...Object.fromEntries(
    (['read', 'update', 'patch', 'delete'] as const).map((operation) => [
      operation,
      {
        summary: 'Nothing',
        handler: (_: null, { path }: { readonly path: string }): Promise<Response> =>
          answerScim(() => {
            if (ABSENT.has(path.toLowerCase())) throw new ScimFault(501, `${path} is not supported`);
            throw new ScimFault(404, `${path} not found`);
          }),
      },
    ]),
  ),
});

/** SCIM 2.0 (RFC 7643, RFC 7644): directories say which users and groups there are. */
export const scimPaths = (deps: IdentityPathDeps): readonly PathDeclaration<null>[] => [
  ...resourcePaths(deps, users),
  ...resourcePaths(deps, groups),
  ...discoveryPaths(deps),
  otherPath,
];

/* A SCIM request obeys the rules for the entities and groups that it reaches. */
import type { OtherPath, PathLookup } from '@coffer/sdk';
import { entityByName } from '../entities.ts';
import { groupByName } from '../group/groups.ts';
import type { StoredGroup } from '../group/records.ts';
import { transactionOf } from '../identity-paths.ts';
import type { IdentityPathDeps } from '../identity-paths.ts';
import type { StoredEntity } from '../records.ts';
import { changedMembers, pathsOf, pathsOfEntities } from '../stored-paths.ts';
import { valuesOf } from './groups.ts';
import type { GroupValues } from './groups.ts';
import { scimClients } from './records.ts';
import type { UserValues } from './users.ts';

/** The caller is not known yet, so a new user reaches every entity that any client could adopt by this name. */
export async function pathsOfUser(
  { service }: IdentityPathDeps,
  before: StoredEntity | undefined,
  values: UserValues | undefined,
  lookup: PathLookup,
): Promise<readonly OtherPath[]> {
  if (before || !values) return pathsOf('entity', before, values?.userName);
  const tx = transactionOf(lookup);
  const { userName } = values;
  const namespaceId = lookup.request.namespace.id;
  const paths = [...pathsOf('entity', await entityByName(tx, namespaceId, userName), userName)];
  for (const [, { adoptsUsers, aliasMountAccessor }] of await scimClients.all(tx, namespaceId)) {
    if (!adoptsUsers || aliasMountAccessor === '') continue;
    const known = await service().findAlias(tx, namespaceId, aliasMountAccessor, userName);
    paths.push(...pathsOf('entity', known?.entity));
  }
  return paths;
}

export async function pathsOfGroup(
  _: IdentityPathDeps,
  before: StoredGroup | undefined,
  values: GroupValues | undefined,
  lookup: PathLookup,
): Promise<readonly OtherPath[]> {
  if (!values) return pathsOf('group', before);
  const tx = transactionOf(lookup);
  const group = before ?? (await groupByName(tx, lookup.request.namespace.id, values.displayName));
  const former = group?.scim && (await valuesOf(tx, group.scim.clientId, group));
  const changed = changedMembers(former?.members ?? [], values.members);
  return [...pathsOf('group', group, values.displayName), ...(await pathsOfEntities(changed, lookup))];
}

import { idIn } from '@coffer/core-records';
import type { RequestContext } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { entityById, entityByName, putEntity, putGroupIds } from './entities.ts';
import { isMarkedGone, unmarkGone } from './gone.ts';
import type { Gone } from './gone.ts';
import { removeAlias } from './group/alias-members.ts';
import { groupByAlias, groupByAliasId, groupByName, putGroup } from './group/groups.ts';
import { dropMember, memberIds } from './group/members.ts';
import type { StoredGroupAlias } from './group/records.ts';
import { transactionOf } from './identity-paths.ts';
import type { IdentityService } from './identity-service.ts';
import type { StoredEntity } from './records.ts';

/*
 * With `replace`, an import takes names and aliases from whoever has them: in the source they may have been swapped or
 * moved, and the other owner is replaced or removed next.
 */

/** Stops the cleanup after a group or auth method that was deleted, and is imported again. */
export async function bringBack(tx: Transaction, gone: Gone): Promise<void> {
  if (await isMarkedGone(tx, gone)) unmarkGone(tx, gone);
}

export const mountGone = (accessor: string, { request }: RequestContext): Gone => ({
  what: 'mount',
  id: idIn(request.namespace.id, accessor),
});

export async function freeEntityName(
  service: IdentityService,
  id: string,
  name: string,
  context: RequestContext,
): Promise<void> {
  const [tx, { namespace }] = [transactionOf(context), context.request];
  const holder = await entityByName(tx, namespace.id, name);
  if (holder && holder.id !== id) await putEntity(tx, { ...holder, name: service.newEntity(namespace).name }, holder);
}

export function dropEntityAlias(tx: Transaction, holder: StoredEntity, aliasId: string): Promise<void> {
  return putEntity(tx, { ...holder, aliases: holder.aliases.filter(({ id }) => id !== aliasId) }, holder);
}

export async function freeGroupName(
  service: IdentityService,
  id: string,
  name: string,
  context: RequestContext,
): Promise<void> {
  const [tx, { namespace }] = [transactionOf(context), context.request];
  const holder = await groupByName(tx, namespace.id, name);
  if (holder && holder.id !== id) await putGroup(tx, { ...holder, name: service.newGroup(namespace).name }, holder);
}

export async function freeGroupAlias(
  { id, mountAccessor, name }: Pick<StoredGroupAlias, 'id' | 'mountAccessor' | 'name'>,
  context: RequestContext,
): Promise<void> {
  const [tx, { id: namespaceId }] = [transactionOf(context), context.request.namespace];
  const named = await groupByAlias(tx, namespaceId, mountAccessor, name);
  if (named) await removeAlias(tx, named);
  const holder = await groupByAliasId(tx, namespaceId, id);
  if (holder) await removeAlias(tx, holder);
}

/** @returns the members of an external group that stay */
export async function dropOtherMembers(
  tx: Transaction,
  groupId: string,
  wanted: ReadonlySet<string>,
): Promise<ReadonlySet<string>> {
  const present = await memberIds(tx, groupId);
  for (const id of present.filter((each) => !wanted.has(each))) {
    await dropMember(tx, groupId, id);
    const entity = await entityById(tx, id);
    const groupIds = entity?.groupIds.filter((other) => other !== groupId) ?? [];
    if (entity) putGroupIds(tx, entity, groupIds);
  }
  return new Set(present.filter((each) => wanted.has(each)));
}

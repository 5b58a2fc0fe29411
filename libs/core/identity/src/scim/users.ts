import type { RequestContext } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { checkMetadata } from '../check-metadata.ts';
import { entityByName, putEntity } from '../entities.ts';
import { isMountGone } from '../entity-alias.path.ts';
import { changedEntity } from '../entity.path.ts';
import { groupsById } from '../group/groups.ts';
import { transactionOf } from '../identity-paths.ts';
import type { IdentityPathDeps } from '../identity-paths.ts';
import type { IndexReader } from '../reader.ts';
import type { StoredAlias, StoredEntity } from '../records.ts';
import { METADATA, USER, selected } from './attributes.ts';
import type { Resource, Wanted } from './attributes.ts';
import { locationOf, metaOf } from './directory.ts';
import { formerOwner, isDisabledByOperator, recordDeletedUser, recordFormerLogins } from './former-logins.ts';
import { booleanOf, textOf, textsIn } from './patches.ts';
import type { Patch } from './patches.ts';
import { scimUsers } from './records.ts';
import type { ScimClient } from './records.ts';
import { ScimFault } from './scim-answer.ts';

/** What a directory says of a user. */
export interface UserValues {
  readonly userName: string;
  readonly externalId: string | undefined;
  readonly active: boolean;
  readonly metadata: Readonly<Record<string, string>>;
}

export const valuesOf = (entity: StoredEntity): UserValues => ({
  userName: entity.name,
  externalId: entity.scim?.externalId,
  active: isDisabledByOperator(entity) ? !entity.scim?.isAlsoInactive : !entity.disabled,
  metadata: entity.metadata ?? {},
});

/** The pairs of Vault's extension. @throws ScimFault */
export function metadataIn(items: unknown): Readonly<Record<string, string>> {
  const keys = textsIn(METADATA, items, 'key');
  const values = textsIn(METADATA, items, 'value');
  return Object.fromEntries(keys.map((key, at) => [key, values[at] ?? '']));
}

/** Directories also send what we do not keep (names, addresses): that is passed over. @throws ScimFault */
export function patchedUser(values: UserValues, patch: Patch): UserValues {
  const isRemoved = patch.operation === 'remove';
  switch (patch.attribute) {
    case 'username':
      if (isRemoved) throw new ScimFault(400, 'userName cannot be removed', 'mutability');
      return { ...values, userName: textOf(patch) };
    case 'externalid':
      return { ...values, externalId: isRemoved ? undefined : textOf(patch) };
    case 'active':
      return { ...values, active: isRemoved ? values.active : booleanOf(patch) };
    case METADATA.toLowerCase(): {
      if (isRemoved) return { ...values, metadata: {} };
      const { value } = patch;
      const pairs = metadataIn(Array.isArray(value) ? value : (value as { readonly items?: unknown } | null)?.items);
      const metadata = patch.operation === 'add' ? { ...values.metadata, ...pairs } : pairs;
      // The next change copies them.
      checkMetadata(metadata);
      return { ...values, metadata };
    }
    default:
      return values;
  }
}

/** Makes a user, or changes `before`. @throws ScimFault; RequestError `bad-request` */
export async function saveUser(
  deps: IdentityPathDeps,
  client: ScimClient,
  values: UserValues,
  before: StoredEntity | undefined,
  context: RequestContext,
): Promise<StoredEntity> {
  const tx = transactionOf(context);
  const { userName, externalId, active, metadata } = values;
  const known = before ?? (await adopted(deps, client, userName, context));
  const start = known ?? deps.service().newEntity(context.request.namespace);
  await refuseTaken(tx, client, values, start);
  const isBarred = isDisabledByOperator(start);
  const { aliasMountAccessor: mountAccessor } = client;
  // An operator may have changed the user's alias: that is not undone, and must not make a deactivation fail.
  const keepsAliases = active
    ? before?.name === userName && before.aliases.some((alias) => alias.mountAccessor === mountAccessor)
    : before?.name.toLowerCase() === userName.toLowerCase();
  const entity: StoredEntity = {
    ...changedEntity(start, { name: userName, metadata, policies: undefined, disabled: isBarred || !active }, context),
    aliases: keepsAliases ? start.aliases : await aliasesOf(deps, client, userName, start, context),
    scim: {
      clientId: client.id,
      ...(externalId === undefined ? {} : { externalId }),
      ...(!active && (isBarred ? { isAlsoInactive: true } : { isInactive: true })),
    },
  };
  await putEntity(tx, entity, known);
  scimUsers.enter(tx, entity, known);
  const ends = before !== undefined && mountAccessor !== '' && (!active || before.name !== userName);
  const ended = ends ? [before.name, userName] : [];
  const logins = ended.map((name) => ({ mountAccessor, name: deps.service().spelled(mountAccessor, name) }));
  recordFormerLogins(tx, start, entity, logins);
  if (entity.disabled && known?.disabled === false) await deps.service().revokeLeasesWithDuplicates(tx, entity);
  return entity;
}

/** Deletes a user at the directory's request. Its duplicates are disabled, since logins would still reach them. */
export async function deleteUser({ service }: IdentityPathDeps, tx: Transaction, user: StoredEntity): Promise<void> {
  for (const duplicate of await service().duplicates(tx, user)) {
    if (duplicate.scim || duplicate.disabled) continue;
    await putEntity(tx, { ...duplicate, disabled: true }, duplicate);
    service().revokeLeases(tx, duplicate);
  }
  if (!isDisabledByOperator(user)) recordDeletedUser(tx, user);
  await service().removeUser(tx, user);
}

/** Somebody who was here before the directory, or whom it deleted while an operator had them disabled. */
async function adopted(
  { service }: IdentityPathDeps,
  { id, adoptsUsers, aliasMountAccessor }: ScimClient,
  userName: string,
  context: RequestContext,
): Promise<StoredEntity | undefined> {
  const tx = transactionOf(context);
  const { id: namespaceId } = context.request.namespace;
  const named = await entityByName(tx, namespaceId, userName);
  if (named?.disabled && !named.scim && named.formerScimClientId === id) return named;
  if (!adoptsUsers) return undefined;
  const found =
    named ??
    (aliasMountAccessor === ''
      ? undefined
      : (await service().findAlias(tx, namespaceId, aliasMountAccessor, userName))?.entity);
  return found?.scim ? undefined : found;
}

const ADOPTION = 'set allow_user_adoption on the SCIM client to adopt it';

const taken = (what: string): ScimFault => new ScimFault(409, what, 'uniqueness');

/** @throws ScimFault 409 */
async function refuseTaken(
  tx: Transaction,
  client: ScimClient,
  { userName, externalId }: UserValues,
  { id, namespaceId }: StoredEntity,
): Promise<void> {
  const holder = await entityByName(tx, namespaceId, userName);
  if (holder && holder.id !== id)
    throw taken(
      holder.scim
        ? `userName: a user named "${userName}" already exists`
        : `userName: an entity named "${userName}" already exists; ${ADOPTION}`,
    );
  const other = externalId === undefined ? undefined : await scimUsers.idByExternalId(tx, client.id, externalId);
  if (other !== undefined && other !== id) throw taken(`externalId is already used by user ${other}`);
}

/** The alias by which the user logs in has the name of the user. @throws ScimFault 409 */
async function aliasesOf(
  deps: IdentityPathDeps,
  { aliasMountAccessor: accessor, adoptsUsers }: ScimClient,
  userName: string,
  { id, namespaceId, aliases }: StoredEntity,
  context: RequestContext,
): Promise<readonly StoredAlias[]> {
  if (accessor === '' || (await isMountGone(deps, accessor, context))) return aliases;
  const { service } = deps;
  const holders = await service().findAliases(transactionOf(context), namespaceId, accessor, userName);
  if (holders.some(({ entity }) => entity.id === id)) return aliases;
  const [holder] = holders;
  if (holder) {
    const text = `userName: the login name "${userName}" belongs to entity ${holder.entity.id}`;
    throw taken(adoptsUsers || holder.entity.scim ? text : `${text}; ${ADOPTION}`);
  }
  const login = { mountAccessor: accessor, name: service().spelled(accessor, userName) };
  const former = await formerOwner(transactionOf(context), namespaceId, login);
  if (former?.entity && former.id !== id && isDisabledByOperator(former.entity))
    throw taken(`userName: the login name "${userName}" belonged to entity ${former.id}, which an operator disabled`);
  const own = aliases.find(({ mountAccessor }) => mountAccessor === accessor);
  if (!own) return [...aliases, service().newAlias(accessor, userName, {})];
  const renamed = {
    ...own,
    displayName: userName,
    name: login.name,
    updatedMs: context.nowMs,
  };
  return aliases.map((alias) => (alias === own ? renamed : alias));
}

export async function describeUser(
  deps: IdentityPathDeps,
  reader: IndexReader,
  entity: StoredEntity,
  context: RequestContext,
  isWanted: Wanted,
): Promise<Resource> {
  const { userName, externalId, metadata } = valuesOf(entity);
  const items = Object.entries(metadata).map(([key, value]) => ({ key, value }));
  const groups = isWanted('groups') ? await groupsById(reader, entity.groupIds) : [];
  const own = groups.filter(({ scim }) => scim && scim.clientId === entity.scim?.clientId);
  return selected(isWanted, {
    schemas: items.length > 0 ? [USER, METADATA] : [USER],
    id: entity.id,
    ...(externalId === undefined ? {} : { externalId }),
    userName,
    active: !entity.disabled,
    groups: own.map(({ id, name }) => ({
      value: id,
      $ref: locationOf(deps, context, `Groups/${id}`),
      display: name,
    })),
    ...(items.length > 0 ? { [METADATA]: { items } } : {}),
    meta: metaOf('User', locationOf(deps, context, `Users/${entity.id}`), entity),
  });
}

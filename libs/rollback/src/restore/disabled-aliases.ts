/* A disabled entity blocks only the logins of its aliases, so a restore gives it those that it has got since. */
import type { MountEntry } from '@coffer/core-api';
import { mountRecordKey } from '@coffer/core-mounts';
import {
  BLOCKED_LOGINS,
  entitiesByAlias,
  entityAliases,
  entityKey,
  entityOfToken,
  wasDeletedByDirectory,
} from '@coffer/core-parts';
import type { BlockedLogins } from '@coffer/core-parts';
import { isRecordOf, namespaceIdOf, placeOf } from '@coffer/core-records';
import { prefixOf } from '@coffer/core-router';
import { hasLostDeletionNotes, isDeletionNote } from '@coffer/sdk';
import type { ComparedView, LostObject } from '@coffer/sdk';
import type { ComparedStates } from '../comparison/compared-states.ts';
import type { Difference } from '../comparison/differences.ts';
import { inTurns } from '../comparison/in-turns.ts';
import type { PresentState } from '../comparison/present-state.ts';
import type { RecordDescriber } from '../comparison/record-describer.ts';
import { disabledEntity, wasDisabled } from './deleted-entities.ts';
import type { Found } from './deleted-entities.ts';
import { withNewEntity } from './restore-requests.ts';

type Alias = BlockedLogins['aliases'][number];

/** Stands for a record that neither state has. */
const ABSENT: Difference = { isInReplaced: false, surviving: undefined, isFromBeforeFork: false };

/** Returns the mount of an alias if the snapshot lacks it. */
async function newerMountOf(
  present: PresentState,
  states: ComparedStates,
  { mountAccessor }: Alias,
): Promise<MountEntry | undefined> {
  const mount = present.mounts.values().find(({ accessor }) => accessor === mountAccessor);
  return mount && !(await states.views('').surviving.getJson(mountRecordKey(mount))) ? mount : undefined;
}

/** It cannot be repeated if the snapshot lacks the alias's auth method, or gives the entity another alias there. */
async function disabledAlias(
  present: PresentState,
  states: ComparedStates,
  entityId: string,
  alias: Alias,
): Promise<LostObject> {
  const { name, mountAccessor } = alias;
  const { aliases = [] } = (await entityOfToken(states.views('').surviving, entityId)) ?? {};
  const hasOtherAlias = aliases.some((other) => other.mountAccessor === mountAccessor && other.name !== name);
  const isRejected = hasOtherAlias || (await newerMountOf(present, states, alias)) !== undefined;
  const body = { name, mount_accessor: mountAccessor, canonical_id: entityId };
  return {
    type: 'entity-alias',
    name,
    change: 'disabled',
    impact: 'access',
    details: body,
    remedy: 'Its logins are accepted again. Give it to a disabled entity, or delete its user.',
    repeat: isRejected ? undefined : { method: 'POST', path: 'entity-alias', body },
  };
}

async function holdersOf(
  state: ComparedView,
  namespaceId: string,
  { name, mountAccessor }: Alias,
): ReturnType<typeof entitiesByAlias> {
  const isSame = (alias: Alias): boolean => alias.mountAccessor === mountAccessor && alias.name === name;
  const candidates = await entitiesByAlias(state, namespaceId, mountAccessor, name);
  return candidates.filter(({ aliases }) => aliases.some(isSame));
}

/** Whether the snapshot would accept a login with this alias, even after its entities have been disabled again. */
async function isUnblocked(
  present: PresentState,
  states: ComparedStates,
  describer: RecordDescriber,
  namespaceId: string,
  alias: Alias,
): Promise<boolean> {
  const { replaced, surviving } = states.views('');
  const newerMount = await newerMountOf(present, states, alias);
  if (newerMount) return describer.hasPredecessor(newerMount);
  for (const holder of await holdersOf(surviving, namespaceId, alias))
    if (holder.disabled || (await wasDisabled(replaced, holder.id))) return false;
  return true;
}

/** Finds the aliases that lead to a disabled entity now, but not in the snapshot. Repeat them after the entities. */
export async function* aliasesOfDisabledEntities(
  present: PresentState,
  states: ComparedStates,
  describer: RecordDescriber,
): AsyncGenerator<Found> {
  for await (const [recordKey, ofEntity] of inTurns(states.differences)) {
    if (!ofEntity.isInReplaced || !isRecordOf(recordKey, 'sys/identity/entity/')) continue;
    const id = recordKey.slice(recordKey.lastIndexOf('/') + 1);
    const entity = await entityOfToken(states.views('').replaced, id);
    if (!entity?.disabled) continue;
    const namespaceId = namespaceIdOf(id);
    for (const alias of entity.aliases) {
      if (!(await isUnblocked(present, states, describer, namespaceId, alias))) continue;
      // A request is sent only while its record is unchanged, and the entity's record changes when it is disabled.
      const key = entityAliases.idKey(namespaceId, alias.id);
      const difference = states.differences.get(key) ?? ofEntity;
      const object = await disabledAlias(present, states, id, alias);
      yield { object, place: await describer.locate(recordKey), key, difference };
    }
  }
}

/** Whether another entity of the present state decides on the logins of the snapshot's user with this alias. */
async function hasNextEntity(
  present: PresentState,
  states: ComparedStates,
  namespaceId: string,
  alias: Alias,
): Promise<boolean> {
  const { replaced } = states.views('');
  const holders = await holdersOf(replaced, namespaceId, alias);
  if (holders.length === 0) return false;
  if (holders.some(({ disabled }) => disabled)) return true;
  const entry = present.mounts.values().find(({ accessor }) => accessor === alias.mountAccessor);
  const type = await present.typeOf(entry);
  if (!entry || !type) return true;
  // After the deletion of a user, the name is that of another person.
  const mount = { entry, type, prefix: prefixOf(entry) };
  const user = { type: 'user', name: alias.name } as const;
  const deletion = await present.services.tokens.withdrawals.deletionOf(replaced, mount, user);
  return !deletion || !states.differences.has(deletion.key);
}

/** As `aliasesOfDisabledEntities`, for entities that were then deleted. It also creates one that the snapshot lacks. */
export async function* aliasesOfDeletedEntities(
  present: PresentState,
  states: ComparedStates,
  describer: RecordDescriber,
): AsyncGenerator<Found> {
  const { replaced, surviving } = states.views('');
  for await (const recordKey of inTurns(states.differences.keys())) {
    const isNote = isRecordOf(recordKey, BLOCKED_LOGINS) && isDeletionNote(recordKey);
    const blocked = isNote && (await replaced.getJson<BlockedLogins>(recordKey));
    if (!blocked || (await states.isEqual(recordKey))) continue;
    const { id } = blocked;
    // The records that block a directory's former users are kept.
    if ((await entityOfToken(replaced, id)) || (await wasDeletedByDirectory(replaced, id))) continue;
    const namespaceId = namespaceIdOf(id);
    const place = await describer.locate(recordKey);
    let isMissing = (await entityOfToken(surviving, id)) === undefined;
    for (const alias of blocked.aliases) {
      if (!(await isUnblocked(present, states, describer, namespaceId, alias))) continue;
      if (await hasNextEntity(present, states, namespaceId, alias)) continue;
      const entity = isMissing && (await withNewEntity(disabledEntity(id, blocked.name), surviving));
      if (entity) yield { object: entity, place, key: entityKey(id), difference: ABSENT };
      isMissing = false;
      const key = entityAliases.idKey(namespaceId, alias.id);
      const difference = states.differences.get(key) ?? ABSENT;
      yield { object: await disabledAlias(present, states, id, alias), place, key, difference };
    }
  }
}

/** Whether `aliasesOfDeletedEntities` misses some, because later deletions have replaced their notes. */
export async function hasLostBlockedLogins({ namespaces }: PresentState, states: ComparedStates): Promise<boolean> {
  for await (const { id } of inTurns(namespaces))
    if (await hasLostDeletionNotes(states.views(''), placeOf(id) + BLOCKED_LOGINS)) return true;
  return false;
}

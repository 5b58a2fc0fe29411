/* A disabled entity blocks only the logins of its aliases, so a restore gives it those that it has got since. */
import { mountRecordKey } from '@coffer/core-mounts';
import { entitiesByAlias, entityAliases, entityOfToken } from '@coffer/core-parts';
import { isRecordOf, namespaceIdOf } from '@coffer/core-records';
import type { LostObject } from '@coffer/sdk';
import type { ComparedStates } from '../comparison/compared-states.ts';
import { inTurns } from '../comparison/in-turns.ts';
import type { PresentState } from '../comparison/present-state.ts';
import type { RecordDescriber } from '../comparison/record-describer.ts';
import { wasDisabled } from './deleted-entities.ts';
import type { Found } from './deleted-entities.ts';

interface Alias {
  readonly name: string;
  readonly mountAccessor: string;
}

const disabledAlias = ({ name, mountAccessor }: Alias, entityId: string): LostObject => {
  const body = { name, mount_accessor: mountAccessor, canonical_id: entityId };
  return {
    type: 'entity-alias',
    name,
    change: 'disabled',
    impact: 'access',
    details: body,
    remedy: 'Its logins are accepted again. Give it to a disabled entity, or delete its user.',
    repeat: { method: 'POST', path: 'entity-alias', body },
  };
};

/** Whether the snapshot would accept a login with this alias, even after its entities have been disabled again. */
async function isUnblocked(
  present: PresentState,
  states: ComparedStates,
  describer: RecordDescriber,
  namespaceId: string,
  { name, mountAccessor }: Alias,
): Promise<boolean> {
  const { replaced, surviving } = states.views('');
  const mount = present.mounts.values().find(({ accessor }) => accessor === mountAccessor);
  if (mount && !(await surviving.getJson(mountRecordKey(mount)))) return describer.hasPredecessor(mount);
  for (const holder of await entitiesByAlias(surviving, namespaceId, mountAccessor, name)) {
    const hasAlias = holder.aliases.some((alias) => alias.mountAccessor === mountAccessor && alias.name === name);
    if (hasAlias && (holder.disabled || (await wasDisabled(replaced, holder.id)))) return false;
  }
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
      yield { object: disabledAlias(alias, id), place: await describer.locate(recordKey), key, difference };
    }
  }
}

/*
 * Withdrawals that only a restore repeats. After a failover, the new primary may have built on the withdrawn object, so
 * an operator decides. A restored state serves nobody until they are done.
 */
import { mountRecordKey } from '@coffer/core-mounts';
import { hasNamespaceIn } from '@coffer/core-namespaces';
import { BATCH_KEY_TYPE, entityByName, entityOfToken } from '@coffer/core-parts';
import { namespaceIdOf } from '@coffer/core-records';
import type { ComparedView, LostObject } from '@coffer/sdk';
import type { ComparedStates } from '../replication/lost-writes/compared-states.ts';
import type { PresentState } from '../replication/lost-writes/present-state.ts';

/** What the requests of one restore depend on. */
export interface RestoreFacts {
  readonly present: PresentState;
  readonly states: ComparedStates;
  /** The snapshot has a derivation key that has been replaced since. */
  readonly hasFormerDerivationKey: boolean;
}

/** The rotation also retires all batch token keys. */
const DERIVATION_KEY: LostObject = {
  type: 'derivation-key',
  name: 'rotate/derivation-key',
  change: 'rotated',
  impact: 'access',
  remedy: 'Run "coffer operator derivation-key -rotate".',
  repeat: { method: 'POST', path: 'rotate/derivation-key' },
};

async function hasMount(restored: ComparedView, present: PresentState, accessor: string): Promise<boolean> {
  const entry = present.mounts.values().find((mount) => mount.accessor === accessor);
  return entry !== undefined && (await restored.getJson(mountRecordKey(entry))) !== undefined;
}

/** Creates a disabled entity that the snapshot lacks. Otherwise the next login would create it enabled. */
async function withNewEntity(object: LostObject, { present, states }: RestoreFacts): Promise<LostObject | undefined> {
  const { former, current: restored } = states.views('');
  const id = String(object.details?.id);
  const namespaceId = namespaceIdOf(id);
  const entity = await entityOfToken(former, id);
  if (!entity || !(await hasNamespaceIn(restored, namespaceId))) return undefined;
  const aliases = [];
  for (const { name, mountAccessor } of entity.aliases) {
    if (await hasMount(restored, present, mountAccessor)) aliases.push({ name, mount_accessor: mountAccessor });
  }
  const isNameTaken = (await entityByName(restored, namespaceId, entity.name)) !== undefined;
  const [uuid] = id.split('.');
  // An alias that has moved to this entity moves again, or its logins would be accepted.
  const body = { id: uuid, name: isNameTaken ? undefined : entity.name, aliases, disabled: true, replace: true };
  return { ...object, repeat: { method: 'POST', path: 'entity/import', body }, resolvedBy: { member: 'disabled' } };
}

/** Returns an object with the request that a restore sends, or undefined if the snapshot gives no access back. */
export async function withRestoreRequest(object: LostObject, facts: RestoreFacts): Promise<LostObject | undefined> {
  if (object.repeatAfterRestore) return { ...object, repeat: object.repeatAfterRestore };
  if (object.type === BATCH_KEY_TYPE)
    return facts.hasFormerDerivationKey ? DERIVATION_KEY : { ...object, survivesRestore: true };
  const isNewDisabledEntity = object.type === 'entity' && object.change === 'disabled' && !object.repeat;
  return isNewDisabledEntity ? withNewEntity(object, facts) : object;
}

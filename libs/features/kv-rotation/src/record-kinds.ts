/* What a restore, or a failover that lost writes, has done to rotations. */
import type { Comparison, PartRecordKinds, SearchedPartRecords } from '@coffer/core-api';
import { DERIVED, lostVersions, recordsAt } from '@coffer/sdk';
import type { LostObject, LostRecord, ValueHolder } from '@coffer/sdk';
import { INDEXES_PREFIX, RECORDS_PREFIX } from './rotation-store.ts';
import type { Rotation } from './rotation.ts';
import { ROTATIONS_PATH } from './secret-rotations.ts';

/** The IDs that may be valid at the provider. */
function idsOf(rotation: Rotation | undefined): readonly string[] {
  const formerIds = rotation?.formerValues.filter(({ hasId }) => hasId).map(({ id }) => id) ?? [];
  return rotation?.current ? [rotation.current.id, ...formerIds] : formerIds;
}

const settingsOf = ({ endpoint, keys, periodSeconds, overlapSeconds, isUnset }: Rotation): string =>
  JSON.stringify([endpoint, keys, periodSeconds, overlapSeconds, isUnset]);

async function lostRotation(record: LostRecord, { replacedMounts }: Comparison): Promise<LostObject | undefined> {
  const [lost, kept] = await lostVersions<Rotation>(record);
  const rotation = lost ?? kept;
  if (!rotation) return undefined;
  const mount = replacedMounts.values().find(({ accessor }) => accessor === rotation.accessor);
  const name = (mount?.path ?? `${rotation.accessor}/`) + rotation.name;
  const object = { type: 'secret-rotation', name, change: record.change };

  const known = idsOf(kept);
  const ids = idsOf(lost).filter((id) => !known.includes(id));
  if (ids.length > 0) {
    const first = kept ? 'The secret may hold revoked values.' : 'Move its secret or set its rotation again.';
    const remedy =
      `${first} Run "coffer kv rotation now". Once applications have read the new version, revoke each of these ` +
      'IDs with "coffer kv rotation revoke -id=ID".';
    return { ...object, change: kept ? 'rotated' : 'created', impact: 'external', details: { ids }, remedy };
  }
  if (!kept) return { ...object, impact: 'review', remedy: 'Set it again if it is needed.' };
  if (lost && settingsOf(lost) === settingsOf(kept)) return undefined;
  return { ...object, impact: 'access', remedy: 'Its earlier endpoint supplies values again. Set or unset it again.' };
}

async function* endpointsIn(records: SearchedPartRecords): AsyncGenerator<ValueHolder> {
  for await (const [, { accessor, name, endpoint }] of recordsAt<Rotation>(records))
    yield { kind: 'setting', path: ROTATIONS_PATH + records.mountPathOf(accessor) + name, record: endpoint };
}

export const rotationRecordKinds: PartRecordKinds = {
  [RECORDS_PREFIX]: { describe: lostRotation, search: { holders: endpointsIn } },
  [INDEXES_PREFIX]: DERIVED,
};

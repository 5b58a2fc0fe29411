/* What a restore, or a failover that lost writes, has done to rotations. */
import { lostVersions } from '@coffer/sdk';
import type { LostObject, LostRecord, LostRecordDescribers } from '@coffer/sdk';
import { INDEXES_PREFIX, RECORDS_PREFIX } from './rotation-store.ts';
import type { Rotation } from './rotation.ts';

/** The IDs that may be valid at the provider. */
function idsOf(rotation: Rotation | undefined): readonly string[] {
  const formerIds = rotation?.formerValues.filter(({ hasId }) => hasId).map(({ id }) => id) ?? [];
  return rotation?.current ? [rotation.current.id, ...formerIds] : formerIds;
}

const settingsOf = ({ endpoint, keys, periodSeconds, overlapSeconds, isUnset }: Rotation): string =>
  JSON.stringify([endpoint, keys, periodSeconds, overlapSeconds, isUnset]);

async function lostRotation(record: LostRecord, mountPathOf: MountPaths): Promise<LostObject | undefined> {
  const [lost, kept] = await lostVersions<Rotation>(record);
  const rotation = lost ?? kept;
  if (!rotation) return undefined;
  const name = (mountPathOf(rotation.accessor) ?? `${rotation.accessor}/`) + rotation.name;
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

type MountPaths = (accessor: string) => string | undefined;

/** Describes the records of rotations in a report of lost writes. */
export const lostRotationRecords = (mountPathOf: MountPaths): LostRecordDescribers => ({
  [INDEXES_PREFIX]: null,
  [RECORDS_PREFIX]: (record) => lostRotation(record, mountPathOf),
});

import type { LostRecord, LostObject, LostRecordDescribers } from '@coffer/sdk';
import { DUE_PREFIX } from './association-store.ts';
import { SYNC_PREFIX, associations, leftCopies, names, sources } from './records.ts';
import type { Association } from './records.ts';

/** The `sourceId` under which the other side has the association, if one side has moved its secret. */
async function movedTo({ key, name, change, replaced, surviving }: LostRecord): Promise<string | undefined> {
  const [own, other] = change === 'created' ? [replaced, surviving] : [surviving, replaced];
  const [prefix, destination] = [key.slice(0, -associations.key(name).length), name.split('/', 2).join('/')];
  const association = await own.getJson<Association>(key);
  for (const copy of association?.copies ?? []) {
    const source = await other.getJson<string>(prefix + names.key(`${destination}/${copy.name}`));
    if (source === undefined) continue;
    const holder = await other.getJson<Association>(prefix + associations.key(`${destination}/${source}`));
    if (holder?.id === association?.id) return source;
  }
  return undefined;
}

/** Each attempt changes the record, and resuming checks those copies again. */
async function lostAssociation(record: LostRecord): Promise<LostObject | undefined> {
  const { name, change } = record;
  if (change === 'changed') return undefined;
  const object = { type: 'sync-association', name, change };
  const source = await movedTo(record);
  if (source !== undefined) {
    if (change === 'created') return undefined;
    const remedy = 'Move its secret again. Deleting the secret instead would delete its copies.';
    return { ...object, name: `${name} moved to ${source}`, change: 'changed', impact: 'access', remedy };
  }
  if (change === 'deleted')
    return { ...object, impact: 'access', remedy: 'Remove it again, or the destination receives later values.' };
  const association = await record.replaced.getJson<Association>(record.key);
  return {
    ...object,
    impact: 'external',
    details: { copies: association?.copies.map((copy) => copy.name) },
    remedy: 'Set it again with adopt=true, or delete its copies at the destination.',
  };
}

/** Describes the records of secrets sync in a report of lost writes. */
export const lostSyncRecords: LostRecordDescribers = {
  [DUE_PREFIX]: null,
  [SYNC_PREFIX + leftCopies.prefix]: null,
  [SYNC_PREFIX + names.prefix]: null,
  [SYNC_PREFIX + sources.prefix]: null,
  [SYNC_PREFIX + associations.prefix]: lostAssociation,
};

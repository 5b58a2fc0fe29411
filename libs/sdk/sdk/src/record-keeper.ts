/* A restore rolls back what people wrote. A keeper carries over what must not go back, into the same atomic switch. */
import { isDeepStrictEqual } from 'node:util';
import type { MaybePromise } from '@coffer/kernel';
import type { Collection } from './collection.ts';
import type { Tasks } from './engine.ts';
import type { ReadableView, StorageView } from './storage-view.ts';

/** A record that differs between the present state and the snapshot. Either may lack it. */
export interface DifferingRecord {
  /** In both views. */
  readonly key: string;
  /** The key without the prefix that its kind is declared for. */
  readonly name: string;
  /** The present state, which has been in contact with other systems after the snapshot. */
  readonly replaced: ReadableView;
  /** The snapshot, with what has been kept so far. Whatever is written here is installed with it. */
  readonly surviving: StorageView;
  /** Schedules tasks in the surviving state. */
  readonly tasks: Tasks;
  /** The replaced state has grown out of the snapshot. Only then was a credential that it lacks withdrawn since. */
  readonly isDescendant: boolean;
  readonly nowMs: number;
}

export type KeptViews = Pick<DifferingRecord, 'replaced' | 'surviving'>;

/** An entry in the report of a restore. It must hold no secret. */
export interface KeptObject {
  readonly type: string;
  readonly name: string;
}

/**
 * Changes nothing but `surviving`, since a dry run calls it too. Keepers run in the order of the records' keys.
 *
 * @returns what the report should name as kept
 */
export type RecordKeeper<R = unknown> = (
  record: DifferingRecord,
  restore: R,
) => MaybePromise<KeptObject | undefined | void>;

/** Keeps a record as it is now. One that has been deleted comes back with the snapshot. */
export async function keepPresent({
  key,
  replaced,
  surviving,
}: KeptViews & Pick<DifferingRecord, 'key'>): Promise<void> {
  const value = await replaced.get(key);
  if (value) surviving.put(key, value);
}

/** As `keepPresent`, for a record that withdraws access. Another history's withdrawal may not apply to the snapshot. */
export async function keepWithdrawal(record: DifferingRecord): Promise<void> {
  if (record.isDescendant) await keepPresent(record);
}

/** Keeps a single-use record deleted, such as an invitation. Another history may never have had it. */
export async function keepDeletion({ key, replaced, surviving, isDescendant }: DifferingRecord): Promise<void> {
  if (isDescendant && !(await replaced.get(key))) surviving.delete(key);
}

/**
 * Stores the snapshot's JSON record with some members of the present one.
 *
 * @returns whether that differs from the snapshot's
 */
export async function putMerged(record: DifferingRecord, merged: object): Promise<boolean> {
  const { key, replaced, surviving } = record;
  const stored: unknown = JSON.parse(JSON.stringify(merged));
  const isSameAs = async (view: ReadableView): Promise<boolean> =>
    isDeepStrictEqual(stored, structuredClone(await view.getJson(key)));
  if (await isSameAs(surviving)) return false;
  // With the same bytes on both sides, the report does not list the record as rolled back.
  if (await isSameAs(replaced)) await keepPresent(record);
  else surviving.putJson(key, merged);
  return true;
}

/**
 * Returns the keeper of a login credential that is part of a record, such as a role's challenge. The record's other
 * members are rolled back.
 *
 * @param type names it in the report
 * @param credentialOf returns the members to keep; undefined if the two records stand for different users
 */
export function keepCredential<T extends object>(
  type: string,
  records: Pick<Collection<T>, 'get'>,
  credentialOf: (present: T, saved: T) => Partial<T> | undefined,
): RecordKeeper {
  return async (record) => {
    const { name, replaced, surviving } = record;
    const present = await records.get(replaced, name);
    const saved = await records.get(surviving, name);
    const credential = present && saved && credentialOf(present, saved);
    if (!credential) return undefined;
    return (await putMerged(record, { ...saved, ...credential })) ? { type, name } : undefined;
  };
}

import type { RestoreContext } from '@coffer/core-api';
import { namespaceIdOf } from '@coffer/core-records';
import { keepPresent } from '@coffer/sdk';
import type { DifferingRecord, KeptObject, ReadableView } from '@coffer/sdk';
import { readConfig } from './records.ts';
import type { EnrolledKey } from './records.ts';

const MAY_BE_DESTROYED = 'MFA keys that only the snapshot has may have been destroyed since';

/** Whether one side has the method and the entity of a key. The key of a deleted one comes back with it. */
async function hasOwners(state: ReadableView, name: string, { hasEntity }: RestoreContext): Promise<boolean> {
  const methodId = name.slice(0, name.indexOf('/'));
  const { methods } = await readConfig(state, { id: namespaceIdOf(methodId) });
  return methods.some(({ id }) => id === methodId) && hasEntity(state, entityIdOf(name));
}

const entityIdOf = (name: string): string => name.slice(name.lastIndexOf('/') + 1);

/** Keeps a destroyed key destroyed. Another history may never have had it. */
export async function keepDestruction(record: DifferingRecord, restore: RestoreContext): Promise<KeptObject | void> {
  const { key, name, replaced, surviving, isDescendant } = record;
  if ((await replaced.get(key)) || !(await hasOwners(replaced, name, restore))) return;
  if (!isDescendant) return restore.addUnknown(MAY_BE_DESTROYED);
  surviving.delete(key);
  return { type: 'removed-mfa-key', name: entityIdOf(name) };
}

/** Keeps an entity's key as it is now. That includes a first one: without it, a stolen password could enrol another. */
export async function keepKey(record: DifferingRecord, restore: RestoreContext): Promise<KeptObject | void> {
  const { key, name, replaced, surviving } = record;
  const present = await replaced.getJson<EnrolledKey>(key);
  if (!present) return keepDestruction(record, restore);
  if (!(await hasOwners(surviving, name, restore))) return;
  const saved = await surviving.getJson<EnrolledKey>(key);
  await keepPresent(record);
  if (present.key !== saved?.key) return { type: 'mfa-key', name: entityIdOf(name) };
}

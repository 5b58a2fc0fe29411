/* The record of a mount's task, and its two indexes. */
import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { OwnedWork } from '@coffer/core-records';
import { DueIndex, EMPTY, dueMsFor } from '@coffer/core-scheduler';
import type { StorageView, Tasks } from '@coffer/sdk';
import { dutiesPrefixOf } from './duty-keys.ts';

export interface StoredTask extends OwnedWork {
  /** Of the next attempt: where it stands in the index. */
  readonly dueMs: number;
  /** When it was to run. */
  readonly wantedMs: number;
  readonly failures: number;
  /** When its time was chosen; absent in those of early versions. */
  readonly plannedMs?: number;
  /** Its last attempt was postponed. */
  readonly lacksSecondary?: boolean | undefined;
}

export const recordsOf = (uuid: string): string => `${dutiesPrefixOf(uuid)}task/`;
export const dueIndexOf = (uuid: string): DueIndex => new DueIndex(`${dutiesPrefixOf(uuid)}due/`);
export const plannedIndexOf = (uuid: string): DueIndex => new DueIndex(`${dutiesPrefixOf(uuid)}planned/`);
export const parseTask = (bytes: Uint8Array): StoredTask => parseFrozen(bytes) as StoredTask;

/** Writes or deletes a task with its indexes. @param id its kind and name */
export function replaceTask(
  store: Pick<StorageView, 'put' | 'delete'>,
  uuid: string,
  id: string,
  before: StoredTask | undefined,
  next: StoredTask | undefined,
): void {
  const due = dueIndexOf(uuid);
  const planned = plannedIndexOf(uuid);
  if (before) store.delete(due.key(before.dueMs, id));
  if (before?.plannedMs !== undefined) store.delete(planned.key(before.plannedMs, id));
  if (!next) return store.delete(recordsOf(uuid) + id);
  store.put(recordsOf(uuid) + id, encodeJson(next));
  store.put(due.key(next.dueMs, id), EMPTY);
  if (next.plannedMs !== undefined) store.put(planned.key(next.plannedMs, id), EMPTY);
}

/** Returns the tasks of a mount in a state that is yet to be installed. @param store the whole of that state */
export function tasksIn(store: StorageView, uuid: string, nowMs: number): Tasks {
  const read = async (id: string): Promise<StoredTask | undefined> => store.getParsed(recordsOf(uuid) + id, parseTask);
  return {
    async at(_, kind, name, wantedMs) {
      const id = `${kind}/${name}`;
      const before = await read(id);
      const task = { dueMs: dueMsFor(wantedMs), wantedMs, failures: 0, plannedMs: nowMs, createdOn: before?.createdOn };
      replaceTask(store, uuid, id, before, task);
    },
    async cancel(_, kind, name) {
      const id = `${kind}/${name}`;
      replaceTask(store, uuid, id, await read(id), undefined);
    },
  };
}

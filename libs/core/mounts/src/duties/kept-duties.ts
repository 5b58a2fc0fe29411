/* A restore keeps what a mount has yet to undo, finish or clean up in another system. */
import type { RestoreContext } from '@coffer/core-api';
import { changesOtherSystems, isRotation } from '@coffer/core-records';
import { keepPresent } from '@coffer/sdk';
import type { DifferingRecord, KeptObject } from '@coffer/sdk';
import { parseTask, replaceTask } from './stored-task.ts';

async function keepIntent(record: DifferingRecord, mountPath: string): Promise<KeptObject | undefined> {
  const { key, replaced, surviving } = record;
  if (await replaced.get(key)) {
    await keepPresent(record);
    return { type: 'unfinished-operation', name: mountPath };
  }
  // It has been settled since, and its rollback would remove a credential that the restore keeps.
  surviving.delete(key);
  return undefined;
}

/** The keeper of a mount's intents and tasks. The index of intents is made anew when a node becomes active. */
export async function keepDuty(record: DifferingRecord, restore: RestoreContext): Promise<KeptObject | undefined> {
  const { key, name, replaced, surviving } = record;
  const [uuid = '', folder, taskKind] = name.split('/');
  if (folder !== 'intent' && folder !== 'task') return undefined;
  const mount = await restore.sharedMount(uuid);
  if (!mount) return undefined;
  if (folder === 'intent') return keepIntent(record, mount.entry.path);

  const { type } = mount;
  const taskType = type?.taskTypes?.find(({ kind }) => kind === taskKind);
  // A rotation follows the snapshot's schedule, so the keeper of its record sets its time.
  if (!type || !taskType || !changesOtherSystems(type) || isRotation(taskType)) return undefined;
  const task = await replaced.getParsed(key, parseTask);
  const id = name.slice(`${uuid}/${folder}/`.length);
  if (task && !(await surviving.get(key))) replaceTask(surviving, uuid, id, undefined, task);
  return undefined;
}

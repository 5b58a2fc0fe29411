/* The kind of work that an engine declares, also by the flags of earlier releases. */
import type { BackgroundWork, EngineType, PathTraits, RequestWork, TaskType } from '@coffer/sdk';

type Task = Omit<TaskType<never>, 'kind' | 'run'>;

export function workOfTask(task: Task = {}): BackgroundWork {
  if (task.work) return task.work;
  if (task.runsWhileHeld) return 'derived-data';
  if (task.runsDuringClockHold) return 'maintenance';
  return task.rotates ? 'rotation' : 'scheduled';
}

/** `rotates` also counts beside a flag that gives the task another kind. */
export const isRotation = (task: Task = {}): boolean => task.work === 'rotation' || task.rotates === true;

export const workOfPeriodic = (type: Pick<EngineType, 'periodicWork' | 'periodicDuringClockHold'>): BackgroundWork =>
  type.periodicWork ?? (type.periodicDuringClockHold ? 'maintenance' : 'scheduled');

const IN_DRILL = { reject: 'credential-signing', warn: 'key-use' } as const;

export const workOfPath = ({ work, inDrill }: Pick<PathTraits, 'work' | 'inDrill'>): RequestWork | undefined =>
  work ?? (inDrill && IN_DRILL[inDrill]);

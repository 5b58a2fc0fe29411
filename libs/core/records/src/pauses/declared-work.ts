/* The kind of work that an engine declares, with its default. */
import type { BackgroundWork, EngineType, TaskType } from '@coffer/sdk';

export const workOfTask = (task?: Pick<TaskType<never>, 'work'>): BackgroundWork => task?.work ?? 'scheduled';

export const workOfPeriodic = (type: Pick<EngineType, 'periodicWork'>): BackgroundWork =>
  type.periodicWork ?? 'scheduled';

export const isRotation = (task?: Pick<TaskType<never>, 'work'>): boolean => task?.work === 'rotation';

import type { EngineType, IntentType, TaskType } from '@coffer/sdk';

export type ServedWork = Required<Pick<EngineType, 'taskTypes' | 'intentTypes'>>;

/**
 * Tasks and intents of a part, as the mount at `sys/` runs them: each gets the part's service.
 *
 * @param service asked at each run, since each unsealing makes a new one
 */
export function servedWork<S>(
  { taskTypes = [], intentTypes = [] }: Pick<EngineType<S>, 'taskTypes' | 'intentTypes'>,
  service: () => S,
): ServedWork {
  return {
    taskTypes: taskTypes.map((task): TaskType<unknown> => ({
      ...task,
      run: (_, name, run) => task.run(service(), name, run),
    })),
    intentTypes: intentTypes.map(({ undo, resume, ...intent }): IntentType<unknown> => ({
      ...intent,
      ...(undo && { undo: (_, data, signal) => undo(service(), data, signal) }),
      ...(resume && { resume: (_, data, signal) => resume(service(), data, signal) }),
    })),
  };
}

import { assert } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { MountContext } from '../engine.ts';
import type { BackgroundWork } from './work-kind.ts';
import type { ReadableView, StorageView } from '../storage-view.ts';

/** One attempt at a task. */
export interface TaskRun {
  /** When it was due, in wall-clock milliseconds. */
  readonly dueMs: number;
  /** 1 for the first attempt. */
  readonly attempt: number;
  /** Aborted when the lead is lost, the mount ends, or the attempt takes longer than 60 s. */
  readonly signal: AbortSignal;
}

/** A kind of work that is done at a time. */
export interface TaskType<E> {
  readonly kind: string;
  /** On the active node; writes by `mount.transact`. What throws is tried again after 10 s, 20 s, … 5 min. */
  readonly run: (engine: E, name: string, run: TaskRun) => MaybePromise<void>;
  /** How many of a mount run at the same time; 16 if left out. More for those that wait for strangers' servers. */
  readonly atOnce?: number;
  /**
   * Groups tasks by their names, such as by the server that they wait for. `atOnce` then applies to each group, so one
   * that hangs delays no other. It has no effect in an external plugin.
   */
  readonly groupOf?: (name: string) => string;
  /** Decides when it is paused; `scheduled` if left out. It has no effect in an external plugin. */
  readonly work?: BackgroundWork;
  /**
   * In a restored copy of a cluster, the tasks of an engine with intents wait for the takeover. With this, those that
   * the copy has scheduled run: they must only clean up what it has created. It has no effect in an external plugin.
   */
  readonly runsInCopy?: true;
  /**
   * For `operator check`: the paths of root credentials that it could rotate, but that have no active schedule; '' for
   * the mount's only one. Ignored in an external plugin.
   */
  readonly unscheduled?: (view: ReadableView) => Promise<readonly string[]>;
}

export interface DefinedTask<E> extends TaskType<E> {
  /**
   * Has the task of that name run at that time, in the place of any earlier wish. Stored with what the handler writes,
   * so it survives the node. A task runs once: one that is to come again calls `at` in its own last transaction.
   */
  at(mount: Pick<MountContext, 'tasks'>, view: StorageView, name: string, dueMs: number): MaybePromise<void>;
  cancel(mount: Pick<MountContext, 'tasks'>, view: StorageView, name: string): MaybePromise<void>;
}

/**
 * Declares work at a time: rotations, tidying, lists that must be renewed. 100,000 waiting tasks cost nothing; what was
 * missed while no node led runs as soon as one does. Each kind of a mount has a bound of its own: tasks that hang delay
 * no others.
 *
 * @example
 *     export const rotation = defineTask('rotation', {
 *       run: (database: Database, role: string, { signal }) => database.rotate(role, signal),
 *     });
 *     // in a handler
 *     await rotation.at(database.mount, view, role, nowMs + periodMs);
 *
 * @throws AssertionFailure for an empty name
 */
export function defineTask<E>(kind: string, spec: Omit<TaskType<E>, 'kind'>): DefinedTask<E> {
  assert(/^[a-z-]+$/.test(kind), 'a task has a name of small letters');
  return Object.freeze({
    ...spec,
    kind,
    at: ({ tasks }: MountContext, view: StorageView, name: string, dueMs: number) => tasks.at(view, kind, name, dueMs),
    cancel: ({ tasks }: MountContext, view: StorageView, name: string) => tasks.cancel(view, kind, name),
  });
}

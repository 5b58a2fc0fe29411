import type { DueIndex } from '@coffer/core-scheduler';
import { NO_JITTER, assert, backoffMs, loopShare, mapInSlices, whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { BegunIntents, callEngine, faultOf, notingIntents } from '@coffer/core-engine-host';
import {
  MountView,
  changesOtherSystems,
  creatingCluster,
  encodeJson,
  isInEffect,
  isRestored,
  isRotation,
  pauseOf,
} from '@coffer/core-records';
import { dueMsFor, dueTime } from '@coffer/core-scheduler';
import type { LiveMount } from '@coffer/core-api';
import type { EngineType, StorageView, Tasks } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { isInterrupted } from './is-interrupted.ts';
import type { DutyDeps, MountIntents } from './mount-intents.ts';
import { dueIndexOf, parseTask, plannedIndexOf, recordsOf, replaceTask } from './stored-task.ts';
import type { StoredTask } from './stored-task.ts';

const TASK_MS_MAX = 60_000;
const FIRST_PAUSE_MS = 10_000;
const PAUSE_MS_MAX = 5 * 60_000;
const POSTPONED_MS_MIN = 5000;
/** Postponing is a write, which is kept for the secondary: many tasks are each tried less often. */
const POSTPONED_MS_EACH = 500;
/** Clocks by which nodes lead are closer to each other. */
const AHEAD_MS_MIN = 60_000;
/** Tasks that are planned anew in one transaction. */
const PAGE = 64;

/**
 * The tasks of one mount: each under its kind and name, in an index of due times, and in one of when they were planned.
 * The latter shows at once what a clock that was ahead has planned: its keys lie in the future.
 */
export class MountTasks implements Tasks {
  readonly index: DueIndex;
  /** Kind and name of those whose last attempt has failed or was postponed. */
  readonly failing = new Set<string>();
  /** Whether `failing` includes the failures under former leaders. */
  hasLoadedFailures = false;
  readonly #deps: DutyDeps;
  readonly #intents: MountIntents;
  readonly #records: string;
  readonly #planned: DueIndex;
  /** Those that run, by kind and name: one that is wanted again waits for its end. */
  readonly #running = new Map<string, { readonly dueMs: number; readonly over: Promise<void> }>();

  constructor(deps: DutyDeps, intents: MountIntents) {
    this.#deps = deps;
    this.#intents = intents;
    this.#records = recordsOf(deps.uuid);
    this.index = dueIndexOf(deps.uuid);
    this.#planned = plannedIndexOf(deps.uuid);
  }

  /** @param id as it stands in the index */
  static kindOf(this: void, id: string): string {
    return id.slice(0, id.indexOf('/'));
  }

  at(view: StorageView, kind: string, name: string, wantedMs: number): MaybePromise<void> {
    assert(Number.isFinite(wantedMs), 'a task has a time');
    const id = `${kind}/${name}`;
    const store = MountView.storeOf(view);
    return whenReady(store.getParsed(this.#records + id, parseTask), (before) => {
      let dueMs = dueMsFor(wantedMs);
      // Another wish is told from the one that may be running by its time: also where a third came between.
      while (dueMs === before?.dueMs || dueMs === this.#running.get(id)?.dueMs) dueMs++;
      // A restored task does not become this cluster's own by being scheduled again.
      const createdOn = before ? before.createdOn : creatingCluster(this.#deps);
      const plannedMs = this.#deps.clock.nowMs();
      replaceTask(store, this.#deps.uuid, id, before, { dueMs, wantedMs, failures: 0, plannedMs, createdOn });
    });
  }

  cancel(view: StorageView, kind: string, name: string): MaybePromise<void> {
    const id = `${kind}/${name}`;
    const store = MountView.storeOf(view);
    this.failing.delete(id);
    return whenReady(store.getParsed(this.#records + id, parseTask), (before) => {
      if (before) replaceTask(store, this.#deps.uuid, id, before, undefined);
    });
  }

  /** When each task whose last attempt has failed was to run. @throws StorageError */
  failedSinceMs(): Promise<readonly number[]> {
    return this.#overdueSinceMs(({ failures }) => failures > 0);
  }

  /** The same for postponed rotations. */
  postponedSinceMs(): Promise<readonly number[]> {
    return this.#overdueSinceMs((task) => isInEffect({}, 'rotation-postponed', task));
  }

  async #overdueSinceMs(matches: (task: StoredTask) => boolean): Promise<readonly number[]> {
    const { barrier, clock } = this.#deps;
    const ids = new Set(this.failing);
    // A task that has failed is due again within the longest pause.
    const to = this.index.key(clock.nowMs() + PAUSE_MS_MAX + AHEAD_MS_MIN, '');
    if (!this.hasLoadedFailures)
      for (const key of await barrier.keys({ from: this.index.prefix, to })) ids.add(this.index.nameOf(key));
    const times: number[] = [];
    for (const id of ids) {
      await loopShare();
      const task = (await barrier.getParsed(this.#records + id, parseTask)) as StoredTask | undefined;
      if (!task?.failures && !task?.lacksSecondary) continue;
      this.failing.add(id);
      if (matches(task)) times.push(task.wantedMs);
    }
    this.hasLoadedFailures = true;
    return times;
  }

  /** See `PauseSubject.isRestored`. */
  async isRestored(id: string, { type }: LiveMount): Promise<boolean> {
    if (!changesOtherSystems(type)) return false;
    // Even a new task may rotate or delete an account that the original cluster uses.
    if (!type.taskTypes?.find(({ kind }) => kind === MountTasks.kindOf(id))?.runsInCopy) return true;
    const task = (await this.#deps.barrier.getParsed(this.#records + id, parseTask)) as StoredTask | undefined;
    return task !== undefined && isRestored(this.#deps, task);
  }

  async plannedMsOf(id: string, dueMs: number): Promise<number | undefined> {
    const task = (await this.#deps.barrier.getParsed(this.#records + id, parseTask)) as StoredTask | undefined;
    return task?.dueMs === dueMs ? task.plannedMs : undefined;
  }

  /**
   * Brings forward what was planned while the clock was ahead: it would be late by as much.
   *
   * @throws StorageError
   */
  async bringForward(): Promise<void> {
    const { barrier, transactor, clock } = this.#deps;
    const { prefix } = this.#planned;
    for (;;) {
      const nowMs = clock.nowMs();
      const from = prefix + dueTime(nowMs + AHEAD_MS_MIN);
      const keys = await barrier.keys({ from, to: `${prefix}~`, limit: PAGE });
      if (keys.length === 0) return;
      await transactor.run(async (transaction) => {
        for (const key of keys) {
          const id = this.#planned.nameOf(key);
          const aheadMs = this.#planned.dueMsOf(key) - nowMs;
          const task = await transaction.getParsed(this.#records + id, parseTask);
          // An early version leaves the key behind when it runs the task.
          transaction.delete(key);
          if (task?.plannedMs === undefined || this.#planned.key(task.plannedMs, id) !== key) continue;
          const [dueMs, wantedMs] = [Math.max(0, task.dueMs - aheadMs), task.wantedMs - aheadMs];
          replaceTask(transaction, this.#deps.uuid, id, task, { ...task, dueMs, wantedMs, plannedMs: nowMs });
        }
      });
    }
  }

  /**
   * Runs one that is due.
   *
   * @throws StorageError; the reason of a signal of `until`
   */
  async settleDue(mount: LiveMount, id: string, dueMs: number, until: readonly AbortSignal[]): Promise<void> {
    for (let other = this.#running.get(id); other; other = this.#running.get(id)) await other.over;
    const over = Promise.withResolvers<void>();
    this.#running.set(id, { dueMs, over: over.promise });
    try {
      await this.#runStored(mount, id, dueMs, until);
    } finally {
      this.#running.delete(id);
      over.resolve();
    }
  }

  async #runStored(mount: LiveMount, id: string, dueMs: number, until: readonly AbortSignal[]): Promise<void> {
    const { barrier, log, clock } = this.#deps;
    const lacksSecondary = !(await this.#probeSecondary(mount, id));
    const stored = (await barrier.getParsed(this.#records + id, parseTask)) as StoredTask | undefined;
    if (stored?.dueMs !== dueMs) return this.#move(id, dueMs, undefined);
    if (pauseOf({}, 'rotation', { lacksSecondary })) return this.#postpone(mount, id, stored);
    try {
      await this.#run(mount, id, stored, until);
    } catch (error) {
      if (isInterrupted(error, until)) throw error;
      this.failing.add(id);
      const pauseMs = backoffMs(stored.failures, FIRST_PAUSE_MS, PAUSE_MS_MAX, NO_JITTER);
      log.warn('background task failed; retrying', { ...faultOf(mount, 'task', error), task: id, pauseMs });
      return this.#move(id, dueMs, {
        ...stored,
        dueMs: clock.nowMs() + pauseMs,
        failures: stored.failures + 1,
        lacksSecondary: undefined,
        plannedMs: clock.nowMs(),
      });
    }
    await this.#move(id, dueMs, undefined);
    this.failing.delete(id);
  }

  /** It costs a write, so it is only done for a rotation that nothing else pauses. */
  async #probeSecondary({ type }: LiveMount, id: string): Promise<boolean> {
    const { effects, transactor } = this.#deps;
    if (!effects || !isRotation(type.taskTypes?.find(({ kind }) => kind === MountTasks.kindOf(id)))) return true;
    return effects.probeSecondary(() =>
      transactor.run(async (transaction) => {
        const task = await transaction.getParsed(this.#records + id, parseTask);
        if (task) transaction.put(this.#records + id, encodeJson(task));
      }),
    );
  }

  #postpone({ entry, prefix }: LiveMount, id: string, stored: StoredTask): Promise<void> {
    const { log, clock } = this.#deps;
    const level = stored.lacksSecondary ? 'debug' : 'warn';
    const fields = { mount: entry.namespace.path + prefix, task: id };
    log[level](
      'scheduled rotation postponed until a DR secondary confirms writes (condition: rotation-postponed)',
      fields,
    );
    this.failing.add(id);
    const pauseMs = Math.min(Math.max(POSTPONED_MS_MIN, POSTPONED_MS_EACH * this.failing.size), PAUSE_MS_MAX);
    return this.#move(id, stored.dueMs, {
      ...stored,
      lacksSecondary: true,
      dueMs: clock.nowMs() + pauseMs,
      plannedMs: clock.nowMs(),
    });
  }

  async #run(mount: LiveMount, id: string, stored: StoredTask, until: readonly AbortSignal[]): Promise<void> {
    const kind = MountTasks.kindOf(id);
    const type = mount.type.taskTypes?.find((candidate) => candidate.kind === kind);
    if (!type) throw new Error(`the engine has no task handler of type ${kind}`);
    const name = id.slice(kind.length + 1);
    const run = { dueMs: stored.wantedMs, attempt: stored.failures + 1 };
    const finished = Promise.withResolvers<void>();
    const begun = new BegunIntents(finished.promise);
    const call = { hook: 'task', limitMs: TASK_MS_MAX, until };
    // A mount that is changed or removed waits for it.
    mount.gate?.enter();
    let isOver = false;
    const leave = async (): Promise<void> => {
      isOver = true;
      begun.end();
      finished.resolve();
      await this.#intents.abandonUnsettled(begun.ids, false);
      mount.gate?.leave();
    };
    try {
      await callEngine(mount, this.#deps.clock, call, (signal) =>
        notingIntents(begun, async () => type.run(mount.engine, name, { ...run, signal })).finally(leave),
      );
    } catch (error) {
      // It was given up, and may go on for a while.
      if (!isOver) await this.#intents.abandonUnsettled(begun.ids, true);
      throw error;
    }
  }

  /** What became of the wish for that time, unless there is another one by now. */
  #move(id: string, dueMs: number, next: StoredTask | undefined): Promise<void> {
    return this.#deps.transactor.run(async (transaction) => {
      const current = await transaction.getParsed(this.#records + id, parseTask);
      transaction.delete(this.index.key(dueMs, id));
      if (current?.dueMs === dueMs) replaceTask(transaction, this.#deps.uuid, id, current, next);
    });
  }
}

/** The times, in order, for which a mount's imminent rotations were scheduled. A retry is always imminent. */
export async function pendingRotations(
  barrier: Pick<Transaction, 'keys' | 'getParsed'>,
  uuid: string,
  { taskTypes = [] }: EngineType,
  nowMs: number,
): Promise<readonly number[]> {
  const kinds = taskTypes.filter(isRotation).map(({ kind }) => kind);
  if (kinds.length === 0) return [];
  const index = dueIndexOf(uuid);
  const keys = await barrier.keys({ from: index.prefix, to: index.prefix + dueTime(nowMs + 2 * PAUSE_MS_MAX) });
  const ids = keys.map((key) => index.nameOf(key)).filter((id) => kinds.includes(MountTasks.kindOf(id)));
  const tasks = await mapInSlices(ids, (id) => barrier.getParsed(recordsOf(uuid) + id, parseTask));
  return tasks.flatMap((task) => task?.wantedMs ?? []).sort((a, b) => a - b);
}

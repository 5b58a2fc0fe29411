import { faultOf } from '@coffer/core-engine-host';
import { awaitsTakeover, pauseOf, workOfTask } from '@coffer/core-records';
import { DueQueue } from '@coffer/core-scheduler';
import type { LiveMount, PauseReason, WorkKind } from '@coffer/core-api';
import type { DueQueueDeps } from '@coffer/core-scheduler';
import type { AppliedBatch } from '@coffer/storage';
import { MountIntents } from './mount-intents.ts';
import type { DutyDeps } from './mount-intents.ts';
import { MountTasks } from './mount-tasks.ts';

const LOOK_AGAIN_MS = 1000;
/**
 * How often tasks are looked for that a clock has put off which is right again. Not at once: a machine may begin with a
 * clock that is behind, and by that all tasks are from the future.
 */
const PUT_OFF_LOOK_MS = 10 * 60_000;

type QueueRules = Pick<DueQueueDeps, 'laneOf' | 'placesOf' | 'scheduledMsOf'>;

/** One instance that does its duties. */
interface Shift {
  live: LiveMount;
  /** A pause has left due work in the index. */
  hasSkipped: boolean;
  hasAdopted: boolean;
  readonly end: AbortController;
  readonly queues: readonly DueQueue[];
}

/**
 * What one mount has to do beside answering: undo what it began outside of the store, and run its tasks. It does so
 * while it serves on the active node, by queues of its own: what hangs delays no other mount, and no task of another
 * kind.
 */
export class MountDuties {
  readonly intents: MountIntents;
  readonly tasks: MountTasks;
  readonly #deps: DutyDeps;
  readonly #underWay = new Set<Promise<void>>();
  #shift: Shift | undefined;

  constructor(deps: DutyDeps) {
    this.#deps = deps;
    this.intents = new MountIntents(deps);
    this.tasks = new MountTasks(deps, this.intents);
  }

  /** @param live the instance that serves on the active node; undefined where none does */
  follow(live: LiveMount | undefined): void {
    if (this.#shift && this.#shift.live.context === live?.context) {
      this.#shift.live = live;
      return this.#resume(this.#shift);
    }
    this.#shift?.end.abort(new Error('the mount is no longer active on this node'));
    for (const queue of this.#shift?.queues ?? []) queue.stop();
    this.#shift = undefined;
    this.tasks.failing.clear();
    this.tasks.hasLoadedFailures = false;
    if (live) this.#begin(live);
  }

  #begin(live: LiveMount): void {
    const { intentTypes = [], taskTypes = [] } = live.type;
    const end = new AbortController();
    const until = [end.signal, live.context.signal];
    const typeOf = (kind: string) => taskTypes.find((type) => type.kind === kind);
    const queueOf = (
      duties: MountIntents | MountTasks,
      workOf: (name: string) => WorkKind,
      rules?: QueueRules,
    ): DueQueue =>
      new DueQueue({
        reader: this.#deps.barrier,
        clock: this.#deps.clock,
        log: this.#deps.log,
        index: duties.index,
        ...rules,
        workOf,
        settle: async (name, dueMs) => {
          const isRestored = awaitsTakeover(this.#deps) && (await duties.isRestored(name, shift.live));
          if (this.#pauseOf(workOf(name), shift, isRestored)) shift.hasSkipped = true;
          else await this.#noted(duties.settleDue(shift.live, name, dueMs, until));
        },
      });
    const byKind = {
      laneOf: (id: string) => {
        const kind = MountTasks.kindOf(id);
        return `${kind}/${typeOf(kind)?.groupOf?.(id.slice(kind.length + 1)) ?? ''}`;
      },
      placesOf: (lane: string) => typeOf(MountTasks.kindOf(lane))?.atOnce,
      scheduledMsOf: (id: string, dueMs: number) => this.tasks.plannedMsOf(id, dueMs),
    };
    const queues = [
      ...(intentTypes.length > 0 ? [queueOf(this.intents, () => 'maintenance')] : []),
      ...(taskTypes.length > 0 ? [queueOf(this.tasks, (id) => workOfTask(typeOf(MountTasks.kindOf(id))), byKind)] : []),
    ];
    const shift: Shift = { live, hasSkipped: false, hasAdopted: false, end, queues };
    this.#shift = shift;
    for (const queue of queues) queue.start();
    this.#resume(shift);
    if (taskTypes.length > 0) this.#keepInTime(live, end.signal);
  }

  /** Without the clock hold, whose end the queues watch for themselves. */
  #pauseOf(kind: WorkKind, { live }: Shift, isRestored = false): PauseReason | undefined {
    return pauseOf({ effects: this.#deps.effects }, kind, { entry: live.entry, isRestored });
  }

  /** A pause may have ended. */
  #resume(shift: Shift): void {
    if (shift.hasSkipped) for (const queue of shift.queues) queue.look();
    shift.hasSkipped = false;
    if (shift.hasAdopted || !shift.live.type.intentTypes?.length || this.#pauseOf('maintenance', shift)) return;
    shift.hasAdopted = true;
    void this.#adopt(shift.live, shift.end.signal);
  }

  /** The clock of a node that leads alone may be set at any moment. */
  #keepInTime(live: LiveMount, end: AbortSignal): void {
    const { clock, log } = this.#deps;
    const look = (): void => {
      this.tasks.bringForward().catch((error: unknown) => {
        if (end.aborted) return;
        log.warn('failed to check for tasks delayed by a clock change', faultOf(live, 'task', error));
      });
    };
    end.addEventListener('abort', clock.every(PUT_OFF_LOOK_MS, look), { once: true });
  }

  /** What it is doing at this moment. */
  get underWay(): ReadonlySet<Promise<void>> {
    return this.#underWay;
  }

  async #noted(duty: Promise<void>): Promise<void> {
    this.#underWay.add(duty);
    try {
      await duty;
    } finally {
      this.#underWay.delete(duty);
    }
  }

  async #adopt(live: LiveMount, end: AbortSignal): Promise<void> {
    const { clock, log } = this.#deps;
    try {
      await this.intents.adopt();
    } catch (error) {
      if (end.aborted) return;
      log.warn('failed to load pending rollbacks; retrying', faultOf(live, 'undo', error));
      clock.after(LOOK_AGAIN_MS, () => end.aborted || void this.#adopt(live, end));
    }
  }

  applied(batch: AppliedBatch): void {
    for (const queue of this.#shift?.queues ?? []) queue.applied(batch);
  }
}

import { join } from 'node:path';
import { pauseMessage, pauseOf } from '@coffer/core-records';
import { SCHEDULES, SCHEDULE_RESULTS, containerUrl, googleOrigin } from '@coffer/core-system';
import type {
  ScheduleResult,
  ScheduleStatus,
  SnapshotSchedule,
  SnapshotSchedules,
  SnapshotTarget,
} from '@coffer/core-system';
import { LONGEST_TIMER_MS, SerialQueue, sandboxHint } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import type { MountContext } from '@coffer/sdk';
import { isMadeBy, isSnapshotName, snapshotName } from './snapshot-name.ts';
import type { KeptSnapshot, SnapshotStore } from './snapshot-store.ts';

export interface SnapshotSchedulerDeps {
  readonly clock: Clock;
  readonly log: Log;
  /** The archive of the present state. */
  readonly save: () => Promise<AsyncIterable<Uint8Array>>;
  /** Reads an archive, checks its sums and decrypts its records. @throws what is wrong with it */
  readonly verify: (archive: AsyncIterable<Uint8Array>) => Promise<void>;
  readonly openStore: (schedule: SnapshotSchedule) => Promise<SnapshotStore>;
  /** The id of the cluster that this node belongs to. */
  readonly cluster: () => string;
  /** That of the cluster whose state this is: another one, after a restore of its snapshot. */
  readonly stateCluster: () => string | undefined;
}

/** How the schedules of the active node do; elsewhere there are none. */
export interface ScheduleFigures {
  readonly schedules: number;
  readonly failing: number;
  readonly resting: number;
}

/** Where schedules are stored: the part of the store that belongs to `sys/`. */
export type ScheduleStorage = Pick<MountContext, 'view' | 'transact'>;

const NEVER: ScheduleResult = { consecutiveErrors: 0, lastStartMs: 0, lastEndMs: 0, lastError: '', lastUrl: '' };
/** What failed is tried again after so long, or after the interval if that is shorter, in milliseconds. */
const RETRY_MS = 60_000;

/** Shown as an error: nobody should take its silence for success. */
const RESTS = pauseMessage(
  'snapshot-paused',
  'paused after a restore from another cluster, which may use the same destination: write the configuration ' +
    'again to resume snapshots',
);

interface Running {
  readonly schedule: SnapshotSchedule;
  readonly rests: boolean;
  result: ScheduleResult;
  cancel: CancelTimer;
  startMs: number;
  nextStartMs: number;
  url: string;
}

/** Takes snapshots by themselves, on the active node, each verified by reading it back. */
export class SnapshotScheduler implements SnapshotSchedules {
  readonly #deps: SnapshotSchedulerDeps;
  readonly #running = new Map<string, Running>();
  readonly #loads = new SerialQueue();
  /** Runs with the same destination and file prefix would delete each other's snapshots, so they are serialized. */
  readonly #destinations = new Map<string, Promise<void>>();
  #storage: ScheduleStorage | undefined;

  constructor(deps: SnapshotSchedulerDeps) {
    this.#deps = deps;
  }

  /** This node is active. */
  start(storage: ScheduleStorage): void {
    this.stop();
    this.#storage = storage;
    this.changed();
  }

  /** It is no longer. A snapshot that is under way is finished, but not noted. */
  stop(): void {
    this.#storage = undefined;
    for (const { cancel } of this.#running.values()) cancel();
    this.#running.clear();
  }

  cluster(): string {
    return this.#deps.cluster();
  }

  /** Whether the schedule itself is paused. During a pause of the cluster, the scheduler is not started. */
  isPaused({ cluster = this.#deps.stateCluster() }: SnapshotSchedule): boolean {
    return pauseOf({ ownClusterId: this.#deps.cluster }, 'snapshot', { cluster }) !== undefined;
  }

  get figures(): ScheduleFigures {
    const all = [...this.#running.values()];
    const resting = all.filter(({ rests }) => rests).length;
    const failing = all.filter(({ rests, result }) => !rests && result.consecutiveErrors > 0).length;
    return { schedules: all.length, failing, resting };
  }

  async failingNames(): Promise<readonly string[]> {
    await this.#loads.drain();
    return [...this.#running].flatMap(([name, { rests, result }]) => (!rests && result.consecutiveErrors ? name : []));
  }

  changed(): void {
    this.#loads
      .take(() => this.#load())
      .catch((error: unknown) => this.#deps.log.error('failed to read the snapshot schedules', { error }));
  }

  async names(): Promise<readonly string[]> {
    await this.#loads.drain();
    return [...this.#running.keys()];
  }

  status(name: string): ScheduleStatus | undefined {
    const running = this.#running.get(name);
    if (!running) return undefined;
    const { result, startMs, url, nextStartMs } = running;
    if (running.rests) return { ...result, lastError: RESTS, startMs, url, nextStartMs: 0 };
    return { ...result, startMs, url, nextStartMs };
  }

  async #load(): Promise<void> {
    const storage = this.#storage;
    if (!storage) return;
    const names = new Set(await storage.view.list(SCHEDULES));
    for (const [name, { cancel }] of this.#running) {
      if (names.has(name)) continue;
      cancel();
      this.#running.delete(name);
    }
    for (const name of names) {
      const schedule = await storage.view.getJson<SnapshotSchedule>(SCHEDULES + name);
      const former = this.#running.get(name);
      if (!schedule || (former && JSON.stringify(former.schedule) === JSON.stringify(schedule))) continue;
      former?.cancel();
      const stored = await storage.view.getJson<ScheduleResult>(SCHEDULE_RESULTS + name);
      if (this.#storage !== storage) return;
      const { log } = this.#deps;
      const running: Running = {
        schedule,
        rests: this.isPaused(schedule),
        result: notAhead(former?.result ?? stored ?? NEVER, this.#deps.clock.nowMs()),
        cancel: () => undefined,
        startMs: 0,
        nextStartMs: 0,
        url: '',
      };
      this.#running.set(name, running);
      if (running.rests) {
        log.warn('a snapshot schedule is paused', { name, reason: RESTS });
        continue;
      }
      // A changed configuration shows at once whether it works.
      this.#plan(name, running, former ? 0 : dueMs(running) - this.#deps.clock.nowMs());
    }
  }

  #plan(name: string, running: Running, delayMs: number): void {
    running.nextStartMs = this.#deps.clock.nowMs() + Math.max(0, delayMs);
    running.cancel = this.#deps.clock.after(Math.min(Math.max(0, delayMs), LONGEST_TIMER_MS), () => {
      if (dueMs(running) > this.#deps.clock.nowMs() && delayMs > LONGEST_TIMER_MS) {
        this.#plan(name, running, dueMs(running) - this.#deps.clock.nowMs());
        return;
      }
      void this.#enqueue(name, running);
    });
  }

  /** Never rejects. */
  async #enqueue(name: string, running: Running): Promise<void> {
    const destination = destinationOf(running.schedule);
    const run = Promise.resolve(this.#destinations.get(destination)).then(() => this.#run(name, running));
    this.#destinations.set(destination, run);
    await run;
    if (this.#destinations.get(destination) === run) this.#destinations.delete(destination);
  }

  /** Never rejects. */
  async #run(name: string, running: Running): Promise<void> {
    if (this.#running.get(name) !== running) return;
    const { clock, log } = this.#deps;
    running.startMs = clock.nowMs();
    const { startMs, result: before } = running;
    running.nextStartMs = startMs + running.schedule.intervalSeconds * 1000;
    try {
      await this.#take(running);
      running.result = {
        consecutiveErrors: 0,
        lastStartMs: startMs,
        lastEndMs: clock.nowMs(),
        lastError: '',
        lastUrl: running.url,
      };
      log.info('saved and verified a snapshot', { name, url: running.url });
    } catch (error) {
      running.result = {
        ...before,
        consecutiveErrors: before.consecutiveErrors + 1,
        lastStartMs: startMs,
        lastEndMs: clock.nowMs(),
        lastError: error instanceof Error ? error.message + sandboxHint(error) : String(error),
      };
      log.error('an automated snapshot failed', { name, error });
    }
    running.startMs = 0;
    running.url = '';
    if (this.#running.get(name) !== running) return;
    this.#plan(name, running, dueMs(running) - clock.nowMs());
    await this.#note(name, running.result);
  }

  async #take(running: Running): Promise<void> {
    const { clock, cluster, openStore, save, verify } = this.#deps;
    const { schedule } = running;
    const store = await openStore(schedule);
    try {
      const there = await snapshotsOf(store, schedule.filePrefix);
      const { target } = schedule;
      const used = there.reduce((sum, { size }) => sum + size, 0);
      if (target.kind === 'local' && target.bytesMax > 0 && used >= target.bytesMax)
        throw new Error(`retained snapshots use ${String(used)} bytes: local_max_space is reached`);
      const name = snapshotName(schedule.filePrefix, clock.nowMs(), cluster());
      running.url = store.url(name);
      const archive = await save();
      try {
        await store.put(name, archive);
      } finally {
        // An archive that was not read to its end holds the state open.
        await archive[Symbol.asyncIterator]().return?.();
      }
      try {
        await verify(await store.read(name));
      } catch (error) {
        await store.remove(name).catch((cause: unknown) => {
          this.#deps.log.warn('an unverified snapshot could not be deleted', { url: running.url, error: cause });
        });
        throw error;
      }
      // Only now: the older ones stay until there is a newer one that can be read. Those of other clusters are theirs.
      const kept = (await snapshotsOf(store, schedule.filePrefix)).filter((file) => isMadeBy(file.name, cluster()));
      // Names that lie ahead of it are from a clock that was: the newest is the one that was taken now.
      const inOrder = [...kept.filter((file) => file.name > name), ...kept.filter((file) => file.name <= name)];
      for (const old of inOrder.slice(0, -schedule.retain)) await store.remove(old.name);
    } finally {
      store.close();
    }
  }

  async #note(name: string, result: ScheduleResult): Promise<void> {
    try {
      await this.#storage?.transact((view) => {
        view.putJson(SCHEDULE_RESULTS + name, result);
      });
    } catch (error) {
      this.#deps.log.warn('failed to store the status of a snapshot', { name, error });
    }
  }
}

const destinationOf = ({ target, pathPrefix, filePrefix }: SnapshotSchedule): string =>
  JSON.stringify([bucketOf(target), join(pathPrefix, filePrefix)]);

function bucketOf(target: SnapshotTarget): readonly string[] {
  if (target.kind === 'local') return [];
  if (target.kind === 'azure-blob') return [containerUrl(target)];
  return target.kind === 'google-gcs' ? [googleOrigin(target), target.googleBucket] : [target.endpoint, target.bucket];
}

/** What a clock that was ahead has noted would put off the next one until then. */
const notAhead = (result: ScheduleResult, nowMs: number): ScheduleResult =>
  result.lastStartMs > nowMs ? { ...result, lastStartMs: nowMs } : result;

/** When it is due next, in milliseconds since 1970. */
function dueMs({ schedule, result }: Running): number {
  const intervalMs = schedule.intervalSeconds * 1000;
  return result.lastStartMs + (result.consecutiveErrors > 0 ? Math.min(intervalMs, RETRY_MS) : intervalMs);
}

/** Those of a schedule, of whatever cluster, the oldest first. */
async function snapshotsOf(store: SnapshotStore, filePrefix: string): Promise<readonly KeptSnapshot[]> {
  const found = (await store.list()).filter(({ name }) => isSnapshotName(name, filePrefix));
  return found.sort((a, b) => (a.name < b.name ? -1 : 1));
}

import { availableParallelism, platform } from 'node:os';
import { LOGINS_WAITING } from '@coffer/core-api';
import type { OffLoop } from '@coffer/core-api';
import { OffLoopPool } from '@coffer/core-mounts';
import type { OffLoopSettings } from '@coffer/core-mounts';
import { loopShare, systemClock } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { NodeParts } from './node-parts.ts';

/** Threads for the work of mounts themselves. */
const MOUNT_THREADS = 2;
/** More would only take turns on the processors of most machines. */
const REQUEST_THREADS_MAX = 4;
/**
 * A third of the time that the event loop gets where all want it. Further back, logins and new keys would starve on a
 * machine that other programs keep busy.
 */
const NICENESS = 5;
/** A tenth: for the one that shares the processor of the rest. */
const LAST_NICENESS = 10;

/**
 * Of each thread for work that clients cause. Only Linux has priorities for threads: elsewhere one processor stays
 * free.
 */
function requestThreads(): readonly number[] {
  const processors = availableParallelism();
  const others = Array.from({ length: processors - 1 }, () => NICENESS);
  const all = platform() === 'linux' || processors === 1 ? [...others, LAST_NICENESS] : others;
  return all.slice(0, REQUEST_THREADS_MAX);
}

/** Threads for short work, and others for what takes long. What would take longer to hand over runs at once. */
class DividedPool implements OffLoop {
  readonly #short: OffLoopPool;
  readonly #long: OffLoopPool;
  readonly #replaceWork: NodeParts['replaceWork'];

  /** @param long by default further threads like those for short work, since a request waits for both */
  constructor(replaceWork: NodeParts['replaceWork'], short: OffLoopSettings, long = { ...short }) {
    this.#replaceWork = replaceWork;
    this.#short = new OffLoopPool(short);
    this.#long = long === short ? this.#short : new OffLoopPool(long);
  }

  run: OffLoop['run'] = async (original, args, client) => {
    const work = this.#replaceWork?.(original) ?? original;
    const effort = work.effort(...args);
    if (effort !== 'instant') return (effort === 'long' ? this.#long : this.#short).run(work, args, client);
    // A list of many such pieces lets others have their turn.
    const turn = loopShare();
    if (turn) await turn;
    return work.run(...args);
  };

  async close(): Promise<void> {
    await Promise.all([this.#short.close(), this.#long.close()]);
  }
}

/**
 * The threads for work that would block the loop. None of them is libuv's, which the storage needs. Anybody can ask for
 * password hashes: their threads stand back behind the rest of the server.
 */
export class OffLoopPools {
  /** For work of mounts. */
  readonly mounts: OffLoop;
  /** See `PartContext`. Somebody waits for the answer: further back it would not even begin on a busy machine. */
  readonly fileReads: OffLoop;
  /** For work that clients cause. */
  readonly requests: OffLoop;

  constructor(clock: Clock = systemClock, replaceWork?: NodeParts['replaceWork']) {
    const oneThread = { threadsMax: 1, niceness: [NICENESS] };
    this.mounts = new DividedPool(replaceWork, { threadsMax: MOUNT_THREADS }, oneThread);
    this.fileReads = new DividedPool(replaceWork, oneThread, oneThread);
    const niceness = requestThreads();
    const settings = { threadsMax: niceness.length, waiting: LOGINS_WAITING, niceness, clock };
    // Strangers can send more passwords than are ever hashed: a client with a good token waits for none of them.
    const [known, strangers] = [new DividedPool(replaceWork, settings), new DividedPool(replaceWork, settings)];
    this.requests = {
      run: (work, args, client) => {
        const pool = client?.hasToken ? known : strangers;
        return pool.run(work, args, client);
      },
      close: async () => void (await Promise.all([known.close(), strangers.close()])),
    };
  }

  async close(): Promise<void> {
    await Promise.all([this.mounts, this.fileReads, this.requests].map((pool) => pool.close()));
  }
}

import { readFile, readdir } from 'node:fs/promises';
import { Session } from 'node:inspector/promises';
import { monitorEventLoopDelay, performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import type { Profiles } from '@coffer/core-system';
import { sleep } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';

/** One sample for so many allocated bytes. */
const SAMPLE_BYTES = 32_768;

function counted(names: readonly string[]): Readonly<Record<string, number>> {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return Object.fromEntries(counts);
}

/** A command line without its only secret, the value of `-dev-root-token-id`. */
export function withoutRootToken(words: readonly string[]): readonly string[] {
  return words.map((word, at) =>
    /^--?dev-root-token-id$/.test(words[at - 1] ?? '')
      ? 'redacted'
      : word.replace(/^(--?dev-root-token-id=).*/s, '$1redacted'),
  );
}

/**
 * Profiles of this process. They name functions and files, and sizes. There is no snapshot of the heap: it would hold
 * the keys.
 */
export class ProcessProfiles implements Profiles {
  readonly #clock: Clock;
  /** The kinds of profile that are being taken. */
  readonly #running = new Set<string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  cpu(seconds: number): Promise<string> {
    return this.#alone('CPU', async (session) => {
      await session.post('Profiler.enable');
      await session.post('Profiler.start');
      await sleep(this.#clock, seconds * 1000);
      const { profile } = await session.post('Profiler.stop');
      return JSON.stringify(profile);
    });
  }

  allocations(seconds: number): Promise<string> {
    return this.#alone('allocation', async (session) => {
      await session.post('HeapProfiler.startSampling', { samplingInterval: SAMPLE_BYTES });
      await sleep(this.#clock, seconds * 1000);
      const { profile } = await session.post('HeapProfiler.stopSampling');
      return JSON.stringify(profile);
    });
  }

  async loopDelays(seconds: number): Promise<string> {
    const delays = monitorEventLoopDelay();
    delays.enable();
    await sleep(this.#clock, seconds * 1000);
    delays.disable();
    const { count, mean, max, percentiles } = delays;
    return JSON.stringify({
      samples: count,
      mean_ns: mean,
      max_ns: max,
      percentiles_ns: Object.fromEntries(percentiles),
    });
  }

  loopUtilization(): Readonly<Record<string, number>> {
    const { active, idle, utilization } = performance.eventLoopUtilization();
    return { active_ms: active, idle_ms: idle, utilization };
  }

  contextSwitches(): Readonly<Record<string, number>> {
    const usage = process.resourceUsage();
    return { voluntary: usage.voluntaryContextSwitches, involuntary: usage.involuntaryContextSwitches };
  }

  /** Only Linux lists them. */
  async threads(): Promise<Readonly<Record<string, number>>> {
    if (process.platform !== 'linux') return {};
    const ids = await readdir('/proc/self/task');
    // A thread may end meanwhile.
    const names = await Promise.allSettled(ids.map((id) => readFile(`/proc/self/task/${id}/comm`, 'utf8')));
    return counted(names.flatMap((name) => (name.status === 'fulfilled' ? [name.value.trim()] : [])));
  }

  commandLine(): readonly string[] {
    return withoutRootToken(process.argv);
  }

  heap(): Readonly<Record<string, unknown>> {
    return { ...getHeapStatistics(), spaces: getHeapSpaceStatistics() };
  }

  resources(): Readonly<Record<string, number>> {
    return counted(process.getActiveResourcesInfo());
  }

  /** One of a kind at a time: each slows the process down. @throws RequestError 400 while another one runs */
  async #alone(kind: string, take: (session: Session) => Promise<string>): Promise<string> {
    if (this.#running.has(kind)) throw new RequestError('bad-request', `another ${kind} profile is in progress`);
    this.#running.add(kind);
    const session = new Session();
    try {
      session.connect();
      return await take(session);
    } finally {
      session.disconnect();
      this.#running.delete(kind);
    }
  }
}

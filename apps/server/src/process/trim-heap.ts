import type { Clock, Log } from '@coffer/kernel';

/** How often the resident memory is looked at, in milliseconds. */
const LOOK_MS = 2000;
/** By so large a part it grows before pages are given back: that takes some milliseconds. */
const GROWTH = 1 / 16;

type Trim = (keptBytes: number) => number;
let trim: Trim | undefined;

/**
 * Has the C library give back the pages that were freed in the middle of its heap (`malloc_trim(3)`). By itself it
 * gives back only those at the end.
 *
 * @throws Error with another library than glibc
 */
export async function trimHeap(): Promise<void> {
  trim ??= (await import('koffi')).default.load(null).func('int malloc_trim(size_t)') as Trim;
  trim(0);
}

/** What is looked at and done; a spec brings its own. */
export interface Memory {
  readonly residentBytes: () => number;
  readonly trim: () => Promise<void>;
}

const OWN_MEMORY: Memory = { residentBytes: () => process.memoryUsage.rss(), trim: trimHeap };

/**
 * Trims the heap whenever the process has grown. Compilers and buffers of a busy node leave some 25 MB of freed pages
 * behind. It ends for good where the C library cannot do it.
 */
export function keepTrimming(clock: Clock, log: Log, memory = OWN_MEMORY): void {
  let leastBytes = memory.residentBytes();
  const look = async (): Promise<void> => {
    const bytes = memory.residentBytes();
    leastBytes = Math.min(leastBytes, bytes);
    if (bytes < leastBytes * (1 + GROWTH)) return;
    await memory.trim();
    leastBytes = memory.residentBytes();
  };
  const stop = clock.every(LOOK_MS, () => {
    look().catch((error: unknown) => {
      stop();
      log.debug('the C library keeps the pages that were freed', { error });
    });
  });
}

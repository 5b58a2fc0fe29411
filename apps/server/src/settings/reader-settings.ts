import { availableParallelism } from 'node:os';
import { copiesDescriptors } from '@coffer/gateway';
import type { ReaderSettings } from '@coffer/gateway';
import { descriptorsMax, memoryBytesMax } from '@coffer/kernel';

/** Of the machine's memory for each thread, the main one included. A reader thread takes a tenth of it. */
const THREAD_MEMORY_BYTES = 256 << 20;
/** The same of descriptors. Clients lose a twentieth of it, also while no reader thread is there. */
const THREAD_DESCRIPTORS = 1024;
/** All begin at once, and each keeps its own copy of the answers: some 400 MB at most. */
const THREADS_MAX = 15;

/** What the process may use; of a container its limits. */
export interface Machine {
  readonly cores: number;
  readonly memoryBytes: number;
  readonly descriptors: number;
}

/**
 * Without a setting each core but that of the main thread has a reader thread under load, where the limits allow it.
 *
 * @param wanted `reader_threads`: so many are always there
 */
export function readerSettings(wanted: number | undefined, machine = thisMachine()): ReaderSettings {
  if (wanted !== undefined) return { count: wanted, isStanding: true };
  const { cores, memoryBytes, descriptors } = machine;
  const threads = Math.floor(Math.min(cores, memoryBytes / THREAD_MEMORY_BYTES, descriptors / THREAD_DESCRIPTORS));
  return { count: copiesDescriptors() ? Math.min(Math.max(threads - 1, 0), THREADS_MAX) : 0, isStanding: false };
}

const thisMachine = (): Machine => ({
  cores: availableParallelism(),
  memoryBytes: memoryBytesMax(),
  descriptors: descriptorsMax(),
});

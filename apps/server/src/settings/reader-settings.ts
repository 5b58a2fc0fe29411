import { availableParallelism } from 'node:os';
import { DRAFTING_THREADS_MIN, copiesDescriptors } from '@coffer/gateway';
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
 * Two cores have a second one for writes: the main thread keeps no writers, and one thread would be as busy as it was.
 *
 * @param wanted `reader_threads`: so many are always there
 */
export function readerSettings(wanted: number | undefined, machine = thisMachine()): ReaderSettings {
  if (wanted !== undefined) return { count: wanted, countForReads: wanted, isStanding: true };
  const { cores, memoryBytes, descriptors } = machine;
  const fitting = Math.floor(Math.min(memoryBytes / THREAD_MEMORY_BYTES, descriptors / THREAD_DESCRIPTORS)) - 1;
  const most = copiesDescriptors() && cores > 1 ? Math.min(Math.max(fitting, 0), THREADS_MAX) : 0;
  const countForReads = Math.min(cores - 1, most);
  return { count: Math.min(Math.max(countForReads, DRAFTING_THREADS_MIN), most), countForReads, isStanding: false };
}

const thisMachine = (): Machine => ({
  cores: availableParallelism(),
  memoryBytes: memoryBytesMax(),
  descriptors: descriptorsMax(),
});

import { setFlagsFromString } from 'node:v8';

/**
 * Gives all threads that begin from now on 3 MB for new objects, not the 24 of the main thread: next to nothing of a
 * read outlives its request. V8 reads the option when it makes a heap, and heeds it before `resourceLimits`.
 *
 * @param drafts they draft writes, which wait for their commits: then up to 12 MB, which saves them a tenth of their
 *   time
 */
export function keepThreadHeapsSmall(drafts: boolean): void {
  setFlagsFromString(`--max-semi-space-size=${drafts ? '4' : '1'}`);
}

import { setFlagsFromString } from 'node:v8';

/**
 * Gives all threads that begin from now on 3 MB for new objects, not the 24 of the main thread: next to nothing of a
 * reader outlives its request. V8 reads the option when it makes a heap, and heeds it before `resourceLimits`.
 */
export function keepThreadHeapsSmall(): void {
  setFlagsFromString('--max-semi-space-size=1');
}

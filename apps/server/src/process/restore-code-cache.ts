import { setFlagsFromString } from 'node:v8';

/**
 * Lets V8 use the precompiled code of Node's own modules, which it rejects while `--initial-old-space-size` is set. The
 * main thread's heap keeps that size, because V8 reads the flag only when it creates a heap.
 */
export function restoreCodeCache(): void {
  setFlagsFromString('--initial-old-space-size=0');
}

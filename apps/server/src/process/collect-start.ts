import { flushCompileCache } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Log } from '@coffer/kernel';
import { trimHeap } from './trim-heap.ts';

/** How long after the start memory is collected, in milliseconds: a node that ends before has no use for it. */
const AFTER_MS = 20_000;
/**
 * With more in use a node has work to do and should not stand still for this, in bytes. Room that is set aside does not
 * count: the first requests may have doubled that for new objects.
 */
const USED_BYTES_MAX = 64 * 1024 * 1024;

type Collect = (options: {
  readonly type: 'major';
  readonly execution: 'sync';
  readonly flavor: 'last-resort';
}) => void;

let timer: NodeJS.Timeout | undefined;

/**
 * Collects, a little later, what starting and unsealing left behind, and gives the pages back. V8 would keep them until
 * the heap has grown by as much again, which an idle node never does: 15 of some 110 MB. Takes a tenth of a second.
 */
export function collectStart(log: Log): void {
  clearTimeout(timer);
  timer = setTimeout(() => {
    // Node keeps a copy of all compiled code that it has read, until it has written what is new.
    flushCompileCache();
    if (process.memoryUsage().heapUsed > USED_BYTES_MAX) return;
    setFlagsFromString('--expose-gc');
    // A context made after that has the function; ours was made before.
    const collect = runInNewContext('gc') as Collect;
    setFlagsFromString('--no-expose-gc');
    collect({ type: 'major', execution: 'sync', flavor: 'last-resort' });
    trimHeap().catch((error: unknown) => log.debug('the C library keeps the pages that were freed', { error }));
  }, AFTER_MS).unref();
}

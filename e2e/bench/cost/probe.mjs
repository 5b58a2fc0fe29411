/** Preloaded into a server, and called through its inspector: counts what the main thread does. */
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { GCProfiler, getHeapStatistics, promiseHooks } from 'node:v8';

let hmacs = 0;
const { createHmac } = crypto;
crypto.createHmac = (...args) => {
  hmacs++;
  return createHmac(...args);
};
syncBuiltinESMExports();

/** Each starts counting, and returns the function that stops it and gives the count. */
const COUNTERS = {
  /** On V8's heap: what it has grown by, and what was collected meanwhile. */
  heapBytes() {
    const profiler = new GCProfiler();
    profiler.start();
    const before = getHeapStatistics().used_heap_size;
    return () => {
      let bytes = getHeapStatistics().used_heap_size - before;
      for (const { beforeGC, afterGC } of profiler.stop().statistics)
        bytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize;
      return bytes;
    };
  },
  hmacs() {
    const before = hmacs;
    return () => hmacs - before;
  },
  /** With a hook, each `await` counts as one more, and V8 allocates more for the rest of the process's life. */
  promises() {
    let promises = 0;
    const unhook = promiseHooks.onInit(() => void promises++);
    return () => {
      unhook();
      return promises;
    };
  },
};

let running = [];
globalThis.costProbe = {
  /** @param {string[]} names */
  start: (names) => void (running = names.map((name) => [name, COUNTERS[name]()])),
  /** @returns {Record<string, number>} */
  stop: () => Object.fromEntries(running.map(([name, stop]) => [name, stop()])),
};

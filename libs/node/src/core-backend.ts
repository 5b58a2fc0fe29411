import { workForCore } from '@coffer/core-api';
import type { Backend } from '@coffer/storage';

/**
 * The store as the barrier uses it. Engines read and write through it: what the store begins then (groups of writes,
 * timers, a disk that is opened anew) goes on for everybody, and must not count as the work of the mount that happened
 * to ask.
 */
export function coreBackend(backend: Backend): Backend {
  return {
    kind: backend.kind,
    get: (key) => workForCore(() => backend.get(key)),
    list: (prefix, options) => workForCore(() => backend.list(prefix, options)),
    keys: (range) => workForCore(() => backend.keys(range)),
    write: (batch) => workForCore(() => backend.write(batch)),
    refuseSize: (ops) => backend.refuseSize(ops),
    readBarrier: (signal) => workForCore(() => backend.readBarrier(signal)),
    epochForWrite: () => backend.epochForWrite?.(),
    subscribe: (listener) => backend.subscribe(listener),
    appliedIndex: () => backend.appliedIndex(),
    close: () => backend.close(),
  };
}

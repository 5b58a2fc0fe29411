import { workForCore } from '@coffer/core-engine-host';
import type { Backend, WriteBatch, WriteResult } from '@coffer/storage';

/**
 * The store as the barrier uses it. Engines read and write through it: what the store begins then (groups of writes,
 * timers, a disk that is opened anew) goes on for everybody, and must not count as the work of the mount that happened
 * to ask.
 *
 * @param intercept takes a write in place of the store, unless it returns undefined
 */
export function coreBackend(
  backend: Backend,
  intercept?: (batch: WriteBatch) => Promise<WriteResult> | undefined,
): Backend {
  return {
    kind: backend.kind,
    get: (key) => workForCore(() => backend.get(key)),
    list: (prefix, options) => workForCore(() => backend.list(prefix, options)),
    keys: (range) => workForCore(() => backend.keys(range)),
    write: (batch) => workForCore(() => intercept?.(batch) ?? backend.write(batch)),
    refuseSize: (ops) => backend.refuseSize(ops),
    readBarrier: (signal) => workForCore(() => backend.readBarrier(signal)),
    epochForWrite: () => backend.epochForWrite?.(),
    subscribe: (listener) => backend.subscribe(listener),
    appliedIndex: () => backend.appliedIndex(),
    close: () => backend.close(),
  };
}

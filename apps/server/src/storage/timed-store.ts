import type { Clock } from '@coffer/kernel';
import type { Meter } from '@coffer/metrics';
import type { Group, RemoteStore } from '@coffer/storage-remote';

/** The same store, with Vault's metrics of what the database takes for records. */
export function timedStore(store: RemoteStore, clock: Clock, meter: Meter): RemoteStore {
  const labels = { storage: store.kind === 'postgresql' ? 'postgres' : store.kind };
  const timed = async <T>(name: '{storage}.get' | '{storage}.list', work: Promise<T>): Promise<T> => {
    const begunMs = clock.monotonicMs();
    const found = await work;
    meter.took(name, clock.monotonicMs() - begunMs, labels);
    return found;
  };
  const commit = async (group: Group): Promise<boolean> => {
    const begunMs = clock.monotonicMs();
    if (!(await store.commit(group))) return false;
    const tookMs = clock.monotonicMs() - begunMs;
    for (const value of group.changes.values())
      meter.took(value ? '{storage}.put' : '{storage}.delete', tookMs, labels);
    return true;
  };
  return {
    kind: store.kind,
    get limits() {
      return store.limits;
    },
    open: () => store.open(),
    head: () => store.head(),
    get: (key) => timed('{storage}.get', store.get(key)),
    list: (prefix, options) => timed('{storage}.list', store.list(prefix, options)),
    keys: (range) => timed('{storage}.list', store.keys(range)),
    commit,
    claim: (epoch) => store.claim(epoch),
    feed: (after) => store.feed(after),
    holds: (group) => store.holds(group),
    trim: (upTo) => store.trim(upTo),
    nowMs: () => store.nowMs(),
    onHint: (listener) => store.onHint(listener),
    close: () => store.close(),
  };
}

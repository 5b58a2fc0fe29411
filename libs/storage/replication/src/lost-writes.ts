import { currentTimeline, forkOf, indexOf } from './history.ts';
import type { SiteStore } from './ports.ts';
import { SET_KEY, enabledSite, isSiteLocal } from './records.ts';
import type { LostWrites, Timeline } from './records.ts';

/** The report is one record. */
const LEASES_MAX = 2000;
const READ_BYTES = 1 << 20;

/** Works out what a site loses when it takes the state of a primary whose history has diverged from its own. */
export class LostWritesSurvey {
  readonly #mounts = new Map<string, { path: string; writes: number; deletes: number }>();
  /** By storage key: the last thing that this site did to each lease. */
  readonly #leases = new Map<string, { readonly id: string; readonly hasEnded: boolean; isInNewState?: true }>();
  #forkWal = 0;
  #isComplete = false;

  /** Reads this site's log after the fork. Only a former primary has these writes one by one. */
  static async of(store: SiteStore, otherHistory: readonly Timeline[]): Promise<LostWritesSurvey> {
    const survey = new LostWritesSurvey();
    const records = store.records();
    const { set, position } = records;
    const fork = set && position && forkOf(set.history, position.wal, otherHistory);
    if (!set || !position || fork === undefined) return survey;
    survey.#forkWal = fork;
    const { siteId, offset } = currentTimeline(set.history);
    const from = siteId === enabledSite(records)?.id ? indexOf(set.history, fork) : undefined;
    if (from !== undefined) await survey.#read(store, from, position.wal - offset);
    return survey;
  }

  async #read(store: SiteStore, from: number, end: number): Promise<void> {
    this.#isComplete = true;
    for (let read = from; read < end;) {
      const entries = store.log.read(read, end, READ_BYTES);
      if (!entries?.length) {
        this.#isComplete = false;
        return;
      }
      for (const { index, ops } of entries) {
        read = index;
        for (const { key, kind } of ops)
          if (!isSiteLocal(key) && key !== SET_KEY) this.#count(key, kind === 'delete', await store.describe(key));
      }
    }
  }

  #count(key: string, isDelete: boolean, { mount, leaseId }: Awaited<ReturnType<SiteStore['describe']>>): void {
    const counts = this.#mounts.get(mount) ?? { path: mount, writes: 0, deletes: 0 };
    this.#mounts.set(mount, counts);
    counts[isDelete ? 'deletes' : 'writes']++;
    if (leaseId === undefined) return;
    if (this.#leases.size < LEASES_MAX || this.#leases.has(key))
      this.#leases.set(key, { id: leaseId, hasEnded: isDelete });
    else this.#isComplete = false;
  }

  /** The new state has this key. */
  found(key: string): void {
    const lease = this.#leases.get(key);
    if (lease) lease.isInNewState = true;
  }

  report(saved: Pick<LostWrites, 'timeMs' | 'snapshotPath' | 'nodeId'>): LostWrites {
    const leases = [...this.#leases.values()];
    return {
      ...saved,
      forkWal: this.#forkWal,
      isComplete: this.#isComplete,
      mounts: [...this.#mounts.values()].sort((one, other) => (one.path < other.path ? -1 : 1)),
      leasesToRevoke: leases.filter(({ hasEnded, isInNewState }) => !hasEnded && !isInNewState).map(({ id }) => id),
      revocationsToRepeat: leases.filter(({ hasEnded, isInNewState }) => hasEnded && isInNewState).map(({ id }) => id),
    };
  }
}

import { SerialQueue, isCorrupt, loopShare } from '@coffer/kernel';
import { changedBelow } from '@coffer/core-records';
import type { ExpiredCounts, LeaseGroups } from '@coffer/core-api';
import type { Clock } from '@coffer/kernel';
import type { AppliedBatch, ParsingBackend } from '@coffer/storage';
import { DUE_INDEX, idKey, leaseNameOf, parseLease } from './records.ts';
import type { StoredLease } from './records.ts';

type LeavesQuota = (lease: StoredLease) => Promise<boolean>;

const PAGE = 256;
/** Unless revocation is paused, a lease is gone by then, so there is nothing to keep track of. */
const OVERDUE_MS = 1000;

/** See `ExpiredCounts`. It stores nothing, so a lease that a corrected clock makes valid again just counts again. */
export class ExpiredLeases implements ExpiredCounts {
  readonly #backend: ParsingBackend;
  readonly #clock: Clock;
  readonly #groupsOf: LeaseGroups;
  readonly #leavesQuota: LeavesQuota;
  readonly #turns = new SerialQueue();
  /** By the key in the index of due times. */
  readonly #groups = new Map<string, readonly string[]>();
  readonly #counts = new Map<string, number>();
  /** Keys before `#to` that have changed since they were read. */
  readonly #changed = new Set<string>();
  #to = DUE_INDEX.prefix;

  constructor(backend: ParsingBackend, clock: Clock, groupsOf: LeaseGroups, leavesQuota: LeavesQuota) {
    this.#leavesQuota = leavesQuota;
    this.#backend = backend;
    this.#clock = clock;
    this.#groupsOf = groupsOf;
  }

  of(group: string): number {
    return this.#counts.get(group) ?? 0;
  }

  applied({ keys, everything }: AppliedBatch): void {
    for (const key of changedBelow(keys, DUE_INDEX.prefix))
      if (key < this.#to) {
        this.#set(key, []);
        this.#changed.add(key);
      }
    if (everything || this.#changed.size > PAGE + this.#groups.size) this.reset();
  }

  reset(): void {
    for (const each of [this.#groups, this.#counts, this.#changed]) each.clear();
    this.#to = DUE_INDEX.prefix;
  }

  refresh(): Promise<void> {
    return this.#turns.take(() =>
      this.#read().catch((error: unknown) => {
        this.reset();
        throw error;
      }),
    );
  }

  async #read(): Promise<void> {
    const to = DUE_INDEX.key(this.#clock.nowMs() - OVERDUE_MS, '');
    if (to < this.#to) this.reset();
    let from = this.#to;
    this.#to = to;
    let keys: readonly string[] = [...this.#changed];
    do {
      for (const key of keys) {
        await loopShare();
        this.#changed.delete(key);
        const groups = await this.#groupsAt(key);
        if (this.#to !== to) return this.#read();
        if (!this.#changed.has(key)) this.#set(key, groups);
      }
      keys = from < to ? await this.#backend.keys({ from, to, limit: PAGE }) : [];
      from = `${keys.at(-1) ?? ''}\u0000`;
    } while (keys.length > 0);
  }

  async #groupsAt(key: string): Promise<readonly string[]> {
    const { namespaceId, id } = leaseNameOf(DUE_INDEX.nameOf(key), '');
    try {
      const lease = await this.#backend.getParsed(idKey(namespaceId, id), parseLease);
      // The quota still bounds the secrets that pile up in a service where revocations are slow or fail.
      const isWaiting = lease?.dueMs === DUE_INDEX.dueMsOf(key) && lease.revokeError === undefined;
      return isWaiting && (await this.#leavesQuota(lease)) ? await this.#groupsOf(lease) : [];
    } catch (error) {
      // A damaged lease keeps its place in the quota, and must not fail the requests of others.
      if (isCorrupt(error)) return [];
      throw error;
    }
  }

  #set(key: string, groups: readonly string[]): void {
    for (const group of this.#groups.get(key) ?? []) this.#counts.set(group, this.of(group) - 1);
    for (const group of groups) this.#counts.set(group, this.of(group) + 1);
    if (groups.length > 0) this.#groups.set(key, groups);
    else this.#groups.delete(key);
  }
}

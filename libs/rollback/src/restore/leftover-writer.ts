import type { OwnedWork } from '@coffer/core-records';
import { isoTime } from '@coffer/kernel';
import { TAKEOVER_PENDING_KEY } from '@coffer/replication';
import type { Found } from './deleted-entities.ts';
import { leftoverKey } from './leftovers.ts';
import type { StoredLeftover } from './leftovers.ts';
import { renewalsOfLease } from './lost-renewals.ts';
import type { RestoreComparison } from './restore-comparison.ts';

/** Changes the list of leftovers in the surviving state. */
export class LeftoverWriter {
  readonly #comparison: RestoreComparison;

  constructor(comparison: RestoreComparison) {
    this.#comparison = comparison;
  }

  /** @returns whether this cluster has made the change in the other system */
  async add({ object, place, key }: Found): Promise<boolean> {
    const { deps, states, nowMs } = this.#comparison;
    const { replaced } = states.views('');
    const { type, change, name, details = {}, remedy } = object;
    const createdOn = await this.#ownerOf(key);
    const renewals = type === 'lease' ? await renewalsOfLease(replaced, key) : undefined;
    const origin = { restore_time: isoTime(nowMs), createdOn };
    const leftover: StoredLeftover = { type, change, ...place, name, details, remedy, ...origin, renewals };
    states.writable('').putJson(leftoverKey(key, name), leftover);
    return createdOn === deps.raft.clusterId();
  }

  /** @param key of the record that an earlier restore has rolled back */
  remove(key: string, name: string): void {
    this.#comparison.states.writable('').delete(leftoverKey(key, name));
  }

  /** Before a takeover, a change that the snapshot lacks may be the original's, which still has its record. */
  async #ownerOf(key: string): Promise<string | undefined> {
    const { deps, restore, states } = this.#comparison;
    const ownId = deps.raft.clusterId();
    const isCopy = (await deps.raft.get(TAKEOVER_PENDING_KEY)) !== undefined;
    const isAllOwn = !isCopy || (restore.doubt === undefined && restore.snapshot.meta.ClusterID === ownId);
    return isAllOwn ? ownId : (await states.views('').replaced.getJson<OwnedWork>(key))?.createdOn;
  }
}

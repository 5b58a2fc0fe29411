/* What the replication records of a snapshot and of this cluster say about each other. */
import { currentTimeline, forkOf, includes, lineageOf, passedThrough } from '@coffer/replication';
import type { Records } from '@coffer/replication';
import { ownerOf } from '../replication/stored-records.ts';

/** A Raft cluster with its replication records. */
export interface ClusterRecords extends Records {
  readonly clusterId: string | undefined;
}

export interface SiteRelation {
  /** This cluster has saved the snapshot, or a site that is or was in its replication set, and is not its rival. */
  readonly isOwn: boolean;
  /**
   * `passed`: the present history has passed through the snapshot. `forked`: both began alike, and the snapshot has
   * writes that this cluster never got. Undefined if they share no timeline, as after a restore.
   */
  readonly position: 'passed' | 'forked' | undefined;
}

/** Whether a snapshot comes from a promotion that this cluster has not succeeded. That site may still serve. */
function isOfRival({ set }: Records, { set: savedSet }: Records): boolean {
  if (!set || savedSet?.id !== set.id) return false;
  return !includes(lineageOf(set), lineageOf(savedSet));
}

function isOwn(present: ClusterRecords, saved: ClusterRecords): boolean {
  if (saved.clusterId === present.clusterId) return true;
  if (present.set?.sites.some(({ clusterId }) => clusterId === saved.clusterId)) return true;
  const owner = ownerOf(present);
  return owner !== undefined && owner === (ownerOf(saved) ?? saved.clusterId) && !isOfRival(present, saved);
}

function positionOf({ set }: Records, saved: Records, index: number): SiteRelation['position'] {
  if (!set || !saved.set) return undefined;
  const timeline = currentTimeline(saved.set.history);
  const wal = saved.position?.wal ?? index + timeline.offset;
  // Only a primary restores, so it has all of its newest timeline.
  const head = Infinity;
  if (passedThrough(set.history, head, timeline.id, wal)) return 'passed';
  return forkOf(set.history, head, saved.set.history) === undefined ? undefined : 'forked';
}

/** @param index the Raft index of the snapshot, in the cluster that saved it */
export const siteRelationOf = (present: ClusterRecords, saved: ClusterRecords, index: number): SiteRelation => ({
  isOwn: isOwn(present, saved),
  position: positionOf(present, saved, index),
});

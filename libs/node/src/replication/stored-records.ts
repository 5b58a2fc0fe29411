import type { AesGcmBarrier } from '@coffer/barrier';
import type { RaftNode } from '@coffer/cluster';
import { parseFrozen } from '@coffer/core-records';
import { whenReady } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { POSITION_KEY, RESTORE_HOLD_KEY, SET_KEY, SITE_KEY, TAKEOVER_PENDING_KEY } from '@coffer/replication';
import type { Position, Records, ReplicationSet } from '@coffer/replication';

type RecordReader = Pick<AesGcmBarrier, 'sealed' | 'getParsed'>;

export const NO_RECORDS: Records = { site: undefined, set: undefined, position: undefined };

/** Whether a storage key is one of those that `readRecords` reads. */
export const isRecordKey = (key: string): boolean =>
  key === SITE_KEY ||
  key === SET_KEY ||
  key === POSITION_KEY ||
  key === RESTORE_HOLD_KEY ||
  key === TAKEOVER_PENDING_KEY;

/** See `ReplicationSet.ownerId`. It outlasts the revocation of a site, and the end of replication. */
export const ownerOf = ({ site, set }: Records): string | undefined =>
  site?.mode === 'disabled' ? site.ownerId : set?.ownerId;

/** The replication records of this cluster; at once, unless the disk has just failed. @throws as the barrier */
export function readRecords(raft: Pick<RaftNode, 'get' | 'clusterId'>, barrier: RecordReader): MaybePromise<Records> {
  if (barrier.sealed) return NO_RECORDS;
  return whenReady(raft.get(RESTORE_HOLD_KEY), (hold) =>
    whenReady(raft.get(TAKEOVER_PENDING_KEY), (takeover) =>
      whenReady(readRole(raft, barrier), (records) => ({
        ...records,
        ...(hold && { isHeld: true }),
        ...(takeover && { awaitsTakeover: true }),
      })),
    ),
  );
}

function readRole(raft: Pick<RaftNode, 'get' | 'clusterId'>, barrier: RecordReader): MaybePromise<Records> {
  // Empty after the restore of a snapshot with other keys.
  return whenReady(raft.get(SITE_KEY), (stored) =>
    whenReady(stored?.length ? barrier.getParsed(SITE_KEY, parseFrozen) : undefined, (parsed) => {
      const site = parsed as Records['site'];
      if (!site || site.clusterId !== raft.clusterId()) return NO_RECORDS;
      if (site.mode === 'disabled') return { ...NO_RECORDS, site };
      return whenReady(barrier.getParsed(SET_KEY, parseFrozen), (set) =>
        whenReady(raft.get(POSITION_KEY), (position) => ({
          site,
          set: set as ReplicationSet | undefined,
          position: position?.length ? (parseFrozen(position) as Position) : undefined,
        })),
      );
    }),
  );
}

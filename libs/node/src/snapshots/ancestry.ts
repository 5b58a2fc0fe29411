/* Whether the present state has grown out of a snapshot. Only then was a credential that it lacks revoked since. */
import { encodeJson, parseFrozen } from '@coffer/core-records';
import { TAKEOVER_PENDING_KEY } from '@coffer/replication';
import { comparisonFailure, digestOf } from '@coffer/rollback';
import type { Restore } from '@coffer/rollback';
import type { ReplicationDeps } from '../replication/replication-deps.ts';
import { REPLACED_KEY } from '../replication/site-records.ts';
import { knownFormat } from './known-format.ts';
import type { ReceivedSnapshot } from './site-restore.ts';

const ANCESTORS_MAX = 100;
/** Up to this format, `REPLACED_KEY` does not change with every replacement. */
const UNMARKED_FORMAT_MAX = 6;

/** A cluster's history from one replacement of its state up to a Raft index. */
interface History {
  readonly clusterId: string | undefined;
  /** The digest of `REPLACED_KEY` during that time. */
  readonly mark: string;
  readonly index: number;
  /** How much the restore that went back to this index has kept for other systems. An exact rollback keeps nothing. */
  readonly kept?: 'all' | 'own-writes' | undefined;
}

export interface Ancestry extends Pick<Restore, 'doubt' | 'newer'> {
  /** The plaintext of `REPLACED_KEY` for the restored state. */
  readonly record: Uint8Array;
}

/** Returns the histories that the present state contains, the oldest first. */
async function presentHistories({ raft, barrier }: ReplicationDeps): Promise<readonly History[]> {
  const mark = digestOf(await raft.get(REPLACED_KEY));
  const own = { clusterId: raft.clusterId(), mark, index: raft.appliedIndex() };
  const stored = await barrier.get(REPLACED_KEY);
  // A single byte lists no history, as after a copy by replication.
  const earlier = stored && stored.length > 1 ? (parseFrozen(stored) as readonly History[]) : [];
  return [...earlier, own];
}

const historyOf = ({ meta, replacementMark }: ReceivedSnapshot): History => ({
  clusterId: meta.ClusterID,
  mark: digestOf(replacementMark),
  index: meta.Index,
});

const hasKeptAll = ({ kept }: History): boolean => kept === 'all';

const isSameHistory = (one: History, other: History): boolean =>
  one.clusterId === other.clusterId && one.mark === other.mark;

/** See `Restore.newer`, for a snapshot of this cluster or of another of its sites that is no ancestor. */
function newerState(histories: readonly History[], saved: History, isForked: boolean): Restore['newer'] {
  const restores = histories.slice(0, -1);
  const at = histories.findLastIndex((history) => isSameHistory(history, saved));
  // The disks are from a backup. No key rotation tells what was written on them since.
  if (at === restores.length) return undefined;
  if (isForked) return 'snapshot';
  if (restores.slice(at < 0 ? -1 : at).every(hasKeptAll)) return 'present';
  return restores.at(-1)?.kept === undefined ? 'snapshot' : undefined;
}

/** The same for a snapshot that does not tell its history: no restore since may have gone back without keeping. */
function newerThanUnmarked(histories: readonly History[], saved: History): Restore['newer'] {
  const own = histories.at(-1);
  const isAhead = own !== undefined && own.clusterId === saved.clusterId && own.index < saved.index;
  return !isAhead && histories.slice(0, -1).every(hasKeptAll) ? 'present' : undefined;
}

/**
 * For an exact rollback, damage to the present state is a doubt and no error, because the restore may be its repair.
 *
 * @throws as `comparisonFailure` for any other restore
 */
export async function ancestryOf(deps: ReplicationDeps, snapshot: ReceivedSnapshot): Promise<Ancestry> {
  const { isOwn, position, repeatRevocations } = snapshot;
  const saved = historyOf(snapshot);
  const ancestry = (doubt: string | undefined, newer: Restore['newer'], earlier: readonly History[] = []): Ancestry => {
    const kept = newer === 'present' ? 'all' : 'own-writes';
    const history: History = { ...saved, kept: repeatRevocations ? kept : undefined };
    return { doubt, newer, record: encodeJson([...earlier, history].slice(-ANCESTORS_MAX)) };
  };
  const histories = await presentHistories(deps).catch((error: unknown) => {
    if (repeatRevocations) throw comparisonFailure(error, REPLACED_KEY);
    return undefined;
  });
  if (!histories) return ancestry('the record of earlier restores could not be read', undefined);
  const isCopy = (await deps.raft.get(TAKEOVER_PENDING_KEY)) !== undefined;
  /** A copy has changed nothing in other systems. Nothing orders the states of two independent clusters. */
  const unrelated = (doubt: string, newerIfOwn: Restore['newer']): Ancestry => {
    if (isCopy) return ancestry(doubt, 'snapshot');
    return ancestry(doubt, isOwn ? newerIfOwn : undefined);
  };
  if (knownFormat(snapshot.meta.Format) <= UNMARKED_FORMAT_MAX)
    return unrelated('the snapshot has a data format below 7', newerThanUnmarked(histories, saved));
  const at = histories.findLastIndex((history) => isSameHistory(history, saved) && saved.index <= history.index);
  if (at >= 0 || position === 'passed') return ancestry(undefined, 'present', histories.slice(0, Math.max(at, 0)));
  const newer = newerState(histories, saved, position === 'forked');
  return unrelated('the present data is not known to descend from the snapshot', newer);
}

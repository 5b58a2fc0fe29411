/* Whether the present state has grown out of a snapshot. Only then was a credential that it lacks revoked since. */
import { encodeJson, parseFrozen } from '@coffer/core-records';
import { digestOf } from '@coffer/rollback';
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
}

export interface Ancestry {
  /** Why the snapshot is not known to be an ancestor of the present state; undefined if it is one. */
  readonly doubt: string | undefined;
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

async function historyOf({ meta, pages }: ReceivedSnapshot): Promise<History> {
  let mark: Uint8Array | undefined;
  for await (const page of pages()) mark ??= page.find(([key]) => key === REPLACED_KEY)?.[1];
  return { clusterId: meta.ClusterID, mark: digestOf(mark), index: meta.Index };
}

/** Damage to the present state is a doubt and no error, because the restore may be its repair. */
export async function ancestryOf(deps: ReplicationDeps, snapshot: ReceivedSnapshot): Promise<Ancestry> {
  const saved = await historyOf(snapshot);
  const unrelated = (doubt: string): Ancestry => ({ doubt, record: encodeJson([saved]) });
  if (knownFormat(snapshot.meta.Format) <= UNMARKED_FORMAT_MAX)
    return unrelated('the snapshot has a data format below 7');
  const histories = await presentHistories(deps).catch(() => undefined);
  if (!histories) return unrelated('the record of earlier restores could not be read');
  const at = histories.findLastIndex(
    ({ clusterId, mark, index }) => clusterId === saved.clusterId && mark === saved.mark && saved.index <= index,
  );
  if (at < 0) return unrelated('the present data is not known to descend from the snapshot');
  return { doubt: undefined, record: encodeJson([...histories.slice(0, at), saved].slice(-ANCESTORS_MAX)) };
}

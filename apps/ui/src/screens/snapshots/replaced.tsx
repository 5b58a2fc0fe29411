import type { ReactElement } from 'react';
import { keepsVersions, useMounts } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { Wait } from '../../parts/wait.tsx';
import { useListed } from '../../secrets/use-listed.ts';
import { useRaft } from '../../session/cluster.ts';
import type { SnapshotHead } from '../../snapshots/snapshot-head.ts';
import { ago, count, listed as sentence, moment } from '../../words/time.ts';

/** Named at most; the others are counted. */
const NAMED_MAX = 8;

/** What a restore would undo, as far as the session may see it. */
export function Replaced({ head: { index, takenMs } }: { readonly head: SnapshotHead }): ReactElement {
  const { data: raft } = useRaft();
  const { data: mounts = [] } = useMounts();
  const newest = Math.max(0, ...Object.values(raft?.servers ?? {}).map(({ last_index: last }) => last));
  return (
    <>
      <p className="read">
        Taken on <b>{moment(takenMs)}</b>, {ago(takenMs)}.{' '}
        {newest > 0 &&
          (newest >= index
            ? `The cluster has committed ${count(newest - index, 'change')} since, which will be lost.`
            : 'The snapshot is ahead of this cluster: it comes from another cluster, or from before an earlier restore.')}
      </p>
      {mounts.filter(keepsVersions).map((mount) => (
        <ChangedSince key={mount.path} mount={mount} takenMs={takenMs} />
      ))}
      <p className="read">This preview names only writes to KV version 2 secrets that you may see.</p>
    </>
  );
}

function ChangedSince({ mount, takenMs }: { readonly mount: Mount; readonly takenMs: number }): ReactElement | null {
  const { listed, isPartial, isPending, error } = useListed(mount);
  const changed = listed.filter(({ updated }) => updated !== '' && new Date(updated).getTime() > takenMs);
  const isIncomplete = isPartial || Boolean(error) || listed.some(({ updated }) => updated === '');
  if (isPending) return <Wait />;
  if (changed.length === 0)
    return isIncomplete ? (
      <p className="read warn">
        It is unknown which secrets in <b>{mount.path}</b> have changed.
      </p>
    ) : null;
  const names = changed.slice(0, NAMED_MAX).map(({ path }) => path);
  const more = changed.length - names.length;
  return (
    <p className="read">
      In <b>{mount.path}</b> {isIncomplete ? 'at least ' : ''}
      {count(changed.length, 'secret')} changed since: {sentence(more > 0 ? [...names, `${String(more)} more`] : names)}
      .
    </p>
  );
}

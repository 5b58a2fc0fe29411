import type { ReactElement } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import { commandOf, copiesOf, curlOf } from '../../api/copies.ts';
import type { Copies } from '../../api/copies.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { CONFIGURATIONS, useSchedules } from '../../snapshots/schedules.ts';
import type { Schedule } from '../../snapshots/schedules.ts';
import { ago } from '../../words/time.ts';
import { Loaded } from '../admin/loaded.tsx';
import { Leftovers } from './leftovers.tsx';
import { RestoreHold } from './restore-hold.tsx';
import { RestoreSnapshot } from './restore-snapshot.tsx';
import { SaveSnapshot } from './save-snapshot.tsx';
import { Schedules } from './schedules.tsx';

const SNAPSHOT = 'sys/storage/raft/snapshot';
const FILE = 'coffer.snap';

/** Ways to take one elsewhere. */
const copiesOfTaking = (): Copies => ({
  ...copiesOf({ path: SNAPSHOT, does: 'read' }),
  'Command line': commandOf('operator raft snapshot save', [], FILE),
  curl: `${curlOf(SNAPSHOT)} \\\n  -o ${FILE}`,
});

/** A status has only the last attempt, so a failure says nothing about earlier snapshots. */
function summaryOf(schedules: readonly Schedule[]): string {
  if (schedules.some(({ status }) => !status)) return 'The time of the last automatic snapshot is unknown.';
  const last = schedules
    .flatMap(({ status }) => (status?.last_snapshot_error === '' && status.last_snapshot_end) || [])
    .sort()
    .at(-1);
  if (last !== undefined) return `The last one was taken ${ago(last)} and verified.`;
  return schedules.some(({ status }) => status?.last_snapshot_error)
    ? 'The last automatic snapshot failed.'
    : 'No automatic snapshot has been taken yet.';
}

/** The state of the whole cluster as a file: taken now, taken by themselves, and put back. */
export function Snapshots(): ReactElement {
  const { may } = useCapabilities([SNAPSHOT]);
  const query = useSchedules();
  return (
    <>
      <PageHead title="Snapshots" copies={may(SNAPSHOT, 'read') ? copiesOfTaking() : undefined}>
        <p>
          {query.data && summaryOf(query.data)} Snapshots are encrypted. Restoring one requires the keys that were in
          use when it was taken.
        </p>
      </PageHead>
      <RestoreHold />
      <Leftovers />
      {may(SNAPSHOT, 'read') && <SaveSnapshot path={SNAPSHOT} />}
      <Loaded query={query} path={`${CONFIGURATIONS}/`}>
        {(schedules) =>
          schedules ? (
            <Schedules schedules={schedules} />
          ) : (
            <p className="read">
              Automatic snapshots are not shown. That needs the <code>list</code> and <code>sudo</code> capabilities on{' '}
              <code>{CONFIGURATIONS}/</code>, and Raft storage.
            </p>
          )
        }
      </Loaded>
      {may(SNAPSHOT, 'update') && may(SNAPSHOT, 'sudo') && <RestoreSnapshot path={SNAPSHOT} />}
    </>
  );
}

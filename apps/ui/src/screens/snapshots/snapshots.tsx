import type { ReactElement } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import { commandOf, copiesOf, curlOf } from '../../api/copies.ts';
import type { Copies } from '../../api/copies.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { useSnapshots } from '../../snapshots/schedules.ts';
import { ago } from '../../words/time.ts';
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

/** The state of the whole cluster as a file: taken now, taken by themselves, and put back. */
export function Snapshots(): ReactElement {
  const { may } = useCapabilities([SNAPSHOT]);
  const { data: schedules } = useSnapshots();
  const ends = (schedules ?? []).flatMap(({ last_snapshot_end: end, last_snapshot_error: error }) =>
    end !== null && error === '' ? [end] : [],
  );
  const last = ends.sort().at(-1);
  return (
    <>
      <PageHead title="Snapshots" copies={may(SNAPSHOT, 'read') ? copiesOfTaking() : undefined}>
        <p>
          {last === undefined
            ? 'No automatic snapshot has been taken yet.'
            : `The last one was taken ${ago(last)} and verified.`}{' '}
          Snapshots are encrypted. Restoring one requires the keys that were in use when it was taken.
        </p>
      </PageHead>
      {may(SNAPSHOT, 'read') && <SaveSnapshot path={SNAPSHOT} />}
      {schedules && <Schedules schedules={schedules} />}
      {may(SNAPSHOT, 'update') && may(SNAPSHOT, 'sudo') && <RestoreSnapshot path={SNAPSHOT} />}
    </>
  );
}

import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { ask, askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { UNCHANGED } from '../../parts/action.ts';
import { Failure } from '../../parts/failure.tsx';
import { Needs } from '../../parts/needs.tsx';
import { readInRoot } from '../overview/read-if-granted.ts';
import '../admin/admin.css';

const HOLD = 'sys/storage/raft/restore-hold';

/** The quarantine of a restored cluster, or its wait for a takeover, and the button that ends both. */
export function RestoreHold(): ReactElement | null {
  const { may, known } = useCapabilities([HOLD]);
  const { data, error, refetch } = useQuery({
    queryKey: ['restore-hold'],
    queryFn: ({ client, signal }) =>
      readInRoot(client, HOLD, ['read'], () => askData('GET sys/storage/raft/restore-hold', {}, { signal })),
  });
  if (error) return <Failure error={error} path={HOLD} retry={refetch} />;
  if (!data || !(data.held || data.takeover_pending)) return null;
  return (
    <section className="after-restore">
      <h2 className="warn">{data.held ? 'This cluster is in quarantine' : 'This cluster has not taken over'}</h2>
      <p className="read">
        Since the restore, it revokes no restored lease and rotates no credential, because another cluster may still use
        them.
      </p>
      {may(HOLD, 'delete') && may(HOLD, 'sudo') ? (
        <div className="row admin-pager">
          <ActionButton
            verb="Take over"
            of="the restored credentials"
            className="button"
            takesAway
            confirm="This cluster will revoke expired leases and rotate passwords. Never do this while the original cluster is in use."
            act={() => ask('DELETE sys/storage/raft/restore-hold')}
            done="This cluster has taken over."
            failed={UNCHANGED}
          />
        </div>
      ) : (
        known && <Needs what="Taking over" capability="delete" needsSudo path={HOLD} />
      )}
    </section>
  );
}

import type { ReactElement } from 'react';
import { DR } from './replication-api.ts';
import type { ReplicationStatus } from './replication-api.ts';

/** Shown while an operator has to choose between this cluster and another primary. */
export function Conflict({ status }: { readonly status: ReplicationStatus }): ReactElement | undefined {
  if (!status.conflicting_primaries?.length) return undefined;
  return (
    <div className="frame" role="alert">
      <h2>Two primaries are in conflict</h2>
      <p>
        This cluster and {status.conflicting_primaries.join(', ')} were primaries at the same time, and each may have
        writes that the other lacks. Choose the one to keep, and send all clients there.
      </p>
      <p>
        On the other, write <code>{DR}/primary/demote</code> if it is still a primary, and then{' '}
        <code>{DR}/secondary/update-primary</code>. That saves a snapshot and replaces its data.
      </p>
    </div>
  );
}

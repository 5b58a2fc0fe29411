import type { ReactElement } from 'react';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { Failure } from '../../parts/failure.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { RestoreHold } from '../snapshots/restore-hold.tsx';
import { Conflict } from './conflict.tsx';
import { EnableReplication } from './enable-replication.tsx';
import { DR, useReplication } from './replication-api.ts';
import { Secondaries } from './secondaries.tsx';
import { SecondaryStatus } from './secondary-gate.tsx';

const RESUME = `${DR}/resume`;
const DISABLE = `${DR}/primary/disable`;

const SUMMARIES = {
  disabled: 'DR replication keeps a copy of all data on a second cluster, which can take over. It is not enabled.',
  primary: 'This cluster is the DR primary.',
  secondary: 'This cluster is a performance secondary: it serves reads, and forwards the rest to the primary.',
} as const;

function Paused({ reason }: { readonly reason: string }): ReactElement {
  const { may } = useCapabilities([RESUME]);
  const resume = (): Promise<unknown> => ask('POST sys/replication/dr/resume');
  return (
    <section className="frame">
      <h2>Lease expiry, rotations and webhooks are paused</h2>
      <p>
        {reason === 'drill'
          ? 'This cluster is a drill copy with the credentials of production.'
          : 'This cluster has restarted and cannot reach a secondary, which may have been promoted.'}{' '}
        Resume only if no other cluster is the primary.
      </p>
      {may(RESUME, 'sudo') && <ActForm action="Resume" act={resume} done="Resumed." />}
    </section>
  );
}

function DisablePrimary(): ReactElement | undefined {
  const { may } = useCapabilities([DISABLE]);
  const disable = (): Promise<unknown> => ask('POST sys/replication/dr/primary/disable');
  if (!may(DISABLE, 'update')) return undefined;
  return (
    <section>
      <h2>Disable replication</h2>
      <p className="read">Secondaries keep their copies. The data format does not change back.</p>
      <ActForm action="Disable…" act={disable} done="Replication is disabled." />
    </section>
  );
}

/** Replication on a cluster that serves clients. Any other shows `SecondaryGate` instead. */
export function Replication(): ReactElement {
  const { data: status, error, refetch } = useReplication();
  const isRestoreHold = status?.paused_by === 'restore-hold';
  return (
    <>
      <PageHead title="Replication">
        {status && (status.mode !== 'secondary' || status.serving) && <p>{SUMMARIES[status.mode]}</p>}
      </PageHead>
      {error && <Failure error={error} path={`${DR}/status`} retry={refetch} />}
      {status && <Conflict status={status} />}
      {isRestoreHold && <RestoreHold />}
      {status?.paused && !isRestoreHold ? <Paused reason={status.paused} /> : undefined}
      {status?.serving === true && <SecondaryStatus status={status} />}
      {status?.mode === 'disabled' && <EnableReplication />}
      {status?.mode === 'primary' && <Secondaries status={status} />}
      {status?.mode === 'primary' && <DisablePrimary />}
    </>
  );
}

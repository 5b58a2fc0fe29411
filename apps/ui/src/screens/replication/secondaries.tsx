import { useState } from 'react';
import type { ReactElement } from 'react';
import { ask } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { asConfirmed } from '../../api/consequences.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { Question } from '../../parts/question.tsx';
import { Well } from '../../parts/well.tsx';
import { sizeOf } from '../../words/size.ts';
import { Warnings } from '../engines/settings/warnings.tsx';
import { PerformanceFields } from './performance-fields.tsx';
import type { PerformanceSettings } from './performance-fields.tsx';
import { DR, lagText } from './replication-api.ts';
import type { Peer, ReplicationStatus } from './replication-api.ts';
import { required } from '../../api/required.ts';

const ADD = `${DR}/primary/secondary-token`;
const REVOKE = `${DR}/primary/revoke-secondary`;

function waitText({ wait, strict }: ReplicationStatus): string {
  if (wait === 'none') return 'No write waits for a secondary.';
  const what = wait === 'all' ? 'All writes' : 'New keys, rotated passwords and revocations';
  return `${what} wait for a secondary, and ${strict === true ? 'fail' : 'succeed with a warning'} if none confirms.`;
}

interface Issued {
  readonly id: string;
  readonly token: string;
  readonly warnings: readonly string[];
}

function AddSecondary(): ReactElement {
  const [id, setId] = useState('');
  const [performance, setPerformance] = useState<PerformanceSettings>();
  const [issued, setIssued] = useState<Issued>();
  const add = async (): Promise<void> => {
    if (performance) await asConfirmed(() => ask('POST sys/replication/performance/primary/enable', {}));
    const [fields, options] = [{ id: id.trim() }, { isWrapped: true }];
    const response = await (performance
      ? ask(
          'POST sys/replication/performance/primary/secondary-token',
          { ...fields, ...performance, local_logins: performance.local_logins.match(/[^,\s]+/g) ?? [] },
          options,
        )
      : ask('POST sys/replication/dr/primary/secondary-token', fields, options));
    setIssued({ id: id.trim(), token: required(response, 'wrap_info').token, warnings: response.warnings ?? [] });
    setId('');
  };
  return (
    <section>
      <h2>Add a secondary</h2>
      <ActForm action="Create activation token" isReady={id.trim() !== ''} act={add}>
        <label className="field">
          Secondary ID
          <input value={id} onChange={(event) => setId(event.target.value)} />
        </label>
        <PerformanceFields value={performance} set={setPerformance} />
      </ActForm>
      {issued && (
        <>
          <p className="read" role="status">
            Enter this token on the Replication page of {issued.id} within 30 minutes. It works once, and gives its
            holder a copy of all data.
          </p>
          <Warnings warnings={issued.warnings} />
          <Well key={issued.token} label="activation token" read={() => Promise.resolve(issued.token)} />
        </>
      )}
    </section>
  );
}

interface RowProps {
  readonly peer: Peer;
  readonly revoke: (() => void) | undefined;
}

const Row = ({ peer, revoke }: RowProps): ReactElement => (
  <tr>
    <th scope="row">{peer.node_id}</th>
    <td>{peer.max_staleness === undefined ? 'DR' : `performance, up to ${String(peer.max_staleness)} s stale`}</td>
    <td className="wide">{peer.cluster_address}</td>
    <td className={peer.connection_status === 'connected' ? '' : 'warn'}>{peer.connection_status}</td>
    <td>{lagText(peer.lag_seconds, peer.lag_known)}</td>
    <td className="wide">{peer.lag_bytes === undefined ? 'unknown' : sizeOf(peer.lag_bytes)}</td>
    <td className="n">
      {revoke && (
        <button type="button" className="link danger" aria-label={`Revoke ${peer.node_id}`} onClick={revoke}>
          Revoke
        </button>
      )}
    </td>
  </tr>
);

/** The secondaries of a primary, with their lag. */
export function Secondaries({ status }: { readonly status: ReplicationStatus }): ReactElement {
  const { may } = useCapabilities([ADD, REVOKE]);
  const [leaving, setLeaving] = useState<string>();
  const { secondaries = [], spool_bytes: spool = 0, spool_limit_bytes: limit = 0 } = status;
  return (
    <>
      <section>
        <h2>Secondaries</h2>
        {secondaries.length === 0 ? (
          <p className="read">There is no secondary yet.</p>
        ) : (
          <table>
            <thead>
              <tr>
                <th>Secondary</th>
                <th>Kind</th>
                <th className="wide">Address</th>
                <th>Connection</th>
                <th>Lag</th>
                <th className="wide">Unreplicated</th>
                <th>
                  <span className="hide">Action</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {secondaries.map((peer) => (
                <Row
                  key={peer.node_id}
                  peer={peer}
                  revoke={may(REVOKE, 'update') ? () => setLeaving(peer.node_id) : undefined}
                />
              ))}
            </tbody>
          </table>
        )}
        <p className="read">
          {waitText(status)} The spool holds {sizeOf(spool)} of at most {sizeOf(limit)}. For a planned switchover, run{' '}
          <code>coffer operator replication switch</code>.
        </p>
      </section>
      {may(ADD, 'sudo') && <AddSecondary />}
      {leaving !== undefined && (
        <Question
          title={`Revoke the secondary ${leaving}?`}
          action="Revoke"
          takesAway
          act={() => ask('POST sys/replication/dr/primary/revoke-secondary', { id: leaving })}
          done={`Revoked ${leaving}.`}
          close={() => setLeaving(undefined)}
        >
          <p>It receives no more data, and keeps the copy that it has. Adding it again needs a new activation token.</p>
        </Question>
      )}
    </>
  );
}

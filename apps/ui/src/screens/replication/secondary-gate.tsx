import { useState } from 'react';
import type { ReactElement } from 'react';
import { ask } from '../../api/ask.ts';
import { showWarnings } from '../../api/site-warnings.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { Question } from '../../parts/question.tsx';
import { Gate } from '../gate/gate.tsx';
import { Conflict } from './conflict.tsx';
import { lagText } from './replication-api.ts';
import type { ReplicationStatus } from './replication-api.ts';

function stateText({ state = '', fenced, diverged }: ReplicationStatus): string {
  if (fenced === true) return 'fenced: another cluster was promoted';
  if (diverged === true) return 'diverged from the primary';
  return { 'stream-wals': 'streaming', 'merkle-sync': 'copying a snapshot' }[state] ?? state;
}

function Promote(): ReactElement {
  const [token, setToken] = useState('');
  const [force, setForce] = useState(false);
  const [isAsking, setAsking] = useState(false);
  const promote = async (): Promise<string> => {
    const { data } = await ask(
      'POST sys/replication/dr/secondary/promote',
      {
        dr_operation_token: token.trim(),
        force,
      },
      { namespace: '' },
    );
    const period = data.data_age_known === false ? 'an unknown period' : `the last ${lagText(data.data_age_seconds)}`;
    // A message would be gone before the user has signed in.
    if (!data.lossless) showWarnings([`The promotion may have lost the writes of ${period}`]);
    return data.lossless ? 'This cluster is the primary. No write was lost.' : 'This cluster is the primary.';
  };
  return (
    <details>
      <summary>Promote after a disaster</summary>
      <ActForm action="Promote" isReady={token.trim() !== ''} act={() => Promise.resolve(setAsking(true))}>
        <label className="field">
          DR operation token, or a token of the primary
          <input type="password" autoComplete="off" value={token} onChange={(event) => setToken(event.target.value)} />
        </label>
        <label className="check">
          <input type="checkbox" checked={force} onChange={(event) => setForce(event.target.checked)} />
          Force: promote although the primary responds
        </label>
      </ActForm>
      {isAsking && (
        <Question
          title="Make this cluster the primary?"
          action="Promote"
          takesAway
          act={promote}
          done={(message) => message}
          close={() => setAsking(false)}
        >
          <p>
            Writes that have not arrived here are lost. If the primary is only cut off, both clusters accept writes
            until they reach each other.
          </p>
        </Question>
      )}
    </details>
  );
}

/** The state of a secondary, and the form that promotes it. */
export function SecondaryStatus({ status }: { readonly status: ReplicationStatus }): ReactElement {
  const rows = [
    ['State', stateText(status)],
    [
      'Primary',
      (status.primaries ?? []).map((peer) => `${peer.cluster_address} (${peer.connection_status})`).join(', '),
    ],
    ['Lag', lagText(status.lag_seconds, status.lag_known)],
    [
      'Staleness',
      status.max_staleness === undefined
        ? ''
        : `${lagText(status.staleness_seconds ?? undefined)} of at most ${lagText(status.max_staleness)}`,
    ],
    ['Last error', status.last_error ?? ''],
    [
      'Ready to promote',
      status.ready_to_promote === true ? 'yes' : `no: ${status.not_ready_reasons?.join('; ') ?? ''}`,
    ],
  ].filter(([, value]) => value !== '');
  return (
    <>
      <table>
        <caption className="hide">Replication status</caption>
        <tbody>
          {rows.map(([name, value]) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td>{value}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <Promote />
    </>
  );
}

/** All that a secondary shows while it serves no clients. */
export function SecondaryGate({ status }: { readonly status: ReplicationStatus }): ReactElement {
  const reason = status.not_serving_reason;
  return (
    <Gate title={reason ? 'This performance secondary is not serving' : 'This cluster is a DR secondary'}>
      <p>
        {reason ? `Reason: ${reason}.` : "It holds a copy of the primary's data, and serves no clients."} Sign in on the
        primary.
      </p>
      <Conflict status={status} />
      <SecondaryStatus status={status} />
    </Gate>
  );
}

import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { copy } from '../../parts/copy.ts';
import { Icon } from '../../parts/icon.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { storageOf, useRaft, useSeal } from '../../session/cluster.ts';
import type { RaftState } from '../../session/cluster.ts';
import { useSnapshots } from '../../snapshots/schedules.ts';
import type { SnapshotStatus } from '../../snapshots/schedules.ts';
import { ago, moment } from '../../words/time.ts';
import { ExposedSecrets } from '../incident/exposed-secrets.tsx';
import { LastHour } from './last-hour.tsx';
import { needsOf, needsOfSeal, verdictOf } from './needs.ts';
import type { Need } from './needs.ts';
import { RefusedSignIns } from './refused-sign-ins.tsx';
import { unchecked, useWarnings } from './use-warnings.ts';

/** One sentence answers the question; the rest is evidence. */
export function ClusterState({ searchesAll }: { readonly searchesAll: boolean }): ReactElement {
  const { data: seal, error: sealError } = useSeal();
  const { data: raft, error: raftError, isPending, dataUpdatedAt } = useRaft();
  const { data: snapshots, error: snapshotsError, isPending: isAsking } = useSnapshots();
  const { warnings, skipped, isPending: isChecking } = useWarnings(searchesAll);
  if (isPending || isAsking) return <Wait />;
  const storage = storageOf(seal) ?? 'raft';
  const hasCluster = storage === 'raft' && namespace() === '';
  const needs = [
    ...needsOf(raft ?? null, storage === 'raft' ? (snapshots ?? null) : null),
    ...needsOfSeal(seal),
    ...warnings,
    // A query keeps its last data when a refresh fails.
    ...unchecked('The seal', sealError),
    ...(hasCluster ? [...unchecked('Nodes', raftError), ...unchecked('Snapshots', snapshotsError)] : []),
  ];
  const { title, evidence } = verdictOf(
    raft ?? null,
    needs,
    storage,
    [...(hasCluster && !raft ? ['nodes'] : []), ...(hasCluster && !snapshots ? ['snapshots'] : []), ...skipped],
    namespace(),
  );
  return (
    <>
      <PageHead
        title={isChecking ? 'Serving.' : title}
        copies={raft ? copiesOf({ path: 'sys/storage/raft/autopilot/state', does: 'read' }) : undefined}
        action={raft && <p className="aside n">{new Date(dataUpdatedAt).toLocaleTimeString('en-GB')}, live</p>}
      >
        <p>{evidence}</p>
      </PageHead>
      {needs.length > 0 && <Needs needs={needs} />}
      <ExposedSecrets />
      <LastHour />
      {raft && <Nodes raft={raft} />}
      <div className="columns">
        <RefusedSignIns />
        {snapshots && snapshots.length > 0 && <Snapshots snapshots={snapshots} />}
      </div>
    </>
  );
}

const Needs = ({ needs }: { readonly needs: readonly Need[] }): ReactElement => (
  <ul className="needs">
    {needs.map(({ subject, text, command, link }) => (
      <li key={subject + text}>
        <Icon name="warn" />
        <p>
          <b>{subject}</b> {text}
        </p>
        {link && (
          <Link className="button" to={link.to}>
            {link.label}
          </Link>
        )}
        {command !== undefined && (
          <button
            type="button"
            className="button"
            aria-label={`Copy command for: ${subject}`}
            onClick={() => void copy(command, 'the command')}
          >
            Copy command
          </button>
        )}
      </li>
    ))}
  </ul>
);

function Nodes({ raft }: { readonly raft: RaftState }): ReactElement {
  const { data: seal } = useSeal();
  const newest = Math.max(...Object.values(raft.servers).map(({ last_index: index }) => index));
  return (
    <>
      <h2>Nodes</h2>
      <table className="nodes">
        <thead>
          <tr>
            <th>Node</th>
            <th>Role</th>
            <th className="n">Last contact</th>
            <th className="n">Entries behind</th>
            <th className="wide">Stable since</th>
            <th className="wide">Version</th>
          </tr>
        </thead>
        <tbody>
          {Object.values(raft.servers).map(
            ({ id, name, status, healthy, last_contact: contact, last_index: index, stable_since: since, version }) => (
              <tr key={id}>
                <th scope="row">{name}</th>
                <td className={healthy ? (status === 'leader' ? 'strong' : '') : 'warn'}>
                  {healthy ? ROLES[status] : 'Unhealthy'}
                </td>
                <td className="n">{status === 'leader' ? '–' : contact}</td>
                <td className="n">{(newest - index).toLocaleString('en-GB')}</td>
                <td className="wide">{ago(since)}</td>
                <td className="wide">{version || seal?.version}</td>
              </tr>
            ),
          )}
        </tbody>
      </table>
    </>
  );
}

const ROLES: Readonly<Record<string, string>> = {
  leader: 'Leader',
  voter: 'Follower',
  'non-voter': 'Non-voter',
};

const Snapshots = ({ snapshots }: { readonly snapshots: readonly SnapshotStatus[] }): ReactElement => (
  <div>
    <h2>Snapshots</h2>
    {snapshots.map(({ name, last_snapshot_end: last, last_snapshot_error: error, next_snapshot_start: next }) => (
      <p key={name} className="read">
        <b>{name}.</b>{' '}
        {last === null
          ? 'None yet.'
          : error === ''
            ? `Taken and verified ${ago(last)}.`
            : `The last one failed ${ago(last)}.`}{' '}
        {next !== null && `The next one starts at ${moment(next)}.`}
      </p>
    ))}
  </div>
);

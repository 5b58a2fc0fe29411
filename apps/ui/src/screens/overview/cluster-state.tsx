import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useMayTry } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { ConditionList } from '../../conditions/findings.tsx';
import { CHECKS, isOpen, summaryOf, useChecks } from '../../conditions/use-checks.ts';
import { CONDITIONS, useConditions } from '../../conditions/use-conditions.ts';
import { Icon } from '../../parts/icon.tsx';
import { Needs } from '../../parts/needs.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { storageOf, useRaft, useSeal } from '../../session/cluster.ts';
import type { RaftState } from '../../session/cluster.ts';
import { useSnapshots } from '../../snapshots/schedules.ts';
import type { SnapshotStatus } from '../../snapshots/schedules.ts';
import { ago, listed, moment } from '../../words/time.ts';
import { ExposedSecrets } from '../incident/exposed-secrets.tsx';
import { OwnProjects } from '../projects/project-list.tsx';
import { LastHour } from './last-hour.tsx';
import { evidenceOf, verdictOf } from './needs.ts';
import type { Need } from './needs.ts';
import { RefusedSignIns } from './refused-sign-ins.tsx';
import { unchecked, useWarnings } from './use-warnings.ts';

const CHECKS_LINK: NonNullable<Need['link']> = { label: 'View checks', to: '/checks' };

/** One sentence answers the question; the rest is evidence. */
export function ClusterState({ searchesAll }: { readonly searchesAll: boolean }): ReactElement {
  const { data: seal, error: sealError } = useSeal();
  const { data: raft, error: raftError, dataUpdatedAt } = useRaft();
  const { data: snapshots } = useSnapshots();
  const { conditions, error, isDenied, isPending } = useConditions();
  const mayCheck = useMayTry(CHECKS, 'read', 'sudo');
  const checks = useChecks(mayCheck === true);
  const own = useWarnings(searchesAll, conditions);
  if (isPending) return <Wait />;
  const summary = checks.data && `${summaryOf(checks.data)}.`;
  const hasOpenChecks = checks.data?.some(isOpen);
  const needs = [
    ...(summary && hasOpenChecks ? [{ subject: 'Production checks:', text: summary, link: CHECKS_LINK }] : []),
    ...own.warnings,
    ...unchecked('Conditions', error),
    // A query keeps its last data when a refresh fails.
    ...unchecked('Production readiness', checks.error).map((need) => ({ ...need, link: CHECKS_LINK })),
    ...unchecked('Nodes', sealError ?? raftError),
  ];
  const skipped = [
    ...(isDenied ? ['conditions'] : []),
    ...(mayCheck === false ? ['production readiness'] : []),
    ...own.skipped,
  ];
  const isChecking = own.isPending || (mayCheck !== false && checks.isPending);
  return (
    <>
      <PageHead
        title={isChecking && conditions.length === 0 ? 'Serving.' : verdictOf(conditions, needs, skipped)}
        copies={isDenied ? undefined : copiesOf({ path: CONDITIONS, does: 'read' })}
        action={raft && <p className="aside n">{new Date(dataUpdatedAt).toLocaleTimeString('en-GB')}, live</p>}
      >
        <p>
          {raft !== undefined && !raftError && evidenceOf(raft, storageOf(seal) ?? 'raft', namespace())}
          {skipped.length > 0 && ` Not checked: ${listed(skipped)}.`}
        </p>
        {isDenied && <Needs what="Listing all conditions" capability="read" path={CONDITIONS} />}
        {mayCheck === false && <Needs what="Running the production checks" capability="read" needsSudo path={CHECKS} />}
        {hasOpenChecks === false && (
          <p>
            <Link to="/checks">Production checks</Link>: {summary}
          </p>
        )}
      </PageHead>
      {conditions.length > 0 && <ConditionList conditions={conditions} />}
      {needs.length > 0 && <Warnings needs={needs} />}
      <ExposedSecrets />
      <OwnProjects />
      <LastHour />
      {raft && <Nodes raft={raft} />}
      <div className="columns">
        <RefusedSignIns />
        {snapshots && snapshots.length > 0 && <Snapshots snapshots={snapshots} />}
      </div>
    </>
  );
}

const Warnings = ({ needs }: { readonly needs: readonly Need[] }): ReactElement => (
  <ul className="needs">
    {needs.map(({ subject, text, link }) => (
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

import { useState } from 'react';
import type { ReactElement } from 'react';
import { useCapabilities } from '../../api/capabilities.ts';
import { namespace } from '../../api/namespace.ts';
import { AUDIT_SEARCH } from '../../audit/audit-log.ts';
import { CHECKS } from '../../conditions/use-checks.ts';
import { CONDITIONS } from '../../conditions/use-conditions.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { Credentials } from '../credentials/credentials.tsx';
import { EXPOSED } from '../incident/incident-api.ts';
import { OwnProjects } from '../projects/project-list.tsx';
import { AdminTasks } from './admin-tasks.tsx';
import { ClusterState } from './cluster-state.tsx';
import { Expiring } from './expiring.tsx';
import { OwnSecrets } from './own-secrets.tsx';
import { Waiting } from './waiting.tsx';
import './overview.css';

/** A token with access to one of these sees the state of the cluster or the namespace. */
const OPERATOR_PATHS = [
  CONDITIONS,
  CHECKS,
  'sys/storage/raft/autopilot/state',
  'sys/storage/raft/snapshot-auto/config/',
  'sys/metrics',
  'sys/audit',
  'sys/tasks/failing',
  'sys/quotas/usage',
  `${EXPOSED}/`,
  AUDIT_SEARCH,
];

/** The start page: the user's own work, below the cluster's state for an operator. */
export function Overview(): ReactElement {
  const { may, known, error } = useCapabilities(OPERATOR_PATHS);
  const [searchesAll, setSearchesAll] = useState(false);
  if (!known && !error) return <Wait />;
  return (
    <>
      {OPERATOR_PATHS.some((path) => may(path, 'read', 'list', 'sudo')) ? (
        <ClusterState searchesAll={searchesAll} />
      ) : (
        <>
          <PageHead title="Overview">
            <p>What you can use{namespace() && ` in ${namespace()}`}, and what needs your attention.</p>
          </PageHead>
          <OwnProjects />
        </>
      )}
      <Waiting />
      <div className="own-work">
        <div>
          <OwnSecrets />
          <Expiring searchesAll={searchesAll} searchAll={() => setSearchesAll(true)} />
        </div>
        <div>
          <Credentials />
          <AdminTasks />
        </div>
      </div>
    </>
  );
}

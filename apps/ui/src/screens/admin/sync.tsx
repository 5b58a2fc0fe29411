import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { Link, useSearch } from '@tanstack/react-router';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { CONDITIONS, useConditions } from '../../conditions/use-conditions.ts';
import { Needs } from '../../parts/needs.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Loaded, Permitted } from './loaded.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { SyncDestination } from './sync-destination.tsx';
import { conditionsOfDestination, listDestinations, syncPausedQuery } from './sync-status.ts';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';

const FOLDER = ADMIN_PATHS.syncDestinations;
const EMPTY =
  'No destinations yet. Create one with "coffer write sys/sync/destinations/TYPE/NAME", then write the mount and ' +
  'secret_name of a secret to its associations/set path.';

const COLUMNS: readonly Column<string>[] = [
  {
    title: 'Destination',
    cell: (destination) => (
      <Link to="/sync" search={{ destination }}>
        {destination}
      </Link>
    ),
  },
  { title: 'Status', cell: (destination) => <Health id={destination} /> },
];

function Health({ id }: { readonly id: string }): ReactElement | null {
  const { conditions, error, isDenied, isPending } = useConditions();
  const paused = useQuery(syncPausedQuery);
  if (isPending || paused.isPending) return null;
  if (paused.data) return <span className="bad">Sync is paused</span>;
  if (isDenied) return <Needs capability="read" path={CONDITIONS} />;
  const messages = new Set(conditionsOfDestination(conditions, namespace(), id).map(({ message }) => message));
  if (messages.size > 0) return <span className="bad">{[...messages].join(' ')}</span>;
  return <>{error || paused.error || paused.data === null ? 'Not fully checked' : 'No errors'}</>;
}

export function Sync(): ReactElement {
  const { destination } = useSearch({ from: '/sync' });
  return (
    <>
      <PageHead title="Secrets sync" copies={copiesOf({ path: 'sys/sync/destinations', does: 'list' })}>
        <p>Copies of secrets in external stores. Open a destination to see their status.</p>
      </PageHead>
      <Permitted path={FOLDER}>
        <Destinations />
      </Permitted>
      {destination && <SyncDestination key={destination} id={destination} />}
    </>
  );
}

function Destinations(): ReactElement {
  const query = useQuery({
    queryKey: ['sync', 'destinations'],
    queryFn: ({ signal }) => listDestinations(signal),
  });
  return (
    <Loaded query={query} path={FOLDER}>
      {(rows) => <Table rows={rows} keyOf={String} columns={COLUMNS} empty={EMPTY} />}
    </Loaded>
  );
}

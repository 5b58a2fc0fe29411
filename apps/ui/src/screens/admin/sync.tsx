import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueries, useQuery } from '@tanstack/react-query';
import { Link, useNavigate, useSearch } from '@tanstack/react-router';
import { sentenceOf } from '../../api/api-error.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { copiesOf } from '../../api/copies.ts';
import { namespace } from '../../api/namespace.ts';
import { useConditions } from '../../conditions/use-conditions.ts';
import type { Condition } from '../../conditions/use-conditions.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { NewButton, useDialog } from './actions.tsx';
import { Loaded, Permitted } from './loaded.tsx';
import { Pager } from './pages.tsx';
import { Retry } from './sync-actions.tsx';
import { SyncDestination, badge, when } from './sync-destination.tsx';
import { NewDestination } from './sync-forms.tsx';
import { healthOf, lastSyncOf, targetOf, worstFirst } from './sync-health.ts';
import type { Health } from './sync-health.ts';
import { FOLDER, STORES, conditionsOfDestination, destinationQuery, listQuery, statusQuery } from './sync-status.ts';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';
import { unreadReason } from './unread-reason.ts';

type Row = Readonly<{ id: string; target: string; health: Health; note: string; lastSync: number }>;

/** Each row takes two requests. */
const ROWS_MAX = 20;
/** The ID in a link becomes part of API paths, and must not lead to another route. */
const ID = /^[\w-]+\/(?!\.+$)[^/]+$/;

const COLUMNS: readonly Column<Row>[] = [
  {
    title: 'Destination',
    cell: ({ id }) => (
      <Link to="/sync" search={{ destination: id }}>
        {id}
      </Link>
    ),
    note: ({ target }) => target,
  },
  { title: 'Store', isWide: true, cell: ({ id }) => STORES[id.split('/')[0] ?? ''] },
  { title: 'Health', cell: ({ health }) => badge(health), note: ({ note }) => note },
  { title: 'Last sync', cell: (row) => (row.lastSync ? when(row.lastSync) : row.health[0] !== 'idle' && 'Unknown') },
];

export function Sync(): ReactElement {
  const { destination } = useSearch({ from: '/sync' });
  const navigate = useNavigate();
  const [dialog, open] = useDialog();
  const paths = Object.keys(STORES).map((type) => `${FOLDER}${type}/*`);
  const { may } = useCapabilities(paths);
  const show = (id: string): void => void navigate({ to: '/sync', search: { destination: id } });
  const add = (): void => open((close) => <NewDestination close={close} show={show} />);
  const action = paths.some((path) => may(path, 'create')) && <NewButton label="Add destination" run={add} />;
  return (
    <>
      <PageHead title="Secrets sync" copies={copiesOf({ path: 'sys/sync/destinations', does: 'list' })} action={action}>
        <p>Copies of secrets in external stores. Open a destination to see its secrets.</p>
      </PageHead>
      <Permitted path={FOLDER}>
        <Destinations />
      </Permitted>
      {destination && ID.test(destination) && <SyncDestination key={destination} id={destination} open={open} />}
      {dialog}
    </>
  );
}

function useRows(ids: readonly string[], conditionsOf: (id: string) => readonly Condition[]): readonly Row[] {
  const access = useCapabilities(ids.toSorted().flatMap((id) => [FOLDER + id, `${FOLDER}${id}/associations`]));
  const mayRead = (path: string): boolean => access.mayAtOnce(FOLDER + path, 'read') || Boolean(access.error);
  const settings = useQueries({ queries: ids.map((id) => ({ ...destinationQuery(id), enabled: mayRead(id) })) });
  const statuses = useQueries({
    queries: ids.map((id) => ({ ...statusQuery(id), enabled: mayRead(`${id}/associations`) })),
  });
  return ids.map((id, at) => {
    const stored = settings[at]?.data;
    const { data, error, isEnabled } = statuses[at] ?? {};
    const status = isEnabled && !error ? data : undefined;
    const unread = access.known && !isEnabled ? unreadReason(access, `${FOLDER}${id}/associations`) : 'Checking…';
    const note = error ? sentenceOf(error) : !status ? unread : stored?.purging ? 'Being deleted' : '';
    const target = stored ? targetOf(stored.connection_details) : 'Target unknown';
    return { id, target, note, health: healthOf(status, conditionsOf(id)), lastSync: lastSyncOf(status?.copies ?? []) };
  });
}

function Destinations(): ReactElement {
  const query = useQuery(listQuery);
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const { conditions } = useConditions();
  const conditionsOf = (id: string): readonly Condition[] => conditionsOfDestination(conditions, namespace(), id);
  // The conditions cover all destinations, and so bring failures to the first page.
  const all = (query.data ?? []).toSorted((a, b) => conditionsOf(b).length - conditionsOf(a).length);
  const ids = all.slice(cursors.length * ROWS_MAX);
  const rows = useRows(ids.slice(0, ROWS_MAX), conditionsOf).toSorted((a, b) => worstFirst(a.health, b.health));
  const actions = ({ id, health: [level] }: Row): ReactElement | false => level === 'bad' && <Retry id={id} />;
  return (
    <Loaded query={query} path={FOLDER}>
      {() => (
        <>
          <Table rows={rows} keyOf={({ id }) => id} columns={COLUMNS} actions={actions} empty="No destinations yet." />
          {rows.length < all.length && <Pager {...{ cursors, setCursors }} next={ids[ROWS_MAX]} isLoading={false} />}
        </>
      )}
    </Loaded>
  );
}

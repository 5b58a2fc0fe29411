import { useEffect, useRef, useState } from 'react';
import type { ReactElement } from 'react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { Data } from '@coffer/api-types';
import { ApiError } from '../../api/api-error.ts';
import { ask, askData } from '../../api/ask.ts';
import { useMayTry } from '../../api/capabilities.ts';
import { momentExactly } from '../../words/time.ts';
import { Loaded, Permitted } from './loaded.tsx';
import { PAGE_SIZE, Pager } from './pages.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';

type Association = Data<'GET sys/sync/destinations/{type}/{name}/associations'>['associated_secrets'][string];
type Place = Readonly<Record<'type' | 'name' | 'path', string>>;

const REFRESH_MS = 15_000;
const TYPES = ['aws-sm', 'azure-kv', 'gcp-sm', 'gh'] as const;

const COLUMNS: readonly Column<Association>[] = [
  {
    title: 'Secret',
    cell: (row) => (
      <>
        {row.mount}/{row.secret_name}
        <small>{row.sub_key}</small>
        <small>Owner: {row.owner?.client_name ?? 'unknown'}</small>
      </>
    ),
  },
  { title: 'External name', isWide: true, cell: (row) => <code>{row.external_name}</code> },
  {
    title: 'Status',
    cell: ({ sync_status: status, last_error: error, drift_detected_at: drift }) => (
      <>
        <span className={error ? 'bad' : status.endsWith('SYNCED') ? undefined : 'warn'}>{status}</span>
        {error && <small>{error}</small>}
        {drift && <small>Drift: a change at the destination was overwritten on {momentExactly(drift)}</small>}
      </>
    ),
  },
];

const Banner = ({ text }: { readonly text: string }): ReactElement => (
  <p className="warn" role="note">
    {text.charAt(0).toUpperCase() + text.slice(1)}.
  </p>
);

/** The status of a sync destination. @param id its type and name */
export function SyncDestination({ id }: { readonly id: string }): ReactElement {
  const [prefix, name = ''] = id.split('/');
  const [type, path] = [TYPES.find((each) => each === prefix), ADMIN_PATHS.syncDestinations + id];
  const mayRead = useMayTry(path, 'read');
  const { data, error } = useQuery({
    queryKey: ['sync', 'destination', id],
    queryFn: ({ signal }) => (type ? askData(`GET sys/sync/destinations/${type}/{name}`, { name }, { signal }) : null),
    enabled: mayRead === true,
    refetchInterval: ({ state }) => !state.error && REFRESH_MS,
  });
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), []);
  return (
    <section>
      <h2 ref={heading} tabIndex={-1}>
        Associations of {id}
      </h2>
      {data && <p className="foot">Owner of the destination: {data.owner?.client_name ?? 'unknown'}</p>}
      {data?.purging && <Banner text="This destination is being deleted" />}
      <Permitted path={`${path}/associations`}>
        <Associations type={prefix ?? ''} name={name} path={`${path}/associations`} />
        {(mayRead === false || error) && (
          <p className="foot">Could not check whether this destination is being deleted.</p>
        )}
      </Permitted>
    </section>
  );
}

function Associations({ type, name, path }: Place): ReactElement {
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const fields = { type, name, after: cursors.at(-1) ?? '', limit: PAGE_SIZE };
  const query = useQuery({
    queryKey: ['sync', 'associations', fields],
    queryFn: async ({ signal }) => {
      const response = await ask('GET sys/sync/destinations/{type}/{name}/associations', fields, { signal });
      if (response.wrap_info) throw new ApiError(202, 'The request requires approval first');
      return { ...response.data, warnings: response.warnings ?? [] };
    },
    placeholderData: keepPreviousData,
    refetchInterval: ({ state }) => !state.error && REFRESH_MS,
  });
  return (
    <Loaded query={query} path={path}>
      {({ associated_secrets: rows, paused_reason: paused, warnings, next }) => (
        <>
          {[paused, ...warnings].map((text) => text && <Banner key={text} text={text} />)}
          <Table
            rows={Object.values(rows)}
            keyOf={(_, index) => String(index)}
            columns={COLUMNS}
            empty={`No associations to show. To sync a secret, write its mount and secret_name to ${path}/set.`}
          />
          {(next !== null || cursors.length > 0) && (
            <Pager
              cursors={cursors}
              setCursors={setCursors}
              next={next ?? undefined}
              isLoading={query.isPlaceholderData}
            />
          )}
        </>
      )}
    </Loaded>
  );
}

import { useEffect, useRef, useState } from 'react';
import type { ReactElement } from 'react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useCapabilities, useMayTry } from '../../api/capabilities.ts';
import { namespace } from '../../api/namespace.ts';
import { useConditions } from '../../conditions/use-conditions.ts';
import { ago, count, momentExactly } from '../../words/time.ts';
import { NewButton, RowAction } from './actions.tsx';
import type { Open } from './actions.tsx';
import { Loaded, Permitted } from './loaded.tsx';
import { Pager } from './pages.tsx';
import { LostOwner, Retry } from './sync-actions.tsx';
import { ReplaceCredentials, StopSync, SyncSecret } from './sync-forms.tsx';
import { causesOf, pauseOf, secretOf, statusOf, targetOf, worstFirst } from './sync-health.ts';
import type { Copy, Health } from './sync-health.ts';
import { FOLDER, conditionsOfDestination, destinationQuery, statusQuery } from './sync-status.ts';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';

/** A secret, by its copy in the worst state. */
type Row = Copy & { readonly copies: readonly Copy[] };

const NAMED_MAX = 6;
const nameOf = (copy: Copy): string => secretOf(copy) + (copy.sub_key && ` (${copy.sub_key})`);
const firstOf = (copies: readonly Copy[]): string =>
  copies.slice(0, NAMED_MAX).map(nameOf).join(', ') + (copies.length > NAMED_MAX ? ', …' : '');

export const badge = ([level, text]: Health): ReactElement => <span className={`sync-badge ${level}`}>{text}</span>;
export const when = (time: string | number): ReactElement => <span title={momentExactly(time)}>{ago(time)}</span>;

const COLUMNS: readonly Column<Row>[] = [
  { title: 'Secret', cell: secretOf, note: (row) => `Owner: ${row.owner?.client_name ?? 'unknown'}` },
  { title: 'Copies', isWide: true, cell: (row) => <code>{row.copies.map((one) => one.external_name).join(' ')}</code> },
  {
    title: 'Status',
    cell: ({ sync_status: status, updated_at: time, copies }) => (
      <>
        {badge(statusOf(status))}
        <small>{when(time)}</small>
        {copies.map(
          ({ external_name: name, drift_detected_at: drift }) =>
            drift && (
              <small key={name}>
                Drift: a change of {name} was overwritten {when(drift)}
              </small>
            ),
        )}
      </>
    ),
  },
];

function rowsOf(all: readonly Copy[]): readonly Row[] {
  const sorted = all.toSorted((a, b) => worstFirst(statusOf(a.sync_status), statusOf(b.sync_status)));
  return [...Map.groupBy(sorted, secretOf).values()].flatMap((copies) => (copies[0] ? { ...copies[0], copies } : []));
}

const Banner = ({ text, copies }: Readonly<{ text: string; copies?: readonly Copy[] }>): ReactElement => (
  <p className="trouble" role="note">
    {text.charAt(0).toUpperCase() + text.slice(1).replace(/(?<=paused until )\S+Z$/, momentExactly)}.
    {copies && <small>{`${count(copies.length, 'copy', 'copies')}: ${firstOf(copies)}`}</small>}
  </p>
);

/** The status of a sync destination, with its actions. @param id its type and name */
export function SyncDestination({ id, open }: Readonly<{ id: string; open: Open }>): ReactElement {
  const path = FOLDER + id;
  const mayRead = useMayTry(path, 'read');
  const { may } = useCapabilities([path, `${path}/associations/set`, `${path}/associations/remove`]);
  const { data, error } = useQuery({ ...destinationQuery(id), enabled: mayRead === true });
  const conditions = conditionsOfDestination(useConditions().conditions, namespace(), id);
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), []);
  if (data === null) return <p className="foot">There is no destination {id}.</p>;
  const show = (Form: typeof StopSync, copy?: Copy) => () => open((close) => <Form {...{ id, copy, close }} />);
  const maySet = may(`${path}/associations/set`, 'update') && !data?.purging;
  // An app, an identity token or the server's own identity has no credentials to replace here.
  const mayReplace =
    may(path, 'update', 'patch') && (!data || Object.values(data.connection_details).includes('*****'));
  const actions = (row: Row): ReactElement => (
    <>
      {maySet && row.last_error && <RowAction verb="Sync again" of={secretOf(row)} run={show(SyncSecret, row)} />}
      {may(`${path}/associations/remove`, 'update') && (
        <RowAction verb="Remove" of={secretOf(row)} isDestructive run={show(StopSync, row)} />
      )}
    </>
  );
  return (
    <section className="sync-destination" aria-label={id}>
      <div className="row">
        <h2 ref={heading} tabIndex={-1}>
          {id}
        </h2>
        <Retry id={id} />
        {mayReplace && <RowAction verb="Replace credentials" of={`of ${id}`} run={show(ReplaceCredentials)} />}
        {may(path, 'delete') && <RowAction verb="Remove" of={id} isDestructive run={show(StopSync)} />}
        {maySet && <NewButton label="Add secret" run={show(SyncSecret)} />}
      </div>
      <p className="foot">
        {data && `${targetOf(data.connection_details)} · Owner: ${data.owner?.client_name ?? 'unknown'}`}
        {(mayRead === false || error) && ' Could not check its target, or whether it is being deleted.'}
      </p>
      {data?.purging && <Banner text="This destination is being deleted" />}
      {conditions.map(
        (lost) => lost.code === 'owner-lost-access' && <LostOwner key={lost.path} {...{ id, lost, open }} />,
      )}
      <Permitted path={`${path}/associations`}>
        <Associations id={id} actions={actions} />
      </Permitted>
    </section>
  );
}

function Associations({ id, actions }: Readonly<{ id: string; actions: (row: Row) => ReactElement }>): ReactElement {
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const query = useQuery({ ...statusQuery(id, cursors.at(-1)), placeholderData: keepPreviousData });
  const rows = rowsOf(query.data?.copies ?? []).map((row): Row =>
    query.error ? { ...row, sync_status: 'UNKNOWN' } : row,
  );
  return (
    <Loaded query={query} path={`${FOLDER}${id}/associations`}>
      {(status) => (
        <>
          {[pauseOf(status), ...status.warnings].map((text) => text && <Banner key={text} text={text} />)}
          {causesOf(status.copies).map((copies, at) => (
            <Banner key={at} text={copies[0]?.last_error ?? ''} copies={copies} />
          ))}
          <Table rows={rows} keyOf={secretOf} columns={COLUMNS} actions={actions} empty="No secrets to show." />
          {(status.next !== null || cursors.length > 0) && (
            <Pager {...{ cursors, setCursors }} next={status.next ?? undefined} isLoading={query.isPlaceholderData} />
          )}
        </>
      )}
    </Loaded>
  );
}

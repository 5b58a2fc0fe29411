import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { Failure } from '../../parts/failure.tsx';
import { Search } from '../../parts/search.tsx';
import { useSettled } from '../../parts/use-settled.ts';
import { Wait } from '../../parts/wait.tsx';
import { entityTitle } from '../../words/entity.ts';
import { noMatch } from '../../words/searched.ts';
import { Table, useLinks } from './layout.tsx';
import { PLURAL, aliasText, listPath, useRows } from './search-api.ts';
import type { Row, Source } from './search-api.ts';

const PAGE_SIZE = 25;
const COLUMNS = { entity: ['Name', 'Aliases', 'Status'], group: ['Name', 'Type', 'Entities'] } as const;

interface RecordListProps {
  readonly source: Source;
  /** What the rows are called, in the plural. */
  readonly noun?: string;
  readonly action?: ((row: Row) => ReactNode) | undefined;
}

/** Entities or groups, searched and paged on the server. */
export function RecordList({ source, noun = PLURAL[source.kind], action }: RecordListProps): ReactElement {
  const [text, setText] = useState('');
  const search = useSettled(text).trim();
  // The last name of each earlier page.
  const [paging, setPaging] = useState({ search, cursors: [] as readonly string[] });
  if (paging.search !== search) setPaging({ search, cursors: [] });
  const { cursors } = paging;
  // One more row tells whether there is a next page.
  const query = useRows(source, { search, after: cursors.at(-1) ?? '', limit: PAGE_SIZE + 1 });
  const rows = query.data?.slice(0, PAGE_SIZE) ?? [];
  const last = (query.data?.length ?? 0) > PAGE_SIZE ? rows.at(-1) : undefined;
  const link = useLinks(source.kind, rows);
  const Cells = source.kind === 'entity' ? EntityCells : GroupCells;
  const turn = (to: readonly string[]): void => {
    if (!query.isPlaceholderData) setPaging({ search, cursors: to });
  };
  const none = cursors.length > 0 ? `No more ${noun}.` : `No ${noun} yet.`;
  return (
    <div aria-busy={query.isPending || query.isPlaceholderData || text.trim() !== search}>
      <div className="bar">
        <Search label={`Search ${noun}`} text={text} type={setText} />
      </div>
      {query.error && <Failure error={query.error} path={listPath(source)} operation="list" retry={query.refetch} />}
      {query.isPending && <Wait />}
      {query.data && (
        <Table
          columns={[...COLUMNS[source.kind], ...(action ? ['Actions'] : [])]}
          empty={search === '' ? none : noMatch(noun, search)}
        >
          {rows.map((row) => (
            <tr key={row.id}>
              <th scope="row">{row.namespace_id ? row.name : link({ id: row.id, name: entityTitle(row) })}</th>
              {row.namespace_id ? <td colSpan={2}>In a parent namespace</td> : <Cells row={row} />}
              {action && (
                <td>
                  <span className="row">{action(row)}</span>
                </td>
              )}
            </tr>
          ))}
        </Table>
      )}
      {(last !== undefined || cursors.length > 0) && (
        <nav className="row" aria-label={`Pages of ${noun}`}>
          <button
            type="button"
            className="button"
            disabled={cursors.length === 0}
            onClick={() => turn(cursors.slice(0, -1))}
          >
            Previous
          </button>
          <button
            type="button"
            className="button"
            disabled={!last}
            onClick={() => turn([...cursors, last?.name ?? ''])}
          >
            Next
          </button>
          <span aria-live="polite">Page {cursors.length + 1}</span>
        </nav>
      )}
    </div>
  );
}

const EntityCells = ({ row }: { readonly row: Row }): ReactElement => (
  <>
    <td>{row.aliases?.map(aliasText).join(', ')}</td>
    <td>{row.disabled ? <span className="status warn">Disabled</span> : <span className="status">Enabled</span>}</td>
  </>
);

const GroupCells = ({ row }: { readonly row: Row }): ReactElement => (
  <>
    <td>
      {row.type === 'external' ? 'External' : 'Internal'}
      {row.alias && `: ${aliasText(row.alias)}`}
    </td>
    <td>{row.num_member_entities?.toLocaleString('en-GB')}</td>
  </>
);

import { useDeferredValue, useState } from 'react';
import type { ReactElement } from 'react';
import { Navigate, useLocation, useNavigate } from '@tanstack/react-router';
import { commandOf, copiesOf } from '../../api/copies.ts';
import { keepsVersions, mountOf, useMounts } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { nowMs } from '../../clock.ts';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { Failure } from '../../parts/failure.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Search } from '../../parts/search.tsx';
import { Wait } from '../../parts/wait.tsx';
import type { Environment } from '../../secrets/environments.ts';
import { useMayWriteIn } from '../../secrets/granted.ts';
import { FILTERS } from '../../secrets/grid.ts';
import type { FilterName, GridRow } from '../../secrets/grid.ts';
import { useGrid } from '../../secrets/use-grid.ts';
import type { Grid } from '../../secrets/use-grid.ts';
import { useOpenStore } from '../../secrets/use-open-store.ts';
import { count } from '../../words/time.ts';
import { SettingsLink } from '../engines/settings/settings-link.tsx';
import { UnreadSecrets } from '../usage/secret-usage.tsx';
import { Crumbs, folderSearch } from './crumbs.tsx';
import { NewSecret } from './new-secret.tsx';
import { NoStore } from './no-store.tsx';
import { Projects } from './projects.tsx';
import { SecretGrid } from './secret-grid.tsx';
import { SecretsActions } from './secrets-actions.tsx';
import './secrets.css';

const FILTER_NAMES = Object.keys(FILTERS) as readonly FilterName[];
const ELSEWHERE: Environment = { folder: '', name: 'Version', stake: 'empty' };

/** The stores that the session may see, and the secrets of one of them. */
export function Secrets(): ReactElement {
  const { data: mounts = [], isPending } = useMounts();
  const stores = mounts.filter(({ type }) => type === 'kv');
  const navigate = useNavigate();
  const linked = useLocation({ select: ({ searchStr }) => new URLSearchParams(searchStr).get('folder') ?? '' });
  const linkedStore = mountOf(stores, linked);
  const open = useOpenStore(stores);
  const store = linkedStore ?? open.store;
  const folder = linkedStore ? linked.slice(linkedStore.path.length, linked.lastIndexOf('/') + 1) : '';
  const choose = (path: string): void => {
    open.choose(path);
    if (linkedStore) void navigate({ to: '/secrets' });
  };
  if (linked.startsWith('cubbyhole/')) return <Navigate to="/tools" search={{ tool: 'cubbyhole' }} replace />;
  if (isPending || (!store && open.isPending)) return <Wait />;
  if (!store) return <NoStore />;
  return <Store key={store.path + folder} store={store} folder={folder} stores={stores} choose={choose} />;
}

interface StoreProps {
  readonly store: Mount;
  /** Within the mount, with a trailing slash; '' for all of it. */
  readonly folder: string;
  readonly stores: readonly Mount[];
  readonly choose: (path: string) => void;
}

function Store({ store, folder, stores, choose }: StoreProps): ReactElement {
  const navigate = useNavigate();
  const [typed, setTyped] = useState('');
  const query = useDeferredValue(typed);
  const grid = useGrid(store, query, folder);
  const { environments, rows, isPending, isLarge, more, error, retry } = grid;
  const [filter, setFilter] = useState<FilterName>('All');
  const [adding, setAdding] = useState<string>();
  const mayAdd = useMayWriteIn(store);
  const places =
    environments.length === 0
      ? [ELSEWHERE]
      : rows.some(({ cells }) => cells.has(''))
        ? [...environments, { ...ELSEWHERE, name: 'No environment' }]
        : environments;
  const now = nowMs();
  const fitting = (name: FilterName): readonly GridRow[] => rows.filter((row) => FILTERS[name](row, environments, now));
  const shown = isLarge ? rows : fitting(filter);
  const isDated =
    rows.length === 0 || rows.some(({ cells }) => [...cells.values()].some(({ updated }) => updated !== ''));
  const clear = (): void => {
    setTyped('');
    setFilter('All');
    if (folder !== '') void navigate({ to: '/secrets', search: folderSearch(store.path) });
  };
  return (
    <>
      {folder !== '' && <Crumbs mount={store.path} path={folder} />}
      <PageHead
        title={folder === '' ? 'Secrets' : `Secrets in ${folder}`}
        copies={copiesOf({ path: `${store.path}${keepsVersions(store) ? 'metadata/' : ''}${folder}`, does: 'list' })}
        action={
          <div className="row">
            <SettingsLink mount={store.path} />
            {mayAdd && <SecretsActions store={store} folder={folder} add={setAdding} />}
          </div>
        }
      />
      <div className="bar">
        <Search label="Search paths and owners" text={typed} type={setTyped} />
        {stores.length > 1 && (
          <label className="row">
            Mount
            <select className="button" value={store.path} onChange={(event) => choose(event.target.value)}>
              {stores.map(({ path }) => (
                <option key={path}>{path}</option>
              ))}
            </select>
          </label>
        )}
        {!isLarge && (
          <ChoiceBar
            label="Show"
            // A policy that grants lists alone shows no dates.
            choices={FILTER_NAMES.filter((name) => name !== 'Changed this week' || isDated)}
            chosen={filter}
            choose={setFilter}
            countOf={(name) => fitting(name).length}
          />
        )}
        <UnreadSecrets path={store.path + folder} />
      </div>
      <Projects mount={store.path} projects={grid.projects} query={query} />
      {error !== null && <Failure error={error} path={store.path} operation="list" retry={retry} />}
      {isPending && <Wait />}
      {shown.length > 0 && (
        <SecretGrid
          mount={store.path}
          rows={shown}
          places={places}
          query={query}
          add={mayAdd ? setAdding : undefined}
          more={isLarge ? more : undefined}
        />
      )}
      {!isPending && error === null && (
        <GridFoot store={store.path} mayAdd={mayAdd} grid={grid} shown={shown.length} query={query} clear={clear} />
      )}
      {adding !== undefined && <NewSecret store={store} path={adding} close={() => setAdding(undefined)} />}
    </>
  );
}

interface GridFootProps {
  readonly store: string;
  readonly mayAdd: boolean;
  readonly grid: Grid;
  readonly shown: number;
  readonly query: string;
  readonly clear: () => void;
}

function GridFoot({ store, mayAdd, grid, shown, query, clear }: GridFootProps): ReactElement {
  const { all, isPartial, isLarge, isSearching } = grid;
  if (all === 0 && query === '')
    return (
      <div className="frame">
        <p className="title">
          No secrets in <code>{store}</code> that you may list
        </p>
        <p>Add the first one {mayAdd ? 'here, or ' : ''}with the CLI:</p>
        <pre className="snippet">{`${commandOf('kv put', [`-mount=${store.slice(0, -1)}`], 'shop/app')} api_key=-`}</pre>
      </div>
    );
  const rest = isLarge ? 'scroll to load more, or search to find all' : 'loading more';
  return (
    <p className="foot" role="status">
      {shown > 0 ? (
        `${count(shown, 'secret')} of the ${all.toLocaleString('en-GB')} that you may list${isPartial ? ` so far; ${rest}` : ''}.`
      ) : isSearching || (isPartial && !isLarge) ? (
        'Searching.'
      ) : (
        <>
          {query === '' ? 'No matches.' : `No path or owner contains “${query}”.`}{' '}
          <button type="button" className="link" onClick={clear}>
            Show all
          </button>
        </>
      )}
    </p>
  );
}

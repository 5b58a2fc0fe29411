import { Suspense, lazy, useDeferredValue, useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { Link, Navigate, useLocation, useNavigate } from '@tanstack/react-router';
import { readFailure } from '../../api/api-error.ts';
import { copiesOf } from '../../api/copies.ts';
import { mountOf, useMounts } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { Failure } from '../../parts/failure.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { say } from '../../parts/said.tsx';
import { Search } from '../../parts/search.tsx';
import { Wait } from '../../parts/wait.tsx';
import { keysOf } from '../../secrets/comparison.ts';
import type { Environment } from '../../secrets/environments.ts';
import { listPath } from '../../secrets/folders.ts';
import { useMayWriteIn } from '../../secrets/granted.ts';
import type { FilterName } from '../../secrets/grid.ts';
import { useFilter } from '../../secrets/use-filter.ts';
import { useGrid } from '../../secrets/use-grid.ts';
import { useOpenStore } from '../../secrets/use-open-store.ts';
import { SettingsLink } from '../engines/settings/settings-link.tsx';
import { RotationsLink } from '../rotation/rotations-link.tsx';
import { UnreadSecrets } from '../usage/secret-usage.tsx';
import { Crumbs } from './crumbs.tsx';
import { ExportFolder } from './export-folder.tsx';
import { GridFoot, NoSecrets } from './grid-foot.tsx';
import { NewSecret } from './new-secret.tsx';
import { NoStore } from './no-store.tsx';
import { Projects } from './projects.tsx';
import { SecretGrid } from './secret-grid.tsx';
import { SecretsActions } from './secrets-actions.tsx';
import './secrets.css';

const ELSEWHERE: Environment = { folder: '', name: 'Version', stake: 'empty', rank: 0 };

const ChosenSecrets = lazy(async () => ({ default: (await import('./chosen-secrets.tsx')).ChosenSecrets }));

/** The stores that the session may see, and the secrets of one of them. */
export function Secrets(): ReactElement {
  const { data: mounts = [], isPending } = useMounts();
  const stores = mounts.filter(({ type }) => type === 'kv');
  const navigate = useNavigate();
  const linked = useLocation({ select: ({ searchStr }) => new URLSearchParams(searchStr).get('folder') ?? '' });
  const compared = useLocation({ select: ({ searchStr }) => new URLSearchParams(searchStr).get('compare') });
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
  if (compared !== null)
    return (
      <Suspense>
        <ChosenSecrets stores={stores} folder={compared} />
      </Suspense>
    );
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
  const client = useQueryClient();
  const [typed, setTyped] = useState('');
  const query = useDeferredValue(typed);
  const grid = useGrid(store, query, folder);
  const { environments, rows, isPending, more, error, retry } = grid;
  const [filter, setFilter] = useState<FilterName>('All');
  const filtered = useFilter(store, grid, filter);
  const { names, shown, countOf } = filtered;
  const [adding, setAdding] = useState<{ readonly path: string; readonly keys: readonly string[] }>();
  const add = (path: string, others: readonly string[] = []): void =>
    void keysOf(client, store, others).then(
      (keys) => setAdding({ path, keys }),
      (failure: unknown) => say(readFailure(failure)),
    );
  const mayAdd = useMayWriteIn(store, folder);
  const places =
    environments.length === 0
      ? [ELSEWHERE]
      : rows.some(({ cells }) => cells.has(''))
        ? [...environments, { ...ELSEWHERE, name: 'No environment' }]
        : environments;
  const clear = (): void => {
    setTyped('');
    setFilter('All');
  };
  return (
    <>
      {folder !== '' && <Crumbs mount={store.path} path={folder} />}
      <PageHead
        title={folder === '' ? 'Secrets' : `Secrets in ${folder}`}
        copies={copiesOf({ path: listPath(store, folder), does: 'list' })}
        action={
          <div className="row">
            <Link className="button" to="/secrets" search={{ compare: store.path + folder }}>
              Compare secrets
            </Link>
            {folder === '' && <RotationsLink />}
            <SettingsLink mount={store.path} />
            {folder !== '' && grid.all > 0 && (
              <ExportFolder store={store} folder={folder} environments={environments} ownSecrets={grid.ownSecrets} />
            )}
            {mayAdd && <SecretsActions store={store} folder={folder} add={add} />}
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
        {names.length > 1 && (
          <ChoiceBar label="Show" choices={names} chosen={filter} choose={setFilter} countOf={countOf} />
        )}
        <UnreadSecrets path={store.path + folder} />
      </div>
      <Projects store={store} grid={grid} query={query} />
      {error !== null && <Failure error={error} path={store.path} operation="list" retry={retry} />}
      {isPending && <Wait />}
      {shown.length > 0 && (
        <SecretGrid
          columns={{ store, environments, places, query, add }}
          rows={shown}
          startsOpen={folder !== '' && environments.length > 1}
          more={filter === 'All' ? more : undefined}
        />
      )}
      {!isPending &&
        error === null &&
        (grid.all === 0 && query === '' ? (
          <NoSecrets store={store} folder={folder} mayAdd={mayAdd} />
        ) : (
          <GridFoot
            grid={grid}
            filtered={filter === 'All' ? undefined : filtered}
            query={query}
            searched={store.path + folder}
            clear={clear}
          />
        ))}
      {adding && <NewSecret store={store} {...adding} close={() => setAdding(undefined)} />}
    </>
  );
}

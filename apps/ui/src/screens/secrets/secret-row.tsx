import { Suspense, lazy } from 'react';
import type { ReactElement } from 'react';
import type { Mount } from '../../api/mounts.ts';
import { Icon } from '../../parts/icon.tsx';
import { useCells } from '../../secrets/cells.ts';
import type { Environment } from '../../secrets/environments.ts';
import { cellsOf, isLacking, pathIn } from '../../secrets/grid.ts';
import type { GridRow } from '../../secrets/grid.ts';
import { GridCell } from './grid-cell.tsx';
import { Marked } from './marked.tsx';

const KeyComparison = lazy(async () => ({ default: (await import('./key-comparison.tsx')).KeyComparison }));

/** What all rows of a grid share. */
export interface GridColumns {
  readonly store: Mount;
  readonly environments: readonly Environment[];
  /** The environments, and a column for what lies in none. */
  readonly places: readonly Environment[];
  readonly query: string;
  /** @param others the same secret in the other environments */
  readonly add: (path: string, others: readonly string[]) => void;
}

interface SecretRowProps {
  readonly columns: GridColumns;
  readonly row: GridRow;
  readonly rowIndex: number;
  readonly isOpen: boolean;
  readonly toggle: () => void;
}

/** One secret across the environments, and below it its keys, once the user compares them. */
export function SecretRow({ columns, row, rowIndex, isOpen, toggle }: SecretRowProps): ReactElement {
  const { store, environments, places, query, add } = columns;
  const title = row.path || row.name;
  const compared = environments.map((environment) => ({
    environment,
    place: { mount: store, path: pathIn(environment.folder, row) },
  }));
  const listed = cellsOf(row, environments);
  const loaded = useCells(store, listed);
  const cells = listed.map((cell) => loaded.get(cell.path) ?? cell);
  const existing = cells.flatMap((cell) => (isLacking(cell) ? [] : cell.path));
  return (
    <>
      <div role="row" aria-rowindex={rowIndex} aria-busy={loaded.size < listed.length}>
        <span role="rowheader" title={row.path}>
          <span className="folder">{row.folder !== '' && <Marked text={`${row.folder}/`} query={query} />}</span>
          <Marked text={row.name} query={query} />
          <span className="owner">{cells.find(({ owner }) => owner !== '')?.owner}</span>
        </span>
        {environments.length > 0 && (
          <span role="gridcell" className="compare">
            {cells.length > 1 && (
              <button
                type="button"
                className="link"
                aria-label={`Compare keys of ${title}`}
                aria-expanded={isOpen}
                title="Reads the secret in each environment. Values stay hidden."
                onClick={toggle}
              >
                <Icon name={isOpen ? 'down' : 'right'} />
                Compare
              </button>
            )}
          </span>
        )}
        {places.map(({ folder, name }) => {
          const cell = cells.find(({ path }) => path === pathIn(folder, row));
          const label = folder === '' ? row.path : `${title}, ${name}`;
          return (
            <span key={folder} role="gridcell">
              {cell && (
                <GridCell
                  store={store}
                  cell={cell}
                  isPending={!loaded.has(cell.path)}
                  label={label}
                  add={() => add(cell.path, existing)}
                />
              )}
            </span>
          );
        })}
      </div>
      {isOpen && (
        <div role="row" aria-rowindex={rowIndex + 1} aria-label="Keys" className="expansion">
          <div role="gridcell" aria-colspan={places.length + 2}>
            <Suspense>
              <KeyComparison label={title} columns={compared} />
            </Suspense>
          </div>
        </div>
      )}
    </>
  );
}

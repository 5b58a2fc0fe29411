import type { ReactElement } from 'react';
import { commandOf } from '../../api/copies.ts';
import type { Mount } from '../../api/mounts.ts';
import type { Filtered } from '../../secrets/use-filter.ts';
import type { Grid } from '../../secrets/use-grid.ts';
import { count } from '../../words/time.ts';

interface GridFootProps {
  readonly grid: Grid;
  /** Undefined: no filter is chosen. */
  readonly filtered: Filtered | undefined;
  readonly query: string;
  /** The folder with its mount. */
  readonly searched: string;
  readonly clear: () => void;
}

function filterText({ shown, checked, unknown, isChecking, checkMore }: Filtered): string {
  if (isChecking) return 'Checking.';
  const found =
    unknown > 0 ? count(shown.length, 'known match', 'known matches') : count(shown.length, 'match', 'matches');
  const among = checkMore
    ? `the first ${count(checked, 'secret')}`
    : `the ${count(checked, 'secret')} that you may list`;
  return `${found} among ${among}.${unknown > 0 ? ` ${count(unknown, 'secret')} could not be checked.` : ''}`;
}

function listText({ rows, all, isPartial, isSearching, isLarge }: Grid, query: string, searched: string): string {
  if (rows.length === 0 && (isSearching || isPartial)) return 'Searching.';
  // The server does not search owners.
  if (rows.length === 0)
    return `No ${isLarge ? 'path' : 'path or owner'} that you may see in ${searched} contains “${query}”.`;
  const rest = isSearching
    ? ' so far; searching'
    : isPartial
      ? ' so far; scroll to load more, or search to find all'
      : '';
  const among = rows.length < all ? ` of the ${all.toLocaleString('en-GB')}` : '';
  return `${count(rows.length, 'secret')}${among} that you may list${rest}.`;
}

/** Says how much of the folder the grid shows. */
export const GridFoot = ({ grid, filtered, query, searched, clear }: GridFootProps): ReactElement => (
  <p className="foot row" role="status">
    {filtered ? filterText(filtered) : listText(grid, query, searched)}
    {filtered?.checkMore && (
      <button type="button" className="link" onClick={filtered.checkMore}>
        Check more
      </button>
    )}
    {(filtered?.shown ?? grid.rows).length === 0 && (
      <button type="button" className="link" onClick={clear}>
        Show all
      </button>
    )}
  </p>
);

interface NoSecretsProps {
  readonly store: Mount;
  readonly folder: string;
  readonly mayAdd: boolean;
}

/** In place of the grid. The folder may hold secrets that the token cannot see. */
export const NoSecrets = ({ store, folder, mayAdd }: NoSecretsProps): ReactElement => (
  <div className="frame">
    <p className="title">
      No secrets in <code>{store.path + folder}</code> that you may list
    </p>
    {mayAdd ? (
      <>
        <p>Add one here, or with the CLI:</p>
        <pre className="snippet">{`${commandOf('kv put', [`-mount=${store.path.slice(0, -1)}`], `${folder || 'shop/'}app`)} api_key=-`}</pre>
      </>
    ) : (
      <p>If you expect some here, ask an administrator for access.</p>
    )}
  </div>
);

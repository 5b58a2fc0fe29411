import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { keepsVersions } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { Icon } from '../../parts/icon.tsx';
import { accessTo } from '../../secrets/access.ts';
import { isLacking, stateText } from '../../secrets/grid.ts';
import type { Listed, SecretState } from '../../secrets/grid.ts';
import { dataPath } from '../../secrets/store.ts';

interface GridCellProps {
  readonly store: Mount;
  readonly cell: Listed;
  readonly isPending: boolean;
  /** The secret and its environment. */
  readonly label: string;
  readonly add: () => void;
}

const HINTS: Partial<Record<SecretState, string>> = {
  listed: 'Its metadata could not be read, so its version is unknown.',
  unknown: 'It could not be listed, so it may exist or not.',
};

/** A secret in one environment: its version and its age, or what is known instead. */
export function GridCell(props: GridCellProps): ReactElement | null {
  const { store, cell, isPending, label } = props;
  if (cell.state === 'missing') return <Missing {...props} />;
  if (isPending && cell.state === 'unknown') return null;
  return (
    <Link className="cell" to="/secret/$" params={{ _splat: store.path + cell.path }} title={HINTS[cell.state]}>
      <span className="hide">{label}: </span>
      {cell.version > 0 && <span className={isLacking(cell) ? 'version gone' : 'version'}>v{cell.version} </span>}
      {!isPending && (
        <span className={isLacking(cell) ? 'gap' : cell.version > 0 ? 'age' : 'hint'}>{stateText(cell)}</span>
      )}
    </Link>
  );
}

function Missing({ store, cell, label, add }: GridCellProps): ReactElement {
  const path = dataPath({ mount: store, path: cell.path });
  const { data: access } = useQuery({
    queryKey: ['capabilities', { path }],
    queryFn: ({ client }) => accessTo(client, path),
    staleTime: 30_000,
  });
  // Metadata without a version makes the first write an update. KV version 1 is read first, in place of check-and-set.
  const mayAdd = access?.may(cell.updated === '' ? 'create' : 'update') && (keepsVersions(store) || access.may('read'));
  return (
    <span className="cell">
      <span className="gap">Missing</span>
      {mayAdd && (
        <button type="button" className="link" aria-label={`Add ${label}`} onClick={add}>
          <Icon name="plus" />
          Add
        </button>
      )}
    </span>
  );
}

import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import type { KeyInfo } from '@coffer/api-types';
import { ask, askList } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { labelOf } from '../../engines/labels.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { UNCHANGED } from '../../parts/action.ts';
import { Failure } from '../../parts/failure.tsx';
import { count, moment } from '../../words/time.ts';
import { Table } from '../admin/table.tsx';
import type { Column } from '../admin/table.tsx';
import { readInRoot } from '../overview/read-if-granted.ts';

const FOLDER = 'sys/storage/raft/restore-leftovers/';
/** A restore can leave thousands. The next ones appear as these are dismissed. */
const ROWS_MAX = 200;

type Leftover = KeyInfo<'LIST sys/storage/raft/restore-leftovers'> & { readonly id: string };

/** Its names in the other system, such as a database user's. Its name in Coffer no longer exists. */
export function nameOf({ details, name }: Pick<Leftover, 'details' | 'name'>): string {
  const names = Object.entries(details).map(
    ([key, value]) => `${labelOf(key)}: ${typeof value === 'string' ? value : JSON.stringify(value)}`,
  );
  return names.join(', ') || name;
}

const COLUMNS: readonly Column<Leftover>[] = [
  {
    title: 'Object',
    cell: nameOf,
    note: ({ namespace, mount, type, change }) => `${namespace}${mount}, ${change} ${type}`,
  },
  { title: 'What to do', cell: ({ remedy }) => remedy },
  { title: 'Restored', isWide: true, cell: ({ restore_time: time }) => moment(time) },
];

const dismissButton = (leftover: Leftover): ReactElement => (
  <ActionButton
    verb="Dismiss"
    of={nameOf(leftover)}
    confirm="This only removes it from the list. Clean it up in the other system first."
    act={() => ask('DELETE sys/storage/raft/restore-leftovers/{id}', { id: leftover.id })}
    done={`Dismissed ${nameOf(leftover)}.`}
    failed={UNCHANGED}
  />
);

/** What restores have left in other systems. The server keeps each entry until it is dismissed. */
export function Leftovers(): ReactElement | null {
  const { may } = useCapabilities([`${FOLDER}*`]);
  const { data, error, refetch } = useQuery({
    queryKey: ['restore-leftovers'],
    queryFn: ({ client, signal }) =>
      readInRoot(client, FOLDER, ['list', 'sudo'], () =>
        askList('LIST sys/storage/raft/restore-leftovers', {}, { signal }),
      ),
  });
  if (error) return <Failure error={error} path={FOLDER} operation="list" retry={refetch} />;
  const leftovers = Object.entries(data?.key_info ?? {}).map(([id, leftover]) => ({ ...leftover, id }));
  if (leftovers.length === 0) return null;
  const mayDismiss = may(`${FOLDER}*`, 'delete') && may(`${FOLDER}*`, 'sudo');
  return (
    <section className="after-restore" aria-label="Clean up after the restore">
      <h2 className="warn">Clean up after the restore</h2>
      <p className="read">
        Coffer no longer manages {count(leftovers.length, 'object')} in other systems. Such credentials keep working
        until you remove them there.
      </p>
      <Table
        rows={leftovers.slice(0, ROWS_MAX)}
        keyOf={({ id }) => id}
        columns={COLUMNS}
        actions={(leftover) => mayDismiss && dismissButton(leftover)}
        empty=""
      />
      {leftovers.length > ROWS_MAX && <p className="foot">The first {ROWS_MAX} are shown.</p>}
      {mayDismiss && leftovers.length > 1 && (
        <div className="row admin-pager">
          <ActionButton
            verb="Dismiss all"
            of={count(leftovers.length, 'object')}
            className="button"
            confirm="This only empties the list, for good. Clean them up in the other systems first."
            act={() => ask('DELETE sys/storage/raft/restore-leftovers/{id}', { id: 'all' })}
            done="Dismissed all objects."
            failed={UNCHANGED}
          />
        </div>
      )}
    </section>
  );
}

import type { ReactElement } from 'react';
import { Facts, Table } from '../admin/table.tsx';
import type { Column } from '../admin/table.tsx';
import type { FormerValue, Rotation } from './rotation-api.ts';
import {
  durationText,
  formerStatusLabel,
  needsAttention,
  nextRotationText,
  nextStepOf,
  ownerName,
  replacementText,
  timeText,
  usersText,
} from './rotation-text.ts';
import './rotation.css';

const STATUSES: Readonly<Record<Rotation['status'], { readonly label: string; readonly tone: string }>> = {
  active: { label: 'Active', tone: 'good' },
  failing: { label: 'Failing', tone: 'bad' },
  paused: { label: 'Paused', tone: 'warn' },
  unset: { label: 'Unset', tone: '' },
};

/** Whether it rotates, and why not. */
export function Status({ rotation: { status, last_error: error } }: { readonly rotation: Rotation }): ReactElement {
  const { label, tone } = STATUSES[status];
  return (
    <>
      <span className={`sync-badge ${tone}`}>{label}</span>
      {error !== '' && <small className="rotation-note">{error}</small>}
      {status === 'unset' && (
        <small className="rotation-note">It stays listed until its former values are revoked or dismissed.</small>
      )}
    </>
  );
}

function CurrentId({ rotation }: { readonly rotation: Rotation }): ReactElement {
  if (rotation.current_id === null) return <>None</>;
  const remedy = rotation.status === 'unset' ? '' : ' Rotate it, since those may be revoked.';
  return (
    <>
      <code>{rotation.current_id}</code>
      {rotation.holds_current_values ? (
        <small className="rotation-note">The secret holds its values.</small>
      ) : (
        <small className="rotation-note warn">The secret has other values.{remedy}</small>
      )}
    </>
  );
}

const formerColumns = (isUnset: boolean): readonly Column<FormerValue>[] => [
  { title: 'ID', cell: ({ id }) => (id === null ? 'No ID' : <code>{id}</code>), note: replacementText },
  {
    title: 'Status',
    cell: (former) => (
      <>
        <span className={needsAttention(former) ? 'warn' : undefined}>{formerStatusLabel(former)}</span>
        {former.last_error !== '' && <div className="bad">{former.last_error}</div>}
        <div>{usersText(former)}</div>
        {former.url !== undefined && (
          <div>
            It is revoked at an earlier URL: <code>{former.url}</code>
          </div>
        )}
      </>
    ),
    note: (former) => nextStepOf(former, isUnset),
  },
];

/** The state and the settings of a rotation, and its former values. */
export const RotationStatus = ({ rotation }: { readonly rotation: Rotation }): ReactElement => (
  <>
    <Facts
      facts={{
        Status: <Status rotation={rotation} />,
        Keys: <code>{rotation.keys.join(', ')}</code>,
        URL: <code>{rotation.url}</code>,
        Period: durationText(rotation.period),
        Overlap: durationText(rotation.overlap),
        Owner: ownerName(rotation),
        'Current ID': <CurrentId rotation={rotation} />,
        'Last rotation': timeText(rotation.last_rotation_time),
        'Next rotation': nextRotationText(rotation),
      }}
    />
    <h2>Former values</h2>
    <Table
      rows={rotation.former_values}
      keyOf={({ id }, index) => id ?? String(index)}
      columns={formerColumns(rotation.status === 'unset')}
      empty="No former value waits to be revoked."
    />
  </>
);

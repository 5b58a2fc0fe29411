import type { ReactElement } from 'react';
import type { Change } from '../../../engines/draft.ts';

interface ChangeTableProps {
  readonly changes: readonly Change[];
  readonly isNew: boolean;
}

/** The preview of a save. */
export function ChangeTable({ changes, isNew }: ChangeTableProps): ReactElement {
  if (changes.length === 0) return <p>{isNew ? 'All settings have their defaults.' : 'No setting changes.'}</p>;
  return (
    <table className="settings-table">
      <thead>
        <tr>
          <th>Setting</th>
          {!isNew && <th>Before</th>}
          <th>{isNew ? 'Value' : 'After'}</th>
        </tr>
      </thead>
      <tbody>
        {changes.map(({ label, before, after }) => (
          <tr key={label}>
            <th scope="row">{label}</th>
            {!isNew && <td>{before || '(not set)'}</td>}
            <td className="strong">{after || '(not set)'}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

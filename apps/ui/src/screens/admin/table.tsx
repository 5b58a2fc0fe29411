import { Fragment } from 'react';
import type { ReactElement, ReactNode } from 'react';
import './admin.css';

export interface Column<T> {
  readonly title: string;
  readonly cell: (row: T) => ReactNode;
  /** A second, smaller line. */
  readonly note?: (row: T) => string;
  /** Left out in a narrow window. */
  readonly isWide?: boolean;
}

interface TableProps<T> {
  readonly rows: readonly T[];
  readonly keyOf: (row: T, index: number) => string;
  /** The first one names the row. */
  readonly columns: readonly Column<T>[];
  readonly actions?: (row: T) => ReactNode;
  /** Shown in place of a table without rows. */
  readonly empty: string;
}

export function Table<T>({ rows, keyOf, columns, actions, empty }: TableProps<T>): ReactElement {
  if (rows.length === 0) return <p className="read">{empty}</p>;
  return (
    <table className="admin-table">
      <thead>
        <tr>
          {columns.map(({ title, isWide }) => (
            <th key={title} className={isWide ? 'wide' : undefined}>
              {title}
            </th>
          ))}
          {actions && (
            <th>
              <span className="hide">Actions</span>
            </th>
          )}
        </tr>
      </thead>
      <tbody>
        {rows.map((row, index) => (
          <tr key={keyOf(row, index)}>
            {columns.map(({ title, cell, note, isWide }, at) =>
              at === 0 ? (
                <th key={title} scope="row">
                  {cell(row)}
                  {note && <small>{note(row)}</small>}
                </th>
              ) : (
                <td key={title} className={isWide ? 'wide' : undefined}>
                  {cell(row)}
                  {note && <small>{note(row)}</small>}
                </td>
              ),
            )}
            {actions && (
              <td>
                <span className="admin-actions">{actions(row)}</span>
              </td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** Labelled values. */
export const Facts = ({ facts }: { readonly facts: Readonly<Record<string, ReactNode>> }): ReactElement => (
  <dl className="admin-facts">
    {Object.entries(facts).map(([label, value]) => (
      <Fragment key={label}>
        <dt>{label}</dt>
        <dd>{value}</dd>
      </Fragment>
    ))}
  </dl>
);

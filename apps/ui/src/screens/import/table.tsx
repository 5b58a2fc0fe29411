import type { ReactElement } from 'react';
import type { ReportTable } from '../../import/import-job.ts';

/** A table of a report with its heading. Nothing if it has no rows. */
export function Table({ title, columns, rows, omitted = 0 }: ReportTable): ReactElement | null {
  const [first] = rows;
  if (!first) return null;
  const classOf = (at: number): string | undefined => (typeof first[at] === 'number' ? 'n' : undefined);
  return (
    <>
      <h2>{title}</h2>
      <table className="import-rows">
        <thead>
          <tr>
            {columns.map((column, at) => (
              <th key={column} className={classOf(at)}>
                {column}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, number) => (
            <tr key={number}>
              {row.map((cell, at) => (
                <td key={at} className={classOf(at)}>
                  {cell.toLocaleString('en-GB')}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {omitted > 0 && <p className="hint">And {omitted.toLocaleString('en-GB')} more, which the CLI lists.</p>}
    </>
  );
}

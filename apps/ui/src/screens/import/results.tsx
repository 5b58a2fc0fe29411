import type { ReactElement } from 'react';
import type { ImportResult } from '../../import/import-job.ts';
import { Table } from './table.tsx';

interface ResultsProps {
  readonly results: readonly ImportResult[];
  readonly isDryRun: boolean;
}

/** The parts that were gone through, each with what became of it. */
export function Results({ results, isDryRun }: ResultsProps): ReactElement {
  const refused = results.filter((result) => result.refused > 0);
  const touched = results.filter(
    ({ made, updated = 0, deleted = 0, there, refused: count }) => made + updated + deleted + there + count > 0,
  );
  const warnings = results.flatMap(({ name, warnings: all = [] }) =>
    all.map(({ object, message }) => [name, object, message]),
  );
  const omitted = results.reduce((sum, { warned = 0 }) => sum + warned, 0) - warnings.length;
  return (
    <>
      <h2>{isDryRun ? 'Results of the dry run' : 'Results'}</h2>
      <table className="import-rows">
        <thead>
          <tr>
            <th>Component</th>
            <th className="n">Created</th>
            <th className="n">Updated</th>
            <th className="n">Deleted</th>
            <th className="n">Already present</th>
            <th className="n">Rejected</th>
          </tr>
        </thead>
        <tbody>
          {touched.map(({ name, made, updated = 0, deleted = 0, there, refused: count }) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td className="n">{made.toLocaleString('en-GB')}</td>
              <td className="n">{updated.toLocaleString('en-GB')}</td>
              <td className="n">{deleted.toLocaleString('en-GB')}</td>
              <td className="n">{there.toLocaleString('en-GB')}</td>
              <td className={count > 0 ? 'n warn' : 'n'}>{count.toLocaleString('en-GB')}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {refused.map(({ name, refused: count, failures }) => (
        <section key={name}>
          <h2>Rejected in {name}</h2>
          <ul className="import-refusals">
            {failures.map(({ path, reason }) => (
              <li key={path}>
                <code>{path}</code>: {reason}
              </li>
            ))}
            {count > failures.length && <li>and {(count - failures.length).toLocaleString('en-GB')} more</li>}
          </ul>
        </section>
      ))}
      <Table title="Warnings" columns={['Component', 'Object', 'Warning']} rows={warnings} omitted={omitted} />
    </>
  );
}

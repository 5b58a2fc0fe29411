import type { ReactElement, ReactNode } from 'react';
import { Link } from '@tanstack/react-router';
import { ApiError } from '../../api/api-error.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { Failure } from '../../parts/failure.tsx';
import { Needs } from '../../parts/needs.tsx';
import { Wait } from '../../parts/wait.tsx';
import { recordPath } from './identity-api.ts';
import type { Kind, Named, Permitted } from './identity-api.ts';
import './identity.css';

interface SectionProps {
  readonly title: string;
  readonly action?: ReactNode;
  readonly children: ReactNode;
}

export const Section = ({ title, action, children }: SectionProps): ReactElement => (
  <section aria-label={title}>
    <div className="section-head">
      <h2>{title}</h2>
      {action}
    </div>
    {children}
  </section>
);

interface TableProps {
  /** `Actions` is for screen readers only. */
  readonly columns: readonly string[];
  /** Shown in place of a table without rows. */
  readonly empty: string;
  readonly children: readonly ReactElement[];
}

export const Table = ({ columns, empty, children }: TableProps): ReactElement =>
  children.length === 0 ? (
    <p className="read">{empty}</p>
  ) : (
    <table>
      <thead>
        <tr>
          {columns.map((column) => (
            <th key={column}>{column === 'Actions' ? <span className="hide">{column}</span> : column}</th>
          ))}
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  );

/** Why a query has no data to show; nothing if it has. */
export function Status({ of }: { readonly of: Permitted<unknown> }): ReactElement | null {
  const { path, operation, isDenied, query } = of;
  if (isDenied) return <Needs capability={operation} path={path} />;
  if (query.error) return <Failure error={query.error} path={path} operation={operation} retry={query.refetch} />;
  return query.isPending ? <Wait /> : null;
}

/** For a whole page that the token may not see. */
export const Denied = ({ path, operation }: { readonly path: string; readonly operation: string }): ReactElement => (
  <Failure error={new ApiError(403, 'permission denied')} path={path} operation={operation} />
);

/** Checks all records in one request. @returns a record's name, as a link if the token may read it */
export function useLinks(kind: Kind, records: readonly Named[]): (record: Named) => ReactNode {
  const { may } = useCapabilities(records.map(({ id }) => recordPath(kind, id)));
  return ({ id, name }) =>
    may(recordPath(kind, id), 'read') ? (
      <Link to="/identity" search={{ [kind]: id }}>
        {name}
      </Link>
    ) : (
      name
    );
}

export const Commas = ({ children }: { readonly children: readonly ReactNode[] }): ReactElement => (
  <>
    {children.map((child, at) => (
      <span key={at}>
        {at > 0 && ', '}
        {child}
      </span>
    ))}
  </>
);

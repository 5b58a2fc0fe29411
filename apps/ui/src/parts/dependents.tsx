import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import type { Data } from '@coffer/api-types';
import { sentenceOf } from '../api/api-error.ts';
import { askData } from '../api/ask.ts';

/** What a destructive request does to the dependents of its target. */
export const DependentList = ({ report }: { readonly report: Partial<Data<'POST sys/dependents'>> }): ReactElement => (
  <>
    {report.dependents?.map(({ message }) => (
      <p key={message} className="warn dependents">
        {message}
      </p>
    ))}
    {report.dependents_unknown && <p className="hint">{report.dependents_unknown}</p>}
  </>
);

interface DependentsProps {
  readonly path: string;
  /** The body of a write. Without it, the request is a DELETE. */
  readonly data?: Readonly<Record<string, unknown>>;
  /** With "delete", `data` is the query. */
  readonly operation?: 'update' | 'delete';
  /** If not that of this tab. */
  readonly namespace?: string;
}

/** The dry run of the request that a dialog is about to send. */
export function Dependents({ path, data, operation = 'update', ...options }: DependentsProps): ReactElement {
  const request = { path, ...(data && { operation, data }) };
  const { data: report, error } = useQuery({
    queryKey: ['dependents', request, options],
    queryFn: ({ signal }) => askData('POST sys/dependents', request, { signal, ...options }),
    staleTime: 'static',
    gcTime: 0,
  });
  return (
    <div aria-live="polite">
      {report && <DependentList report={report} />}
      {error && <p className="warn">Could not check what depends on it. {sentenceOf(error)}</p>}
      {!report && !error && <p className="hint">Checking what depends on it…</p>}
    </div>
  );
}

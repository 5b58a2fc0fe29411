import type { ReactElement, ReactNode } from 'react';
import type { UseQueryResult } from '@tanstack/react-query';
import { ApiError } from '../../api/api-error.ts';
import { useMayTry } from '../../api/capabilities.ts';
import { namespace } from '../../api/namespace.ts';
import { Failure } from '../../parts/failure.tsx';
import { Wait } from '../../parts/wait.tsx';

interface LoadedProps<T> {
  readonly query: UseQueryResult<T>;
  readonly path: string;
  readonly children: (data: T) => ReactNode;
}

/** The result of a query. After a failed refresh, the last result stays below the error. */
export const Loaded = <T,>({ query, path, children }: LoadedProps<T>): ReactElement => (
  <>
    {query.error && (
      <Failure error={query.error} path={path} operation={path.endsWith('/') ? 'list' : 'read'} retry={query.refetch} />
    )}
    {query.isPending && <Wait />}
    {query.data !== undefined && children(query.data)}
  </>
);

interface PermittedProps {
  /** One that ends with a slash is listed; any other is read. */
  readonly path: string;
  readonly needsSudo?: boolean;
  readonly children: ReactNode;
}

/** Renders its children, and so sends their requests, only if the token may read a path. */
export function Permitted({ path, needsSudo = false, children }: PermittedProps): ReactNode {
  const operation = path.endsWith('/') ? 'list' : 'read';
  const mayTry = useMayTry(path, operation, needsSudo ? 'sudo' : operation);
  if (mayTry === undefined) return <Wait />;
  if (mayTry) return children;
  return <Failure error={new ApiError(403, 'permission denied')} path={path} operation={operation} />;
}

export const RootNamespaceOnly = ({ children }: { readonly children: ReactNode }): ReactNode =>
  namespace() === '' ? children : <p className="read">These are managed in the root namespace only.</p>;

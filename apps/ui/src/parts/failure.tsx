import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { ApiError, sentenceOf } from '../api/api-error.ts';

interface FailureProps {
  readonly error: unknown;
  /** The path that was asked for. */
  readonly path: string;
  readonly operation?: string;
  readonly retry?: () => unknown;
}

/** Says what failed and what to do next. Its link explains the request that was denied, whatever the page calls it. */
export function Failure({ error, path, operation = 'read', retry }: FailureProps): ReactElement {
  const isRefused = error instanceof ApiError && error.status === 403;
  return (
    <div className="frame" role="alert">
      <p className="title">
        {isRefused ? (
          <>
            You do not have permission to {operation} <code>{path}</code>
          </>
        ) : (
          <>
            <code>{path}</code> could not be read
          </>
        )}
      </p>
      <p>{sentenceOf(error)}</p>
      <p className="row">
        {isRefused && (
          <Link className="button" to="/why" search={error.request ?? { path, operation }}>
            See the rules
          </Link>
        )}
        {retry && !isRefused && (
          <button className="button" type="button" onClick={() => void retry()}>
            Try again
          </button>
        )}
      </p>
    </div>
  );
}

import type { ReactElement } from 'react';
import type { UseQueryResult } from '@tanstack/react-query';
import { ApiError, sentenceOf } from '../../api/api-error.ts';
import { Failure } from '../../parts/failure.tsx';
import { Needs } from '../../parts/needs.tsx';
import { Wait } from '../../parts/wait.tsx';
import { capitalized } from '../incident/report-tables.tsx';
import '../incident/incident.css';
import './access.css';

interface ReportStatusProps {
  readonly route: string;
  readonly operation: 'read' | 'update';
  readonly isDenied: boolean;
  readonly query: UseQueryResult;
}

/** Why there is no report to show. */
export function ReportStatus({
  route,
  operation,
  isDenied,
  query: { error, refetch },
}: ReportStatusProps): ReactElement {
  if (isDenied) return <Needs capability={operation} needsSudo path={route} />;
  if (!error) return <Wait />;
  return error instanceof ApiError && error.status === 400 ? (
    <p className="refused" role="alert">
      {capitalized(sentenceOf(error))}
    </p>
  ) : (
    <Failure error={error} path={route} operation={operation} retry={refetch} />
  );
}

import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import { askData } from '../api/ask.ts';
import { signInNamespace } from '../api/namespace.ts';
import type { Data } from '@coffer/api-types';

type Dependents = Data<'GET sys/internal/ui/session'>;

/** What is revoked with the session's token, and when that happens by itself. */
export const useDependents = (): UseQueryResult<Dependents> =>
  useQuery({
    queryKey: ['dependents'],
    queryFn: ({ signal }) => askData('GET sys/internal/ui/session', {}, { signal, namespace: signInNamespace() }),
    gcTime: 0,
  });

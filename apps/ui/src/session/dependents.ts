import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import { askData } from '../api/ask.ts';
import { signInNamespace } from '../api/namespace.ts';

interface Dependents {
  readonly expire_time: string | null;
  readonly dependents: readonly { readonly type: string; readonly name: string; readonly expire_time: string | null }[];
  readonly truncated: boolean;
}

declare module '../api/ask.ts' {
  interface Answers {
    'GET sys/internal/ui/session': { readonly data: Dependents };
  }
}

/** What is revoked with the session's token, and when that happens by itself. */
export const useDependents = (): UseQueryResult<Dependents> =>
  useQuery({
    queryKey: ['dependents'],
    queryFn: ({ signal }) => askData('GET sys/internal/ui/session', {}, { signal, namespace: signInNamespace() }),
    gcTime: 0,
  });

import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import type { Data } from '@coffer/api-types';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { PER_QUESTION } from '../../parts/use-ask.ts';

export const WHO = 'sys/access/who';
export const OF = 'sys/access/of';
export const REMOVE = 'sys/access/remove';

export type Subject = { readonly path: string } | { readonly name: string };
export type Report = Data<'GET sys/access/who'> | Data<'GET sys/access/of'>;
export type Row = Report['rows'][number];
export type Client = Omit<Row, 'path' | 'capabilities' | 'conditions' | 'grants'>;

/** Whether the session may use any of these routes. */
export function useMayUse(...routes: readonly string[]): boolean {
  const { may } = useCapabilities([WHO, OF, REMOVE]);
  return routes.some((route) => may(route, 'sudo') && may(route, route === REMOVE ? 'update' : 'read'));
}

export const useReport = (subject: Subject, enabled: boolean): UseQueryResult<Report> =>
  useQuery({
    queryKey: ['access-review', subject],
    queryFn: ({ signal }): Promise<Report> =>
      'path' in subject
        ? askData('GET sys/access/who', subject, { signal })
        : askData('GET sys/access/of', subject, { signal }),
    enabled,
    ...PER_QUESTION,
  });

import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import type { Data } from '@coffer/api-types';
import { ApiError } from '../api/api-error.ts';
import { askData } from '../api/ask.ts';

export type Review = Data<'POST sys/control-group/review'>;

const POLL_MS = 3000;

/** Follows a request until it has a result. It reads no values. */
export const useReview = (accessor: string, namespace: string): UseQueryResult<Review> =>
  useQuery({
    queryKey: ['approvals', 'review', accessor, namespace],
    queryFn: ({ signal }) => askData('POST sys/control-group/review', { accessor }, { signal, namespace }),
    staleTime: 0,
    refetchInterval: ({ state: { error, data } }) => {
      if (error instanceof ApiError && [400, 403].includes(error.status)) return false;
      return data?.outcome && data.status !== 'started' ? false : POLL_MS;
    },
  });

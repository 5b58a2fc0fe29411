import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import type { Data } from '@coffer/api-types';
import { askData } from '../api/ask.ts';

export const CHECKS = 'sys/checks';

export type Check = Data<'GET sys/checks'>['checks'][number];

/** In the order in which they are shown. */
export const STATES = ['failed', 'unknown', 'acknowledged', 'passed'] as const;

export const stateOf = ({ result, acknowledgement }: Check): (typeof STATES)[number] =>
  acknowledgement ? 'acknowledged' : result;

export const isOpen = (check: Check): boolean => check.result !== 'passed' && !check.acknowledgement;

/** `2 failed, 9 passed`. */
export const summaryOf = (checks: readonly Check[]): string =>
  STATES.flatMap((state) => {
    const { length } = checks.filter((check) => stateOf(check) === state);
    return length > 0 ? `${String(length)} ${state}` : [];
  }).join(', ');

/** The production checks. They are expensive, so they run when a page opens without a recent result, or on request. */
export const useChecks = (enabled: boolean): UseQueryResult<readonly Check[]> =>
  useQuery({
    queryKey: ['checks'],
    queryFn: async ({ signal }) => (await askData('GET sys/checks', {}, { signal })).checks,
    enabled,
    staleTime: 60_000,
    refetchOnWindowFocus: false,
    retry: false,
  });

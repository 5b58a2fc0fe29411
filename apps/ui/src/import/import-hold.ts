import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ask, askData } from '../api/ask.ts';
import type { ImportState } from './import-job.ts';
import type { Data } from '@coffer/api-types';

/** `sys/import-hold`. */
export type ImportHold = Data<'GET sys/import-hold'>;

/** @param state of the job: the hold is read again when it changes */
export const useImportHold = (state: ImportState): UseQueryResult<ImportHold> =>
  useQuery({
    queryKey: ['import-hold', state],
    queryFn: ({ signal }) => askData('GET sys/import-hold', {}, { signal }),
  });

/** It starts plugins, so it is asked once for each dialog. */
export const useImportCheck = (source: string): UseQueryResult<Data<'GET sys/import-check'>> =>
  useQuery({
    queryKey: ['import-check', source],
    queryFn: ({ signal }) => askData('GET sys/import-check', { source }, { signal }),
    staleTime: Infinity,
    gcTime: 0,
  });

/** Lets the objects of a component stay behind at the cut-over. @throws ApiError */
export const acceptLeftBehind = (source: string, accept: string): Promise<unknown> =>
  ask('POST sys/import-left-behind/{source}', { source, accept });

/** @param force although the last import is incomplete @throws ApiError */
export const cutOver = (source: string, force: boolean): Promise<unknown> =>
  ask('POST sys/import-cut-over', { source, force });

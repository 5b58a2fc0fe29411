import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ask, askData } from '../api/ask.ts';
import type { ImportState } from './import-job.ts';

/** `sys/import-hold`. */
export interface ImportHold {
  readonly mounts: readonly { readonly path: string; readonly type: string; readonly source: string }[];
  /** Times by the ID of the source. */
  readonly cut_overs: Readonly<Record<string, string>>;
  /** The sources whose last import is running, has failed or was interrupted. */
  readonly unfinished?: readonly string[];
  /** By the ID of the source: the components that have rejected objects. */
  readonly rejected?: Readonly<Record<string, readonly string[]>>;
}

declare module '../api/ask.ts' {
  interface Answers {
    'GET sys/import-hold': { readonly data: ImportHold };
    'POST sys/import-cut-over': unknown;
  }
}

/** @param state of the job: the hold is read again when it changes */
export const useImportHold = (state: ImportState): UseQueryResult<ImportHold> =>
  useQuery({
    queryKey: ['import-hold', state],
    queryFn: ({ signal }) => askData('GET sys/import-hold', {}, { signal }),
  });

/** @throws ApiError */
export const cutOver = (source: string): Promise<unknown> => ask('POST sys/import-cut-over', { source });

import { useState } from 'react';
import type { ReactElement } from 'react';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';

export const PAGE_SIZE = 50;

/** A list with the details of its entries. */
export interface Listing<T> {
  readonly keys: readonly string[];
  readonly key_info: Readonly<Record<string, T>>;
}

export interface Row<T> {
  readonly key: string;
  /** Undefined if the token may list the entry but not read it. */
  readonly info: T | undefined;
}

interface PagesOptions<T> {
  readonly queryKey: readonly string[];
  readonly list: (page: { after: string; limit: number }, signal: AbortSignal) => Promise<Partial<Listing<T>>>;
  /** Milliseconds until a page is read again; false for never. */
  readonly refreshMs?: (rows: readonly Row<T>[]) => number | false;
}

interface Pages<T> {
  readonly query: UseQueryResult<Page<T>>;
  readonly rows: readonly Row<T>[];
  /** The buttons to the neighbouring pages, if there are any. */
  readonly pager: ReactElement | undefined;
}

interface Page<T> {
  readonly rows: readonly Row<T>[];
  readonly hasMore: boolean;
}

/** A list that pages on the server: one request for each page. */
export function usePages<T>({ queryKey, list, refreshMs }: PagesOptions<T>): Pages<T> {
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const after = cursors.at(-1) ?? '';
  const query = useQuery({
    queryKey: [...queryKey, after],
    queryFn: async ({ signal }): Promise<Page<T>> => {
      const { keys = [], key_info: details = {} } = await list({ after, limit: PAGE_SIZE + 1 }, signal);
      const info = new Map(Object.entries(details));
      const rows = keys.slice(0, PAGE_SIZE).map((key) => ({ key, info: info.get(key) }));
      return { rows, hasMore: keys.length > PAGE_SIZE };
    },
    placeholderData: keepPreviousData,
    refetchInterval: ({ state }) => (state.data && !state.error && refreshMs?.(state.data.rows)) ?? false,
  });
  const { rows = [], hasMore = false } = query.data ?? {};
  const next = hasMore ? rows.at(-1)?.key : undefined;
  const pager = <Pager cursors={cursors} setCursors={setCursors} next={next} isLoading={query.isPlaceholderData} />;
  return { query, rows, pager: hasMore || after !== '' ? pager : undefined };
}

interface PagerProps {
  /** Of the pages after the first, up to the current one. */
  readonly cursors: readonly string[];
  readonly setCursors: (cursors: readonly string[]) => void;
  /** Undefined on the last page. */
  readonly next: string | undefined;
  readonly isLoading: boolean;
}

export function Pager({ cursors, setCursors, next, isLoading }: PagerProps): ReactElement {
  const forward = (): void => {
    if (!isLoading && next !== undefined) setCursors([...cursors, next]);
  };
  return (
    <p className="row admin-pager">
      <button
        type="button"
        className="button small"
        disabled={cursors.length === 0}
        onClick={() => setCursors(cursors.slice(0, -1))}
      >
        Previous page
      </button>
      <span aria-live="polite">Page {cursors.length + 1}</span>
      <button type="button" className="button small" disabled={next === undefined} onClick={forward}>
        Next page
      </button>
    </p>
  );
}

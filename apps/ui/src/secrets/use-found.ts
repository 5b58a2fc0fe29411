import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { ask } from '../api/ask.ts';
import { useSettled } from '../parts/use-settled.ts';
import { longestWord } from './grid.ts';

/** Less than this many letters find too much. */
const LETTERS_MIN = 2;
const LIMIT = 50;
const NONE: readonly string[] = [];

interface Found {
  readonly paths: readonly string[];
  /** Such as that a mount was skipped. */
  readonly warnings: readonly string[];
}

/** The paths in all stores that hold the longest word of a query, as far as the session may know of them. */
export function useFound(query: string): Found {
  const text = useSettled(longestWord(query));
  const { data } = useQuery({
    queryKey: ['found', text],
    enabled: text.length >= LETTERS_MIN,
    queryFn: ({ signal }) => ask('GET sys/secrets/search', { text, limit: LIMIT }, { signal }),
    placeholderData: keepPreviousData,
  });
  const response = text.length >= LETTERS_MIN ? data : undefined;
  return { paths: response?.data?.keys ?? NONE, warnings: response?.warnings ?? NONE };
}

import { hashKey, useQueryClient } from '@tanstack/react-query';
import type { QueryKey } from '@tanstack/react-query';

/** Options for the query of a question that the user submits. No later question or visit reuses its response. */
export const PER_QUESTION = { staleTime: Infinity, gcTime: 0 } as const;

/**
 * Returns the function that submits a question. One that is asked again is asked of the server again.
 *
 * @param queryKey the start of the key of the question's query, which has the options `PER_QUESTION`
 * @param shown the question whose response is on the page
 * @param show shows another question, usually by navigating
 */
export function useAsk<Q>(
  queryKey: QueryKey,
  shown: Q | undefined,
  show: (question: Q) => unknown,
): (question: Q) => void {
  const queries = useQueryClient();
  return (question) => {
    if (hashKey([question]) === hashKey([shown])) void queries.resetQueries({ queryKey });
    else show(question);
  };
}

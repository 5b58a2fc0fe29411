import { useQueryClient } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { askData } from '../api/ask.ts';
import { switchNamespace } from '../api/namespace.ts';
import { say } from '../parts/said.tsx';

/** Queries whose results are the same in every namespace. */
const OF_SESSION: readonly unknown[] = ['session', 'seal'];

/** @returns a function that opens the overview of a namespace, and throws ApiError if it is locked or does not exist */
export function useSwitchNamespace(): (path: string) => Promise<void> {
  const queries = useQueryClient();
  const navigate = useNavigate();
  return async (path) => {
    await askData('GET sys/internal/ui/mounts', {}, { namespace: path });
    // First, so that no form outlives its namespace.
    await navigate({ to: '/' });
    switchNamespace(path);
    void queries.resetQueries({ predicate: ({ queryKey }) => !OF_SESSION.includes(queryKey[0]) });
    say(`Switched to the namespace ${path || 'root'}.`);
  };
}

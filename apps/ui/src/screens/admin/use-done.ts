import { useQueryClient } from '@tanstack/react-query';
import { say } from '../../parts/said.tsx';

/** @returns a function that reports a change, and has the queries whose key starts with `key` read again */
export function useDone(key: string): (message: string) => void {
  const queries = useQueryClient();
  return (message) => {
    say(message);
    void queries.invalidateQueries({ queryKey: [key] });
  };
}

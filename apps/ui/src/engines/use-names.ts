import { useQuery } from '@tanstack/react-query';
import { useMayTry } from '../api/capabilities.ts';
import { namesDeclared } from './ask-declared.ts';
import { useGrantedNames } from './granted-names.ts';
import type { GrantedNames } from './granted-names.ts';

interface Names extends GrantedNames {
  /** False also until the server has said it. */
  readonly mayList: boolean;
  readonly isPending: boolean;
  readonly error: Error | null;
}

const NONE: readonly string[] = [];

/** The listed objects of a kind, or else those that the token's policies name. @param folder with a slash at its end */
export function useNames(folder: string): Names {
  const mayTry = useMayTry(folder, 'list');
  const mayList = mayTry === true;
  const { data, isPending, error } = useQuery({
    queryKey: ['names-in', folder],
    enabled: mayList,
    queryFn: ({ signal }) => namesDeclared(folder, signal),
  });
  const granted = useGrantedNames(folder);
  if (mayTry === false) return { ...granted, mayList, error: null };
  return { names: data ?? NONE, mayHaveOthers: false, mayList, isPending: !mayList || isPending, error };
}

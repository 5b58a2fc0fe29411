import { useQuery } from '@tanstack/react-query';
import { askData } from '../api/ask.ts';
import { keepsVersions } from '../api/mounts.ts';
import type { Mount } from '../api/mounts.ts';
import { namespace, signInNamespace } from '../api/namespace.ts';
import type { Data } from '@coffer/api-types';

/** The merged rules of a token. */
export type Rules = Partial<Data<'GET sys/internal/ui/resultant-acl'>>;

/** Whether the rules let something be written somewhere in a store; the place itself is judged when it is known. */
export function mayWriteIn(mount: Mount, { root = false, exact_paths: exact, glob_paths: globs }: Rules): boolean {
  const data = keepsVersions(mount) ? `${mount.path}data/` : mount.path;
  return (
    root ||
    [...Object.entries(exact ?? {}), ...Object.entries(globs ?? {})].some(
      ([path, { capabilities }]) =>
        (path.startsWith(data) || data.startsWith(path)) &&
        capabilities.some((each) => each === 'create' || each === 'update'),
    )
  );
}

/** The token's rules. They name full paths: `prefix` is what precedes a path of the current namespace. */
export function useRules(): {
  readonly rules: Rules | undefined;
  readonly prefix: string;
  readonly isPending: boolean;
} {
  const { data, isPending } = useQuery({
    queryKey: ['rules'],
    // The default policy grants this path in the token's own namespace only.
    queryFn: ({ signal }) => askData('GET sys/internal/ui/resultant-acl', {}, { signal, namespace: signInNamespace() }),
    staleTime: 30_000,
    // A denied request would otherwise be sent again by each component that its failure lets render.
    retryOnMount: false,
  });
  return { rules: data, prefix: (data?.chroot_namespace ?? '') + (namespace() && `${namespace()}/`), isPending };
}

export function useMayWriteIn(mount: Mount): boolean {
  const { rules, prefix } = useRules();
  return rules !== undefined && mayWriteIn({ ...mount, path: prefix + mount.path }, rules);
}

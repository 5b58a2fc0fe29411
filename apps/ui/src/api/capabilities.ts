import { queryOptions, useQuery } from '@tanstack/react-query';
import type { QueryClient } from '@tanstack/react-query';
import { ApiError } from './api-error.ts';
import { askData } from './ask.ts';
import { namespace, signInNamespace } from './namespace.ts';

export type Capability = 'create' | 'read' | 'update' | 'patch' | 'delete' | 'list' | 'scan' | 'sudo' | 'deny' | 'root';

/** Whether the session may do something at a path that was asked about. */
export type May = (path: string, ...any: readonly Capability[]) => boolean;

const NOTHING: May = () => false;

const capabilitiesQuery = (paths: readonly string[]) =>
  queryOptions({
    queryKey: ['capabilities', ...paths],
    queryFn: ({ signal }) => {
      // The default policy grants this path in the token's own namespace only.
      const fields = namespace() === signInNamespace() ? { paths } : { paths, namespace: namespace() };
      return askData('POST sys/capabilities-self', fields, { signal, namespace: signInNamespace() });
    },
    staleTime: 30_000,
  });

/**
 * Whether the session may do something at all of some paths. A page that looks for what it can show asks this first: a
 * refusal would stand in the audit log, as if a person had tried it.
 *
 * @throws ApiError
 */
export async function isGranted(
  queries: QueryClient,
  capability: Capability,
  ...paths: readonly string[]
): Promise<boolean> {
  try {
    const granted = await queries.fetchQuery(capabilitiesQuery(paths));
    return paths.every((path) => granted[path]?.some((one) => one === capability || one === 'root') ?? false);
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return false;
    throw error;
  }
}

/**
 * What the session may do: an action that it may not do is not shown.
 *
 * @returns `known` is false until the server has said it; nothing is allowed until then
 */
export function useCapabilities(paths: readonly string[]): {
  readonly may: May;
  readonly known: boolean;
  readonly error?: Error | null;
} {
  const { data, error } = useQuery({ ...capabilitiesQuery(paths), enabled: paths.length > 0 });
  if (!data) return { may: NOTHING, known: false, error };
  return {
    known: true,
    may: (path, ...any) => {
      const here = data[path] ?? [];
      return here.includes('root') || any.some((one) => here.includes(one));
    },
  };
}

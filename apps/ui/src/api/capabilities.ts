import { queryOptions, useQuery } from '@tanstack/react-query';
import type { QueryClient } from '@tanstack/react-query';
import { ApiError } from './api-error.ts';
import { askData } from './ask.ts';
import { changedOnlyBy } from './freshness.ts';
import { namespace, signInNamespace } from './namespace.ts';

export type Capability = 'create' | 'read' | 'update' | 'patch' | 'delete' | 'list' | 'scan' | 'sudo' | 'deny' | 'root';

/** Whether the session may do something at a path that was asked about. */
export type May = (path: string, ...any: readonly Capability[]) => boolean;

/** What a policy can require beyond a capability. */
export type Condition = 'approval' | 'MFA';

/** What the session may do at the paths that were asked about. */
export interface Access {
  readonly may: May;
  readonly requires: (path: string, capability: Capability) => readonly Condition[];
  /** Without approval or MFA, so that a page can do it by itself. */
  readonly mayAtOnce: (path: string, capability: Capability) => boolean;
}

function accessOf(granted: Readonly<Record<string, readonly string[]>>): Access {
  const has = (path: string, word: string): boolean => granted[path]?.includes(word) ?? false;
  const may: May = (path, ...any) => ['root', ...any].some((one) => has(path, one));
  const requires: Access['requires'] = (path, capability) =>
    (['approval', 'MFA'] as const).filter((condition) => has(path, `${capability}:${condition.toLowerCase()}`));
  return { may, requires, mayAtOnce: (...asked) => may(...asked) && requires(...asked).length === 0 };
}

const NOTHING = accessOf({});

const capabilitiesQuery = (paths: readonly string[]) =>
  queryOptions({
    queryKey: ['capabilities', ...paths],
    queryFn: ({ signal }) => {
      // The default policy grants this path in the token's own namespace only.
      const fields = namespace() === signInNamespace() ? { paths } : { paths, namespace: namespace() };
      return askData(
        'POST sys/capabilities-self',
        { ...fields, conditions: true },
        { signal, namespace: signInNamespace() },
      );
    },
    staleTime: 30_000,
    // A page may have such a query for each of its rows, and no write to a secrets engine changes access.
    ...changedOnlyBy(/^(?:sys\/(?!leases\/)|identity\/|auth\/)/),
  });

/** As `useCapabilities`, within a query. @param paths 1,000 at most @throws ApiError */
export const readAccess = async (queries: QueryClient, paths: readonly string[]): Promise<Access> =>
  paths.length === 0 ? NOTHING : accessOf(await queries.fetchQuery(capabilitiesQuery(paths)));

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
    const { may } = await readAccess(queries, paths);
    return paths.every((path) => may(path, capability));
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
export function useCapabilities(paths: readonly string[]): Access & {
  readonly known: boolean;
  readonly error?: Error | null;
} {
  const { data, error } = useQuery({ ...capabilitiesQuery(paths), enabled: paths.length > 0 });
  return data ? { ...accessOf(data), known: true } : { ...NOTHING, known: false, error };
}

const hasAll = ({ may }: Access, path: string, all: readonly Capability[]): boolean =>
  all.every((needed) => may(path, needed));

/** Whether the token is known to lack one of these capabilities. For use within a query. @throws ApiError */
export async function lacks(queries: QueryClient, path: string, ...all: readonly Capability[]): Promise<boolean> {
  try {
    return !hasAll(await readAccess(queries, [path]), path, all);
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return false;
    throw error;
  }
}

/**
 * Whether to send a request that needs all of these capabilities; undefined until that is known. If the capabilities
 * cannot be read, the request itself has to tell.
 */
export function useMayTry(path: string, ...all: readonly Capability[]): boolean | undefined {
  const { data, errorUpdateCount } = useQuery(capabilitiesQuery([path]));
  // `error` is cleared during each further attempt.
  if (!data) return errorUpdateCount > 0 ? true : undefined;
  return hasAll(accessOf(data), path, all);
}

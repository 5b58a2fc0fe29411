import { queryOptions } from '@tanstack/react-query';
import { askData, askList } from '../../api/ask.ts';
import { readAccess } from '../../api/capabilities.ts';
import { trimNamespace } from '../../api/namespace.ts';
import type { Condition } from '../../conditions/use-conditions.ts';
import { readIfGranted } from '../overview/read-if-granted.ts';
import { ADMIN_PATHS } from './paths.ts';

const FOLDER = ADMIN_PATHS.syncDestinations;
const TRIED_MAX = 20;

/** The type and name of each destination. @throws ApiError */
export async function listDestinations(signal: AbortSignal): Promise<readonly string[]> {
  const { key_info: info = {} } = await askList('LIST sys/sync/destinations', {}, { signal });
  return Object.entries(info).flatMap(([type, names]) => names.map((name) => type + name));
}

/**
 * Whether sync is paused or disabled; null if the token cannot tell. Any destination reports it. The conditions are not
 * enough: a tenant does not see those of the cluster, and disabled sync has none.
 */
export const syncPausedQuery = queryOptions({
  queryKey: ['sync', 'paused'],
  queryFn: ({ client, signal }): Promise<boolean | null> =>
    readIfGranted(client, FOLDER, ['list'], async () => {
      const ids = (await listDestinations(signal)).slice(0, TRIED_MAX);
      const pathOf = (id: string): string => `${FOLDER}${id}/associations`;
      const { mayAtOnce } = await readAccess(client, ids.map(pathOf));
      const [type, name] = ids.find((id) => mayAtOnce(pathOf(id), 'read'))?.split('/') ?? [];
      if (!type || !name) return ids.length === 0 ? false : null;
      const fields = { type, name, limit: 1 };
      const status = await askData('GET sys/sync/destinations/{type}/{name}/associations', fields, { signal });
      return status.paused_reason !== '';
    }),
  refetchInterval: 60_000,
});

/** The conditions that concern a destination, or may: those without details, and that no active node responded. */
export const conditionsOfDestination = (
  all: readonly Condition[],
  namespace: string,
  id: string,
): readonly Condition[] =>
  all.filter(({ code, node, path, namespace: where }) => {
    if (!code.startsWith('sync-')) return code === 'node-unreachable' && node === '';
    return trimNamespace(where) === namespace && (path === '' || path === FOLDER + id);
  });

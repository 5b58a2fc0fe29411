import { queryOptions } from '@tanstack/react-query';
import type { Data } from '@coffer/api-types';
import { ApiError } from '../../api/api-error.ts';
import { ask, askData, askList } from '../../api/ask.ts';
import { readAccess } from '../../api/capabilities.ts';
import { trimNamespace } from '../../api/namespace.ts';
import type { Condition } from '../../conditions/use-conditions.ts';
import { readIfGranted } from '../overview/read-if-granted.ts';
import { unlessMissing } from './form-values.ts';
import { ADMIN_PATHS } from './paths.ts';
import type { Status } from './sync-health.ts';

type Destination = Data<'GET sys/sync/destinations/gh/{name}'>;

export const FOLDER = ADMIN_PATHS.syncDestinations;
export const STORES: Readonly<Record<string, string>> = {
  'aws-sm': 'AWS Secrets Manager',
  'azure-kv': 'Azure Key Vault',
  'gcp-sm': 'Google Secret Manager',
  gh: 'GitHub Actions',
};
const TYPES = ['aws-sm', 'azure-kv', 'gcp-sm', 'gh'] as const;
const TRIED_MAX = 20;
const SECRETS_MAX = 500;
const REFRESH_MS = 15_000;

/** The type and name of each destination. @throws ApiError */
async function listDestinations(signal: AbortSignal): Promise<readonly string[]> {
  const { key_info: info = {} } = await askList('LIST sys/sync/destinations', {}, { signal });
  return Object.entries(info).flatMap(([type, names]) => names.map((name) => type + name));
}

export const listQuery = queryOptions({
  queryKey: ['sync', 'destinations'],
  queryFn: ({ signal }) => listDestinations(signal),
  refetchInterval: REFRESH_MS,
});

export async function readDestination(id: string, options: { signal?: AbortSignal } = {}): Promise<Destination> {
  const type = TYPES.find((each) => id.startsWith(`${each}/`));
  if (!type) throw new ApiError(404, 'There is no such type of destination');
  return askData(`GET sys/sync/destinations/${type}/{name}`, { name: id.slice(type.length + 1) }, options);
}

export const destinationQuery = (id: string) =>
  queryOptions({
    queryKey: ['sync', 'destination', id],
    queryFn: async ({ signal }) => (await unlessMissing(readDestination(id, { signal }))) ?? null,
    refetchInterval: ({ state }) => !state.error && REFRESH_MS,
  });

export const statusQuery = (id: string, after = '') =>
  queryOptions({
    queryKey: ['sync', 'associations', id, after],
    queryFn: async ({ signal }): Promise<Status> => {
      const [type = '', name = ''] = id.split('/');
      const fields = { type, name, after, limit: SECRETS_MAX };
      const response = await ask('GET sys/sync/destinations/{type}/{name}/associations', fields, { signal });
      if (response.wrap_info) throw new ApiError(202, 'The request requires approval first');
      const { data, warnings } = response;
      return { ...data, copies: Object.values(data.associated_secrets), warnings: warnings ?? [] };
    },
    refetchInterval: ({ state }) => !state.error && REFRESH_MS,
  });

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
    if (code === 'owner-lost-access')
      return trimNamespace(where) === namespace && `${path}/`.startsWith(`${FOLDER}${id}/`);
    if (!code.startsWith('sync-')) return code === 'node-unreachable' && node === '';
    return trimNamespace(where) === namespace && (path === '' || path === FOLDER + id);
  });

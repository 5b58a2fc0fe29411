import { queryOptions } from '@tanstack/react-query';
import type { Data } from '@coffer/api-types';
import { ask } from '../../api/ask.ts';
import { mountOf, mountsQuery } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import type { Place } from '../../secrets/store.ts';

export interface FoundSecret extends Place {
  /** Its custom metadata `expires_at`. */
  readonly expiresAt?: string | undefined;
}

export interface FoundSecrets {
  readonly secrets: readonly FoundSecret[];
  /** There may be more. */
  readonly isPartial: boolean;
}

type Search = (page: { after: string; limit: number }) => Promise<{
  readonly data: Data<'GET sys/secrets/search'>;
  readonly warnings?: readonly string[] | null;
}>;

export const PAGE_SIZE = 500;
const SEARCHES_MAX = 4;

/** The secrets that the token may list or read. A large mount is cut short, so that it does not hide the others. */
export async function findSecrets(mounts: readonly Mount[], search: Search): Promise<FoundSecrets> {
  const secrets: FoundSecret[] = [];
  let isPartial = false;
  let after = '';
  for (let searches = 0; searches < SEARCHES_MAX && mounts.some(({ path }) => path > after); searches++) {
    const { data, warnings } = await search({ after, limit: PAGE_SIZE });
    for (const key of data.keys) {
      const mount = mountOf(mounts, key);
      if (mount)
        secrets.push({
          mount,
          path: key.slice(mount.path.length),
          expiresAt: data.key_info?.[key]?.custom_metadata?.expires_at,
        });
    }
    const last = data.keys[PAGE_SIZE - 1];
    // A warning names a mount that was skipped.
    isPartial ||= last !== undefined || Boolean(warnings?.length);
    if (last === undefined) break;
    // "0" is the character after "/".
    after = mountOf(mounts, last)?.path.replace(/\/$/, '0') ?? last;
  }
  return { secrets, isPartial };
}

/** @param onlyExpiring those with an expiry date. For this the server decrypts the metadata of whole mounts */
export const foundSecretsQuery = (onlyExpiring = false) =>
  queryOptions({
    queryKey: ['overview', 'secrets', onlyExpiring],
    queryFn: async ({ client, signal }) => {
      const mounts = (await client.fetchQuery(mountsQuery)).filter(({ type }) => type === 'kv');
      const filter = onlyExpiring ? { custom_metadata: { expires_at: '' } } : {};
      return findSecrets(mounts, (page) => ask('GET sys/secrets/search', { ...page, ...filter }, { signal }));
    },
    refetchOnWindowFocus: false,
  });

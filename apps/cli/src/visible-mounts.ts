import type { ApiClient } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';

export interface VisibleMount {
  /** Ends with `/`. That of an auth method lacks `auth/`. */
  readonly path: string;
  readonly type: string;
  readonly isKv: boolean;
  readonly isKv2: boolean;
}

type Table = Data<'GET sys/internal/ui/mounts'>['secret' | 'auth'];

/** The mounts in which the token has any capability. It needs no policy for this. @throws ApiError, ConnectionError */
export async function visibleMounts(client: ApiClient): Promise<Record<'secret' | 'auth', readonly VisibleMount[]>> {
  const answer = await client.send({ method: 'GET', path: 'sys/internal/ui/mounts' });
  const mountsOf = (table: string): VisibleMount[] =>
    Object.entries((answer?.data?.[table] ?? {}) as Table).map(([path, { type, options }]) => {
      const isKv = type === 'kv' || type === 'generic';
      return { path, type, isKv, isKv2: isKv && options?.version === '2' };
    });
  return { secret: mountsOf('secret'), auth: mountsOf('auth') };
}

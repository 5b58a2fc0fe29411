import { ApiError } from './api-error.ts';
import type { ApiClient } from './client.ts';
import { DETAILS_HEADERS } from './details.ts';

/** Where a path lies. */
export interface FoundMount {
  /** Ends with `/`; '' where the server did not say. */
  readonly mount: string;
  /** Of KV: in version 2 secrets lie below `data/`. */
  readonly version: 1 | 2;
  /** The engine's type, where the server named it. */
  readonly type?: string | undefined;
  /** The token has limited uses, so send no request that serves only a warning. */
  readonly hasUseLimit?: boolean | undefined;
}

/**
 * Asks the server which mount a path lies in, and which version of KV it is.
 *
 * @throws ApiError, ConnectionError
 */
export async function findMount(client: ApiClient, path: string): Promise<FoundMount> {
  try {
    const answer = await client.send({
      method: 'GET',
      path: `sys/internal/ui/mounts/${path}`,
      headers: DETAILS_HEADERS,
    });
    const data = answer?.data;
    const options = data?.options as Readonly<Record<string, string>> | null | undefined;
    return {
      mount: typeof data?.path === 'string' ? data.path : '',
      version: options?.version === '2' ? 2 : 1,
      type: typeof data?.type === 'string' ? data.type : undefined,
      ...(data?.token_has_use_limit === true && { hasUseLimit: true }),
    };
  } catch (error) {
    // A server that does not know the question is so old that it has only version 1.
    if (error instanceof ApiError && error.isMissing) return { mount: '', version: 1 };
    throw error;
  }
}

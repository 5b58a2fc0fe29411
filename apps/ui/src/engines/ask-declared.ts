import { ApiError } from '../api/api-error.ts';
import { callText } from '../api/call.ts';
import type { CallOptions } from '../api/call.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Asks what the document of this very server declares: of that the compiler knows nothing. All else goes by
 * `api/ask.ts`.
 *
 * @returns undefined for an empty answer
 * @throws ApiError
 */
export async function askDeclared<T>(
  method: 'GET' | 'POST' | 'DELETE',
  path: string,
  fields?: Fields,
  session?: NonNullable<CallOptions['session']>,
): Promise<T | undefined> {
  const text = await callText(method, path, { body: fields, ...(session ? { session } : {}) });
  return text === '' ? undefined : (JSON.parse(text) as T);
}

export interface Listing {
  readonly keys?: readonly string[];
  readonly key_info?: Readonly<Record<string, Fields>>;
}

/** The entries of a declared folder; none where there is nothing. @throws ApiError */
export async function listDeclared(
  folder: string,
  signal: AbortSignal,
  page?: { readonly after: string; readonly limit: number },
): Promise<Listing> {
  try {
    const text = await callText('GET', folder, { query: { list: true, ...page }, signal });
    return (JSON.parse(text) as { readonly data: Listing }).data;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return {};
    throw error;
  }
}

/** As `listDeclared`: the names alone. */
export const namesDeclared = async (...args: Parameters<typeof listDeclared>): Promise<readonly string[]> =>
  (await listDeclared(...args)).keys ?? [];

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

/** The names in a declared folder; none where there is nothing. @throws ApiError */
export async function namesDeclared(
  folder: string,
  signal: AbortSignal,
  page?: { readonly after: string; readonly limit: number },
): Promise<readonly string[]> {
  try {
    const text = await callText('GET', folder, { query: { list: true, ...page }, signal });
    return (JSON.parse(text) as { readonly data: { readonly keys?: readonly string[] } }).data.keys ?? [];
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return [];
    throw error;
  }
}

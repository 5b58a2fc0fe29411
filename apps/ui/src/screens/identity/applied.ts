import { ApiError } from '../../api/api-error.ts';

/**
 * Waits for a write. A control group returns a wrapping token with status 200 in place of applying it.
 *
 * @throws ApiError 202 in that case
 */
export async function applied<T>(write: Promise<T>): Promise<T> {
  const response = await write;
  if ((response as { readonly wrap_info?: unknown } | undefined)?.wrap_info)
    throw new ApiError(202, 'The request requires approval. Send it with the CLI, which returns the token to unwrap');
  return response;
}

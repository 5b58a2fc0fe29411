import { ApiError } from './api-error.ts';
import { callText } from './call.ts';

/**
 * Makes a write conditional whose check reads another path, such as a list. Call it first in that check, so that the
 * ETag is no newer than what the check compares. Without the right to read `path`, the write has only the check.
 *
 * @throws ApiError
 */
export async function readEtag(path: string): Promise<void> {
  try {
    await callText('GET', path);
  } catch (error) {
    const isDeniedOrMissing = error instanceof ApiError && (error.status === 403 || error.status === 404);
    if (!isDeniedOrMissing) throw error;
  }
}

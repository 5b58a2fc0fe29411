import { ApiError } from './api-error.ts';
import { callText } from './call.ts';
import { readRequired } from './preconditions.ts';

/**
 * Makes a write conditional whose check reads another path, such as a list. Call it first in that check, so that the
 * ETag is no newer than what the check compares.
 *
 * @throws ApiError; 409 without the right to read `path`
 */
export async function readEtag(path: string): Promise<void> {
  try {
    await callText('GET', path);
  } catch (error) {
    const status = error instanceof ApiError ? error.status : undefined;
    if (status === 403) throw readRequired(path);
    if (status !== 404) throw error;
  }
}

/* An action such as "Destroy" means the object as the page showed it, and must not apply to a changed one. */
import { ApiError } from './api-error.ts';
import type { CallOptions } from './call.ts';
import { ifMatch, retryOnConflict } from './preconditions.ts';
import { outdated } from './writes.ts';

/** Refreshes the page, so that it shows the change. @returns the error that stops the action */
export function unseenChange(noun: string): ApiError {
  outdated.set({});
  return new ApiError(409, `Somebody else changed this ${noun} in the meantime. Check it, and start again`);
}

export type FreshRead = Pick<CallOptions, 'onEtag'>;

/**
 * Makes a write conditional on a fresh read, which may be at another path, as a version's destruction is on
 * the secret's metadata.
 *
 * @param check reads with the given options, and throws if the object has changed in a way that matters
 * @param write gets the headers of its condition, and what `check` has returned
 * @throws ApiError
 */
export function writeAfterCheck<Read, T>(
  check: (options: FreshRead) => Promise<Read>,
  write: (headers: Readonly<Record<string, string>>, read: Read) => Promise<T>,
): Promise<T> {
  return retryOnConflict(async () => {
    let etag: string | undefined;
    const read = await check({ onEtag: (received) => (etag = received) });
    return write(ifMatch(etag), read);
  });
}

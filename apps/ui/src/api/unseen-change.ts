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
 * Makes a write conditional on a read at another path, as a version's destruction is on the secret's metadata.
 *
 * @param check reads with the given options, and throws if the object has changed in a way that matters
 * @throws ApiError
 */
export function writeAfterCheck<T>(
  check: (options: FreshRead) => Promise<void>,
  write: (headers: Readonly<Record<string, string>>) => Promise<T>,
): Promise<T> {
  return retryOnConflict(async () => {
    let etag: string | undefined;
    await check({ onEtag: (received) => (etag = received) });
    return write(ifMatch(etag));
  });
}

/* An action such as "Destroy" means the object as the page showed it, and must not apply to a changed one. */
import { ApiError, requirementOf } from './api-error.ts';
import type { CallOptions } from './call.ts';
import { outdated } from './writes.ts';

/** Refreshes the page, so that it shows the change. @returns the error that stops the action */
export function unseenChange(noun: string): ApiError {
  outdated.set({});
  return new ApiError(409, `Somebody else changed this ${noun} in the meantime. Check it, and start again`);
}

export type FreshRead = Pick<CallOptions, 'isBackground' | 'isReusable'>;

/**
 * For a write that the server cannot make conditional: runs `check` just before each attempt to send it. That leaves
 * one round trip in which a change goes unnoticed, so prefer `checkedWrite`.
 *
 * @param check reads with the given options, and throws if the object has changed
 * @throws ApiError
 */
export async function writeAfterCheck<T>(
  check: (options: FreshRead) => Promise<void>,
  write: (options: Pick<CallOptions, 'beforeResend'>) => Promise<T>,
): Promise<T> {
  await check({});
  const beforeResend = (): Promise<void> =>
    check({ isBackground: true, isReusable: false }).catch((error: unknown) => {
      // A dialog for this read would spend the MFA code that the user has just entered for the write.
      if (!requirementOf(error)) throw error;
    });
  return write({ beforeResend });
}

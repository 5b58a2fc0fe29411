import { ApiError, Cancelled, sentenceOf } from '../api/api-error.ts';

/** No answer, an active node that was lost meanwhile, and one that took too long: the write may be there. */
export const isInDoubt = (error: unknown): boolean => error instanceof ApiError && error.isUnknown;

/** Says why a write failed, and whether it changed anything, as far as is known. @param what such as `Not saved.` */
export const notDone = (what: string, error: unknown): string =>
  isInDoubt(error)
    ? `${sentenceOf(error)} The change may have been applied: check before you try again.`
    : error instanceof Cancelled
      ? sentenceOf(error)
      : `${what} ${sentenceOf(error)}`;

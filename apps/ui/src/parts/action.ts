import type { QueryClient } from '@tanstack/react-query';
import { refreshAfter } from '../api/freshness.ts';
import { noteStart } from '../api/repeated-input.ts';
import { outdated, showsOutdatedPage, writeCount } from '../api/writes.ts';

/** What a user does with one click. */
export interface Action<T = unknown> {
  /** Sends the requests. It throws unless their responses show that the change was made. */
  readonly act: () => T | Promise<T>;
  /** The message of success, which names the object. It is announced once the page shows the change. */
  readonly done?: string | ((result: T) => string) | undefined;
  /** Starts the message of a failure, such as `Not saved.` */
  readonly failed: string;
}

/** Why an action failed, as `FormFailure` and `notDone` take it. */
export interface ActionFailure {
  readonly what: string;
  readonly error: unknown;
}

export type Outcome<T> =
  | { readonly isDone: true; readonly result: T; readonly message: string | undefined }
  | ({ readonly isDone: false } & ActionFailure);

/** The `failed` of an action that is all or nothing. It is not said once a write of the action has succeeded. */
export const UNCHANGED = 'Nothing was changed.';

/** Runs an action, refreshes the page, and words the outcome. It never rejects. */
export async function runAction<T>(queries: QueryClient, { act, done, failed }: Action<T>): Promise<Outcome<T>> {
  noteStart();
  const writesBefore = writeCount();
  const outdatedBefore = outdated.get();
  try {
    const result = await refreshAfter(queries, act);
    return { isDone: true, result, message: typeof done === 'function' ? done(result) : done };
  } catch (error) {
    // An action may also find a conflict by reading, before it writes.
    if (showsOutdatedPage(error) && outdated.get() === outdatedBefore) outdated.set({});
    const isPartial = failed === UNCHANGED && writeCount() > writesBefore;
    return { isDone: false, what: isPartial ? 'Part of this may have been done.' : failed, error };
  }
}

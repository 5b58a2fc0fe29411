import { ApiError } from '@coffer/api-client';
import type { ClientSettings } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';
import { readReport, reasonOf } from './read-conditions.ts';

type Listed = Data<'GET sys/checks'>;
export type Check = Listed['checks'][number];

export interface Checks extends Listed {
  /** Why there are none. */
  readonly error?: string;
}

const RIGHTS = '. The token needs read and sudo on sys/checks; -conditions-only leaves the checks out';

export async function readChecks(settings: ClientSettings): Promise<Checks> {
  try {
    return (await readReport(settings, 'sys/checks')) as Listed;
  } catch (error) {
    const hint = error instanceof ApiError && error.status === 403 ? RIGHTS : '';
    return { checks: [], error: `reading sys/checks failed: ${reasonOf(error)}${hint}` };
  }
}

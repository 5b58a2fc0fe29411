import { setTimeout as pause } from 'node:timers/promises';
import { ApiClient, ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiRequest, ApiResponse } from '@coffer/api-client';

const PAUSE_MS = 1000;
const ATTEMPTS_MAX = 300;

const isRateLimited = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.status === 429 && error.errors.some((text) => text.includes('rate limit'));

/** As in Vault, an unknown token accessor is a 403. */
export const ABSENT_STATUSES: readonly number[] = [400, 403, 404, 405];

/** Coffer's errors are JSON. A proxy's must not pass for an object that is absent, or was deleted. */
function refuseForeign(error: unknown): void {
  if (!(error instanceof ApiError) || error.body || !ABSENT_STATUSES.includes(error.status)) return;
  throw new ConnectionError(
    `the response ${String(error.status)} to ${error.method} ${error.url} did not come from Coffer: check the proxy ` +
      'in front of it, and run the import again',
  );
}

/** Waits out rate limits: those that were imported apply to a catch-up, and say nothing about the object sent. */
export class PatientClient extends ApiClient {
  override async send(request: ApiRequest): Promise<ApiResponse | undefined> {
    for (let attempt = 1; ; attempt++)
      try {
        return await super.send(request);
      } catch (error) {
        refuseForeign(error);
        if (!isRateLimited(error) || attempt === ATTEMPTS_MAX) throw error;
        // The clock's timers would not keep the command alive.
        await pause(PAUSE_MS);
      }
  }
}

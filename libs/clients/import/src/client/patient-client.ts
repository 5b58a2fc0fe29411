import { setTimeout as pause } from 'node:timers/promises';
import { ApiClient, ApiError, ConnectionError, codesOf } from '@coffer/api-client';
import type { ApiRequest, ApiResponse, ClientSettings, RawAnswer } from '@coffer/api-client';
import { jsonObjectIn, systemClock } from '@coffer/kernel';
import { Throttle } from './throttle.ts';

const ATTEMPTS_MAX = 300;

/** By the server's quota, or by a proxy. Waiting does not help against other quotas. */
const isRateLimited = (response: RawAnswer): boolean =>
  response.status === 429 &&
  (codesOf(response).includes('rate-limited') || jsonObjectIn(response.body.toString())?.errors === undefined);

/** As in Vault, an unknown token accessor is a 403. */
export const ABSENT_STATUSES: readonly number[] = [400, 403, 404, 405];

/** A proxy's error must not pass for an object that is absent, or was deleted. */
export function refuseForeign(error: unknown): void {
  if (!(error instanceof ApiError) || error.isFromServer || !ABSENT_STATUSES.includes(error.status)) return;
  throw new ConnectionError(
    `the response ${String(error.status)} to ${error.method} ${error.url} did not come from Coffer: check the proxy ` +
      'in front of it, and run the import again',
  );
}

/** Slows down for rate limits: those of the source, and their imported copies in Coffer. */
export class PatientClient extends ApiClient {
  readonly #throttle: Throttle;
  protected readonly notify: (message: string) => void;

  /**
   * @param base has the settings. If it is a PatientClient, both share its request rate and `notify`.
   * @param notify gets the reason for a delay
   */
  constructor(base: ApiClient, overrides: Partial<ClientSettings> = {}, notify?: (message: string) => void) {
    super({ ...base.settings, ...overrides });
    this.#throttle = base instanceof PatientClient ? base.#throttle : new Throttle();
    this.notify = notify ?? (base instanceof PatientClient ? base.notify : () => undefined);
  }

  override async send(request: ApiRequest): Promise<ApiResponse | undefined> {
    try {
      return await super.send(request);
    } catch (error) {
      refuseForeign(error);
      throw error;
    }
  }

  protected override async attempt(request: ApiRequest): Promise<RawAnswer> {
    for (let attempt = 1; ; attempt++) {
      const waitMs = this.#throttle.reserve(systemClock.monotonicMs());
      // The clock's timers would not keep the command alive.
      if (waitMs > 0) await pause(waitMs);
      const response = await super.attempt(request);
      if (!isRateLimited(response)) {
        this.#throttle.accepted(systemClock.monotonicMs());
        return response;
      }
      if (attempt === ATTEMPTS_MAX) return response;
      if (this.#throttle.rejected(systemClock.monotonicMs()))
        this.notify(`Reached a rate limit of ${this.settings.address}: slowing down`);
    }
  }
}

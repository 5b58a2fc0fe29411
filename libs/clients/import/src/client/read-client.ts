import { setTimeout as pause } from 'node:timers/promises';
import { ConnectionError, isRetriable } from '@coffer/api-client';
import type { ApiClient, ApiRequest, RawAnswer } from '@coffer/api-client';
import { systemClock } from '@coffer/kernel';
import { PatientClient } from './patient-client.ts';

/** Long enough for a lock to expire, and for the new active node to load its mounts. */
const OUTAGE_MS_MAX = 120_000;
const PAUSE_MS = 1000;

/** A standby redirects requests until it can forward them. */
const UNAVAILABLE_STATUSES: readonly number[] = [307, 502, 503, 504];
/** Errors of requests that a leader change interrupts, in Vault or in its storage. */
const INTERRUPTED = /context cancel+ed|node not active|standby|leader|forward|is sealed/i;

const isUnavailable = ({ status, body }: RawAnswer): boolean =>
  UNAVAILABLE_STATUSES.includes(status) || ([400, 500].includes(status) && INTERRUPTED.test(body.toString('utf8')));

/**
 * For requests that change nothing, and so can be repeated until a leader change is over. It does not wait for a server
 * that has never served it.
 */
export class ReadClient extends PatientClient {
  #state: 'untried' | 'available' | 'unavailable' = 'untried';

  constructor(base: ApiClient) {
    // A redirect could lead the token to any other server. A wrapped response would create a token.
    super(base, { namespace: undefined, wrapTtl: undefined, disableRedirects: true });
  }

  override async sendRaw(request: ApiRequest): Promise<RawAnswer> {
    const mayWait = this.#state !== 'untried';
    const deadlineMs = systemClock.monotonicMs() + OUTAGE_MS_MAX;
    const mayRetry = (): boolean => mayWait && systemClock.monotonicMs() < deadlineMs;
    for (;;) {
      try {
        const response = await super.sendRaw(request);
        if (response.status < 300) this.#state = 'available';
        if (!isUnavailable(response) || !mayRetry()) return response;
      } catch (error) {
        if (!(error instanceof ConnectionError) || !isRetriable(error) || !mayRetry()) throw error;
      }
      if (this.#state === 'available')
        this.notify(`${this.settings.address} is unavailable: waiting for an active node`);
      this.#state = 'unavailable';
      await pause(PAUSE_MS);
    }
  }
}

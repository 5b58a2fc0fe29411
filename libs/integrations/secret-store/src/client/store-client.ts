import { CloudClient, CloudFailure, objectOf, textOf } from '@coffer/cloud-client';
import type { CloudAccess, JsonObject } from '@coffer/cloud-client';
import { httpClient, membersIn, readJson } from '@coffer/http-client';
import type { HttpAnswer } from '@coffer/http-client';
import { systemClock } from '@coffer/kernel';
import { retryAfterMs } from '@coffer/outbound';
import { RequestError } from '@coffer/sdk';
import type { StoreAccess } from '@coffer/sdk';
import { StoreError } from '../store-errors.ts';
import { quoted, statusError } from './errors.ts';
import { networkRefusal, restrictedClient } from './network-rules.ts';

const JSON_HEADERS = { accept: 'application/json', 'content-type': 'application/json' };

export interface StoreRequest {
  readonly method?: string;
  readonly body?: JsonObject;
  /** What no error may quote. */
  readonly secret?: string;
}

export const hasReason = (error: unknown, ...reasons: readonly (string | number)[]): boolean =>
  error instanceof StoreError && (reasons.includes(error.reason) || reasons.includes(error.httpStatus));

/** For `catch`: turns error responses with these codes or statuses into undefined. */
export const ignoring =
  (...reasons: readonly (string | number)[]) =>
  (error: unknown): undefined => {
    if (!hasReason(error, ...reasons)) throw error;
  };

/** Wraps a `CloudClient`, to apply the network rules and to throw the errors that `SecretStore` prescribes. */
export class StoreClient {
  /** The store's time at its latest response, in milliseconds since 1970, but with whole seconds. */
  storeTimeMs = 0;
  readonly #service: string;
  readonly #client: CloudClient;

  constructor(service: string, credentials: CloudAccess, access: StoreAccess) {
    this.#service = service;
    // `direct` marks the node's metadata service, whose address no user chooses.
    this.#client = new CloudClient(credentials, systemClock, (options) =>
      options.direct ? httpClient(options) : restrictedClient(access),
    );
  }

  async send(url: string, signal: AbortSignal, request: StoreRequest = {}): Promise<JsonObject> {
    const { method = 'GET', body, secret } = request;
    const response = await this.#client
      .send({ url, method, body, headers: JSON_HEADERS, idempotent: method === 'GET', signal })
      .catch((error: unknown) => {
        throw error instanceof CloudFailure ? tokenError(error) : (networkRefusal(error) ?? error);
      });
    this.storeTimeMs = timeOf(response);
    if (response.status > 299) throw this.#errorOf(response, [response.token, secret]);
    return response.status !== 200 && response.body.length === 0 ? {} : readJson(response, this.#service);
  }

  /** A member without which a response is not the store's. */
  text(response: JsonObject, member: string): string {
    const text = textOf(response[member]);
    if (text === '') throw new RequestError('outside-failed', `${this.#service}: the response has no ${member}`);
    return text;
  }

  close(): void {
    this.#client.close();
  }

  #errorOf(response: HttpAnswer, secrets: readonly (string | undefined)[]): StoreError {
    const { status } = response;
    const body = membersIn(response);
    const details = objectOf(body.error ?? body);
    const message = textOf(details.message);
    const text = `${this.#service} returned status ${String(status)}${quoted(message, secrets)}`;
    const error = statusError(statusOf(status, message), text, waitOf(response));
    const reason = textOf(objectOf(details.innererror).code) || textOf(details.code) || textOf(details.status);
    return Object.assign(error, { httpStatus: status, reason });
  }
}

/** Converts the failure of a request for a token. */
function tokenError({ cloudStatus, message }: CloudFailure): StoreError {
  const status = statusOf(cloudStatus, message);
  // OAuth servers reject credentials with 400, and GitHub an unknown installation with 404.
  return statusError([400, 403, 404].includes(status) ? 401 : status, message);
}

/** GitHub also reports rate limits, and a block after failed logins, with 403. */
function statusOf(status: number, message: string): number {
  if (status !== 403) return status;
  if (/rate limit/i.test(message)) return 429;
  return /login attempts/i.test(message) ? 401 : status;
}

const timeOf = ({ headers }: Pick<HttpAnswer, 'headers'>): number =>
  Date.parse(headers.date ?? '') || Math.floor(systemClock.nowMs() / 1000) * 1000;

/** The seconds until a rate limit ends, by the store's clock. */
function waitOf({ headers }: HttpAnswer): number | undefined {
  const nowMs = timeOf({ headers });
  const resetMs = headers['x-ratelimit-remaining'] === '0' ? Number(headers['x-ratelimit-reset']) * 1000 : 0;
  const waitMs = retryAfterMs(headers['retry-after'], nowMs) ?? resetMs - nowMs;
  return waitMs > 0 ? Math.ceil(waitMs / 1000) : undefined;
}

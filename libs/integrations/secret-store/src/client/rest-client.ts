import { CloudClient, CloudFailure, objectOf, textOf } from '@coffer/cloud-client';
import type { CloudAccess, JsonObject } from '@coffer/cloud-client';
import { httpClient, membersIn, readJson } from '@coffer/http-client';
import type { HttpAnswer, HttpClient } from '@coffer/http-client';
import { systemClock } from '@coffer/kernel';
import { retryAfterMs } from '@coffer/outbound';
import { RequestError } from '@coffer/sdk';
import type { StoreAccess } from '@coffer/sdk';
import { quoted, statusError } from './errors.ts';
import { networkRefusal, restrictedClient } from './network-rules.ts';

export interface RestRequest {
  readonly method?: string;
  readonly body?: JsonObject;
  /** What no error may quote. */
  readonly secret?: string;
}

/** An error response of a store. */
export class StoreError extends RequestError {
  httpStatus = 0;
  /** The most specific error code in the body. */
  reason = '';
}

export const hasReason = (error: unknown, ...reasons: readonly (string | number)[]): boolean =>
  error instanceof StoreError && (reasons.includes(error.reason) || reasons.includes(error.httpStatus));

/** For `catch`: turns error responses with these codes or statuses into undefined. */
export const ignoring =
  (...reasons: readonly (string | number)[]) =>
  (error: unknown): undefined => {
    if (!hasReason(error, ...reasons)) throw error;
  };

/** Calls a store's JSON API with a bearer token, and throws the errors that `SecretStore` prescribes. */
export class RestClient {
  readonly #service: string;
  readonly #http: HttpClient;
  readonly #tokens: CloudClient | string;

  /** @param credentials a source of tokens, or a fixed token */
  constructor(service: string, credentials: CloudAccess | string, access: StoreAccess) {
    this.#service = service;
    this.#http = restrictedClient(access);
    // `direct` marks the node's metadata service, whose address no user chooses.
    this.#tokens =
      typeof credentials === 'string'
        ? credentials
        : new CloudClient(credentials, systemClock, (options) => (options.direct ? httpClient(options) : this.#http));
  }

  async send(url: string, signal: AbortSignal, request: RestRequest = {}): Promise<JsonObject> {
    try {
      return await this.#attempt(url, signal, request);
    } catch (error) {
      if (!hasReason(error, 401) || typeof this.#tokens === 'string') throw error;
      this.#tokens.discardToken();
      return this.#attempt(url, signal, request);
    }
  }

  /** A member without which a response is not the store's. */
  text(response: JsonObject, member: string): string {
    const text = textOf(response[member]);
    if (text === '') throw new RequestError('outside-failed', `${this.#service}: the response has no ${member}`);
    return text;
  }

  close(): void {
    this.#http.close();
    if (typeof this.#tokens !== 'string') this.#tokens.close();
  }

  async #attempt(url: string, signal: AbortSignal, { method = 'GET', body, secret }: RestRequest): Promise<JsonObject> {
    const token = await this.#token(signal);
    const headers = {
      authorization: `Bearer ${token}`,
      accept: 'application/json',
      'content-type': 'application/json',
    };
    const response = await this.#http.send({
      url,
      method,
      headers,
      signal,
      ...(body && { body: JSON.stringify(body) }),
    });
    if (response.status > 299) throw this.#errorOf(response, [token, secret]);
    return response.status !== 200 && response.body.length === 0 ? {} : readJson(response, this.#service);
  }

  async #token(signal: AbortSignal): Promise<string> {
    if (typeof this.#tokens === 'string') return this.#tokens;
    return this.#tokens.token(signal).catch((error: unknown) => {
      if (!(error instanceof CloudFailure)) throw networkRefusal(error) ?? error;
      // OAuth servers reject credentials with 400, and GitHub an unknown installation with 404.
      throw statusError([400, 404].includes(error.cloudStatus) ? 401 : error.cloudStatus, error.message);
    });
  }

  #errorOf(response: HttpAnswer, secrets: readonly (string | undefined)[]): StoreError {
    const { status } = response;
    const body = membersIn(response);
    const details = objectOf(body.error ?? body);
    const message = textOf(details.message);
    const text = `${this.#service} returned status ${String(status)}${quoted(message, secrets)}`;
    // GitHub also reports rate limits with 403.
    const error = statusError(status === 403 && /rate limit/i.test(message) ? 429 : status, text, waitOf(response));
    const reason = textOf(objectOf(details.innererror).code) || textOf(details.code) || textOf(details.status);
    return Object.assign(new StoreError(error.code, error.message, error), { httpStatus: status, reason });
  }
}

/** The seconds until a rate limit ends, by the store's clock. */
function waitOf({ headers }: HttpAnswer): number | undefined {
  const nowMs = Date.parse(headers.date ?? '') || systemClock.nowMs();
  const resetMs = headers['x-ratelimit-remaining'] === '0' ? Number(headers['x-ratelimit-reset']) * 1000 : 0;
  const waitMs = retryAfterMs(headers['retry-after'], nowMs) ?? resetMs - nowMs;
  return waitMs > 0 ? Math.ceil(waitMs / 1000) : undefined;
}

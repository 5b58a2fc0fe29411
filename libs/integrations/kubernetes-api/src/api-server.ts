import { httpClient } from '@coffer/http-client';
import type { HttpAnswer, HttpClient } from '@coffer/http-client';
import type { Clock } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import { RETRIES_MAX, TIMEOUT_MS, isInCluster, serverUrl } from './api-address.ts';

export interface ApiRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** From `apiPath`. */
  readonly path: string;
  /** Of the service account that asks. */
  readonly token: string;
  /** JSON is sent and accepted unless these say otherwise. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: object;
  /** Whether to repeat it after any transient failure. Default: true for `GET`. All are repeated after a 429. */
  readonly idempotent?: boolean;
  readonly signal: AbortSignal;
}

export interface ApiLimits {
  /** For one call, retries included. */
  readonly timeoutMs: number;
  readonly answerBytesMax?: number;
}

/** The API server of a cluster. */
export class ApiServer {
  readonly #http: HttpClient;
  readonly #url: string;

  /** @param host a URL, or `host:port` */
  constructor(http: HttpClient, host: string) {
    this.#http = http;
    this.#url = serverUrl(host);
  }

  /** Any status is an answer. @throws RequestError `outside-failed` where there is none */
  send({ path, token, headers, body, ...request }: ApiRequest): Promise<HttpAnswer> {
    return this.#http.send({
      ...request,
      url: this.#url + path,
      headers: {
        authorization: `Bearer ${token}`,
        accept: 'application/json',
        ...(body && { 'content-type': 'application/json' }),
        ...headers,
      },
      ...(body && { body: JSON.stringify(body) }),
      retriesRateLimit: true,
    });
  }
}

/** The API servers that one caller asks. Connections are kept for the next request, until there is another CA. */
export class ApiServers {
  readonly #clock: Clock;
  readonly #limits: ApiLimits;
  #client: { readonly caPem: string; readonly direct: boolean; readonly http: HttpClient } | undefined;

  constructor(clock: Clock, limits: ApiLimits = { timeoutMs: TIMEOUT_MS }) {
    this.#clock = clock;
    this.#limits = limits;
  }

  /** @param caPem authorities that the server may have; '' for those of the system */
  at(host: string, caPem: string): ApiServer {
    return new ApiServer(this.#clientFor(caPem, isInCluster(host, process.env)), host);
  }

  close(): void {
    this.#client?.http.close();
  }

  #clientFor(caPem: string, direct: boolean): HttpClient {
    const former = this.#client;
    if (former?.caPem === caPem && former.direct === direct) return former.http;
    const http = httpClient({ ...this.#limits, caPem, direct, retriesMax: RETRIES_MAX });
    // Requests under way end before it does.
    if (former) this.#clock.after(this.#limits.timeoutMs, () => former.http.close());
    this.#client = { caPem, direct, http };
    return http;
  }
}

/**
 * A path at an API server, in which each name stays one segment, whoever chose it.
 *
 * @example
 *     apiPath`/api/v1/namespaces/${namespace}`;
 *
 * @throws RequestError `bad-request` for '', '.' and '..', which would lead elsewhere
 */
export function apiPath(texts: TemplateStringsArray, ...names: readonly string[]): string {
  return String.raw({ raw: texts }, ...names.map(segment));
}

function segment(name: string): string {
  if (name === '' || name === '.' || name === '..')
    throw badRequest(`expected the name of a Kubernetes object, got ${JSON.stringify(name)}`);
  return encodeURIComponent(name);
}

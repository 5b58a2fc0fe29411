import { unescape } from 'node:querystring';
import type { IncomingMessage } from 'node:http';
import { posix } from 'node:path';
import { FairRoom, backoffMs, jsonObjectIn, systemClock } from '@coffer/kernel';
import { retryAfterMs } from '@coffer/outbound';
import type { ProxySettings } from '@coffer/outbound';
import { ApiError, ConnectionError } from './api-error.ts';
import type { ApiResponse, DeniedOperation } from './api-error.ts';
import type { Receiver } from './receive-messages.ts';
import { codesOf, warningsOf } from './response-codes.ts';
import type { ResponseCode } from './response-codes.ts';
import { isRetriable, transmit } from './transmit.ts';

/** How a client reaches its server. */
export interface ClientSettings {
  /** `http://127.0.0.1:8200`, or `unix:///run/agent.sock`. */
  readonly address: string;
  readonly token?: string | undefined;
  readonly namespace?: string | undefined;
  /** As the client wrote it: "60s", "60". */
  readonly wrapTtl?: string | undefined;
  readonly caCertFile?: string | undefined;
  /** A folder of PEM files, all of them trusted. */
  readonly caPath?: string | undefined;
  /** PEM; before the file and the folder. */
  readonly caCertPem?: string | undefined;
  readonly clientCertFile?: string | undefined;
  readonly clientKeyFile?: string | undefined;
  readonly tlsServerName?: string | undefined;
  /** Default: the proxy variables of the process. */
  readonly proxy?: ProxySettings | undefined;
  readonly skipVerify: boolean;
  /** For a whole answer, or for silence while a file moves; 0 waits for ever. */
  readonly timeoutMs: number;
  /** Bytes of an answer that is kept in memory, where tiny pieces count for more; any number if left out. */
  readonly answerBytesMax?: number;
  /** The bytes of all answers that are coming in, for clients that share it. Servers are its addresses. */
  readonly answerRoom?: FairRoom;
  /** How often a failed request is tried again (412, 429, 5xx except 501, and no connection). */
  readonly retriesMax: number;
  readonly headers?: readonly (readonly [string, string])[];
  /** Credentials of second factors, `method:code`, one a header. */
  readonly mfa?: readonly string[];
  readonly policyOverride?: boolean;
  /** Answers of 3xx are errors. */
  readonly disableRedirects?: boolean;
  /** Each request has a connection of its own. */
  readonly disableKeepAlive?: boolean;
  /** Of all clients with the same limit, to one host; further requests wait. Any number if left out. */
  readonly connectionsMax?: number | undefined;
  /** Gets the warnings of each response that has any, whatever its status. */
  readonly onWarnings?: ((warnings: readonly string[]) => void) | undefined;
  /** Called when a control group holds a request that was sent with `X-Coffer-Approval`. */
  readonly onHeld?: ((held: HeldResponse) => void) | undefined;
  /** Called when a request that asked for a wrapping token gets one, also if it is held. */
  readonly onWrapped?: ((response: ApiResponse, request: ApiRequest) => void) | undefined;
  /** Gets the codes of the warnings of each successful response. */
  readonly onWarningCodes?: ((codes: readonly ResponseCode[]) => void) | undefined;
  /** Called for each attempt as it is sent, with the settings of the client that sends it. */
  readonly onRequest?:
    ((settings: ClientSettings, request: ApiRequest, response: Promise<RawAnswer>) => void) | undefined;
}

/** Identifies a request that waits for approval. */
export interface HeldResponse {
  readonly accessor: string;
  readonly request: ApiRequest;
}

/** What is sent. */
export interface ApiRequest {
  readonly method: 'GET' | 'PUT' | 'POST' | 'PATCH' | 'DELETE' | 'HEAD' | 'LIST' | 'SCAN';
  /** Below `/v1/`. */
  readonly path: string;
  /** Sends a slash at the end of the path, which is otherwise removed. */
  readonly keepsTrailingSlash?: boolean;
  readonly query?: Readonly<Record<string, string | readonly string[]>>;
  readonly body?: unknown;
  readonly token?: string;
  /** Instead of the setting; `''` for none. */
  readonly wrapTtl?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** The caller puts the warnings into a report, so `onWarnings` does not get them. */
  readonly reportsWarnings?: boolean;
  /** Instead of the setting. */
  readonly onWarningCodes?: (codes: readonly ResponseCode[]) => void;
  /** Gets the `X-Coffer-ETag` of the response, whatever its status. */
  readonly onEtag?: (etag: string) => void;
  /** A file whose bytes are the body; the time limit is then one of silence. */
  readonly bodyFile?: string;
  /** At least so long is waited, whatever the setting says, in milliseconds. */
  readonly timeoutMsMin?: number;
  /** A new file for the body of an answer below 300; the time limit is then one of silence. It must not exist. */
  readonly answerFile?: string;
  /** Gets the body of an answer below 300 piece by piece, for as long as it comes. */
  readonly onAnswer?: (piece: Buffer) => void;
}

export interface RawAnswer {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly body: Buffer;
}

/** `answerBytesMax` of programs that stay, and ask servers that others name. No secret comes near it. */
export const ANSWER_BYTES_MAX = 8 * 1024 * 1024;
/** Of all servers, while they answer: whoever names one may let it stall. */
const ALL_ANSWERS_BYTES_MAX = 32 * 1024 * 1024;

/** What the answers to such a program may take up. */
export const answerLimits = (): Required<Pick<ClientSettings, 'answerBytesMax' | 'answerRoom'>> => ({
  answerBytesMax: ANSWER_BYTES_MAX,
  answerRoom: new FairRoom(ALL_ANSWERS_BYTES_MAX),
});
const REDIRECTS_MAX = 1;
/** The connection speaks another protocol from now on. */
const SWITCHED = 101;
/** With jitter, the first wait is at least 1 s, and each later one at least 1.5 s. */
const FIRST_RETRY_WAIT_MS = 1333;
const RETRY_WAIT_MS_MAX = 2000;
/** The longest `Retry-After` that a client without a timeout waits for. */
const RETRY_AFTER_MS_MAX = 60_000;
/** Vault's clients wrap these for five minutes if nothing else is asked for. */
const WRAPPED_BY_DEFAULT = 'sys/wrapping/wrap';

/** A client of the HTTP API; connections are kept for the next request, but keep no process alive. */
export class ApiClient {
  readonly settings: ClientSettings;

  constructor(settings: ClientSettings) {
    this.settings = settings;
  }

  /** The URL of a request, as error texts and `-output-curl-string` show it. */
  url(request: ApiRequest): string {
    // Vault's clients take `.`, `..` and empty parts out of a path, and a slash at its end
    const path = posix.join('/', request.path).replace(request.keepsTrailingSlash ? /^\// : /^\/|\/$/g, '');
    const encoded = path.split('/').map(encodeSegment).join('/');
    const query = new URLSearchParams();
    for (const [name, value] of Object.entries(request.query ?? {}))
      for (const item of typeof value === 'string' ? [value] : value) query.append(name, item);
    // Vault's clients have them in the order of their names.
    query.sort();
    const text = query.toString();
    return `${this.#root}${encoded}${text === '' ? '' : `?${text}`}`;
  }

  /** Where browsers find the API of the namespace, with a slash at its end. */
  get apiUrl(): string {
    return `${this.#root}${this.settings.namespace ?? ''}`;
  }

  get #root(): string {
    const address = this.settings.address.startsWith('unix://') ? 'http://localhost' : this.settings.address;
    return `${address.replace(/\/+$/, '')}/v1/`;
  }

  /** The headers of a request; the token among them. */
  headers(request: ApiRequest): Record<string, string | string[]> {
    const { token, namespace, wrapTtl, headers = [], mfa, policyOverride } = this.settings;
    const bearer = request.token ?? token;
    const byDefault = request.path.replace(/^\/+|\/+$/g, '') === WRAPPED_BY_DEFAULT ? '5m' : undefined;
    const wrap = request.wrapTtl ?? wrapTtl ?? byDefault;
    return {
      'X-Vault-Request': 'true',
      ...(bearer ? { 'X-Vault-Token': inBytes(bearer) } : {}),
      ...(namespace ? { 'X-Vault-Namespace': inBytes(namespace) } : {}),
      ...(wrap ? { 'X-Vault-Wrap-Ttl': wrap } : {}),
      ...(mfa && mfa.length > 0 ? { 'X-Vault-MFA': [...mfa] } : {}),
      ...(policyOverride ? { 'X-Vault-Policy-Override': 'true' } : {}),
      ...(request.method === 'PATCH' ? { 'Content-Type': 'application/merge-patch+json' } : {}),
      ...Object.fromEntries(headers),
      ...request.headers,
    };
  }

  /**
   * @returns undefined for an answer without a body
   * @throws ApiError for a status of 300 or more; ConnectionError, also for a body that is no JSON object
   */
  async send(request: ApiRequest): Promise<ApiResponse | undefined> {
    const { status, body } = await this.transfer(request);
    const text = body.toString('utf8');
    const response = jsonObjectIn(text);
    if (response !== undefined || text.trim() === '') return response;
    throw this.#notJson(request, status);
  }

  /** As `send`, for bodies that are no JSON. @throws ApiError, ConnectionError */
  async transfer(request: ApiRequest): Promise<RawAnswer> {
    const answer = await this.sendRaw(request);
    if (refused(request, answer.status)) throw this.#failure(request, answer);
    // Only a read can return a web page. Any other is that of a proxy, which has not passed the request on.
    const isPage = answer.body.toString('latin1', 0, 64).trimStart().startsWith('<');
    if (isPage && request.method !== 'GET') throw this.#notJson(request, answer.status);
    return answer;
  }

  /**
   * Receives messages by a WebSocket until either end closes it.
   *
   * @throws ApiError where the server refuses, ConnectionError
   */
  async receive(request: ApiRequest, receiver: Receiver): Promise<void> {
    const { receiveMessages } = await import('./receive-messages.ts');
    const answer = await this.#follow(request, (url) =>
      receiveMessages(this.settings, url, this.headers(request), receiver),
    );
    if (answer.status !== SWITCHED) throw this.#failure(request, answer);
  }

  /** The answer as it came, whatever its status. @throws ConnectionError */
  async sendRaw(request: ApiRequest): Promise<RawAnswer> {
    if (/[^\u0020-\u007e\u00a1-\uffff]/.test(request.token ?? this.settings.token ?? ''))
      throw new ConnectionError('configured Vault token contains non-printable characters and cannot be used');
    for (let attempt = 0; ; attempt++) {
      let waitMs = backoffMs(attempt, FIRST_RETRY_WAIT_MS, RETRY_WAIT_MS_MAX);
      try {
        const answer = await this.attempt(request);
        if (!isTransient(request, answer.status) || attempt >= this.settings.retriesMax) return answer;
        const askedMs = retryAfterMs(answer.headers['retry-after'], systemClock.nowMs()) ?? 0;
        if (askedMs > (this.settings.timeoutMs || RETRY_AFTER_MS_MAX)) return answer;
        waitMs = Math.max(waitMs, askedMs);
      } catch (error) {
        if (!(error instanceof ConnectionError) || !isRetriable(error) || attempt >= this.settings.retriesMax)
          throw error;
      }
      await new Promise((resolve) => setTimeout(resolve, waitMs));
    }
  }

  /** One attempt of `sendRaw`. @throws ConnectionError */
  protected attempt(request: ApiRequest): Promise<RawAnswer> {
    return this.#follow(request, (url) => transmit(this.settings, request, url, this.headers(request)));
  }

  /** It is no ApiError, whose status would pass for a success. It does not quote the body, which may be a secret. */
  #notJson(request: ApiRequest, status: number): ConnectionError {
    return new ConnectionError(
      `the response ${String(status)} to ${request.method} ${this.url(request)} is not a JSON object: ` +
        'a proxy may have sent it, or the path needs a raw read',
    );
  }

  #failure(request: ApiRequest, answer: RawAnswer): ApiError {
    const text = answer.body.toString('utf8');
    const parsed: ApiResponse | undefined = jsonObjectIn(text);
    return new ApiError(
      {
        method: request.method,
        url: this.url(request),
        status: answer.status,
        location: answer.headers.location,
        codes: codesOf(answer),
        namespace: this.settings.namespace,
        denied: deniedOperation(request, this.settings.namespace ?? '', answer.headers['x-coffer-explain']),
      },
      parsed ? (Array.isArray(parsed.errors) ? parsed.errors.map(String) : []) : text.trim(),
      parsed,
    );
  }

  async #follow(request: ApiRequest, ask: (url: string) => Promise<RawAnswer>): Promise<RawAnswer> {
    let url = this.url(request);
    for (let hop = 0; ; hop++) {
      const pending = ask(url);
      // A failure after a redirect says nothing about the client's own address.
      if (hop === 0) this.settings.onRequest?.(this.settings, request, pending);
      const answer = await pending;
      this.#report(request, answer);
      const { location } = answer.headers;
      if (![301, 302, 307, 308].includes(answer.status) || location === undefined) return answer;
      if (this.settings.disableRedirects || hop >= REDIRECTS_MAX) return answer;
      const next = new URL(location, url);
      if (url.startsWith('https:') && next.protocol !== 'https:')
        throw new ConnectionError('redirect would cause protocol downgrade');
      url = next.href;
    }
  }

  /** Passes what a response says beside its result to the callbacks of the settings and of the request. */
  #report(request: ApiRequest, answer: RawAnswer): void {
    const { onWarnings, onHeld, onWrapped, onWarningCodes, wrapTtl } = this.settings;
    const { headers, body } = answer;
    const warnings = onWarnings && !request.reportsWarnings ? warningsOf(answer) : [];
    if (warnings.length > 0) onWarnings?.(warnings);
    const isHeld = headers['x-coffer-approval'] !== undefined;
    const mayBeWrapped = onWrapped && (request.wrapTtl ?? wrapTtl);
    const response: ApiResponse | undefined = isHeld || mayBeWrapped ? jsonObjectIn(body.toString('utf8')) : undefined;
    if (response?.wrap_info && isHeld) onHeld?.({ accessor: response.wrap_info.accessor, request });
    if (response?.wrap_info && mayBeWrapped) onWrapped(response, request);
    if (answer.status < 300) (request.onWarningCodes ?? onWarningCodes)?.(codesOf(answer));
    const etag = headers['x-coffer-etag'];
    if (typeof etag === 'string') request.onEtag?.(etag);
  }
}

const OPERATIONS = {
  GET: 'read',
  HEAD: 'read',
  LIST: 'list',
  SCAN: 'scan',
  PUT: 'write',
  POST: 'write',
  PATCH: 'patch',
  DELETE: 'delete',
} as const;

/**
 * Whether a write would have made something or changed it, only the server knows.
 *
 * @param from the namespace of the client's settings, with a slash at its end
 * @param where the server's header, which names the namespace in which it explains
 */
function deniedOperation(
  { method, path, query }: ApiRequest,
  from: string,
  where: string | readonly string[] | undefined,
): DeniedOperation | undefined {
  const [, namespace] = /^POST \/v1\/(.*)sys\/internal\/explain$/.exec(unescape(String(where))) ?? [];
  const whole = from + path.replace(/^\/+/, '');
  if (namespace === undefined || !whole.startsWith(namespace)) return undefined;
  const asked = query?.list === 'true' ? 'LIST' : query?.scan === 'true' ? 'SCAN' : method;
  return {
    operation: OPERATIONS[asked],
    path: whole.slice(namespace.length),
    namespace: namespace.replace(/\/$/, '') || (from === '' ? '' : 'root'),
  };
}

/** After a redirect that was not followed, nothing was done. 429 is how a healthy standby reports its health. */
const refused = (request: ApiRequest, status: number): boolean =>
  status >= 300 && !(status === 429 && request.path.replace(/^\/+|\/+$/g, '') === 'sys/health');

/** As Vault's clients classify it. */
const isTransient = (request: ApiRequest, status: number): boolean =>
  status === 412 || (status === 429 && refused(request, status)) || (status >= 500 && status !== 501);

/** Header values are bytes; a text beyond ASCII goes as UTF-8. */
const inBytes = (text: string): string => Buffer.from(text, 'utf8').toString('latin1');

/** Escapes what Go's clients escape in a path; the rest stays readable. */
function encodeSegment(segment: string): string {
  return encodeURIComponent(segment).replaceAll(/%(?:24|26|2B|2C|3A|3B|3D|40)/g, decodeURIComponent);
}

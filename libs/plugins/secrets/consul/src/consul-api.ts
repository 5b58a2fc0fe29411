import { httpClient, refusalCode } from '@coffer/http-client';
import type { HttpClient } from '@coffer/http-client';
import { decodeUtf8Lossy } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import { baseUrlOf } from './access.ts';
import type { Access } from './access.ts';

type Json = Readonly<Record<string, unknown>>;

interface Ask {
  readonly signal: AbortSignal;
  readonly body?: Json;
  /** Of Consul Enterprise; '' for its own default. */
  readonly place?: Place;
}

interface Answer {
  readonly status: number;
  readonly text: string;
}

export interface Place {
  readonly consulNamespace: string;
  readonly partition: string;
}

/** The tokens of one Consul (https://developer.hashicorp.com/consul/api-docs/acl/tokens). */
export class ConsulApi {
  readonly #access: Access;
  readonly #http: HttpClient;

  /** @throws RequestError for certificates that are none */
  constructor(access: Access) {
    this.#access = access;
    const { caCert: caPem, clientCert: certPem, clientKey: keyPem } = access;
    try {
      this.#http = httpClient({
        caPem,
        ...(certPem === '' || keyPem === '' ? {} : { clientCertificate: { certPem, keyPem } }),
      });
    } catch {
      // The reason quotes what it read.
      throw badRequest('ca_cert, client_cert, client_key: expected PEM');
    }
  }

  /**
   * Asks what Consul answers with a token.
   *
   * @param doing begins the text of an error
   * @returns the token's secret
   * @throws RequestError
   */
  async ask(doing: string, method: string, path: string, ask: Ask): Promise<string> {
    const { SecretID: secret } = (jsonIn(doing, await this.#send(method, path, ask)) ?? {}) as Json;
    if (typeof secret !== 'string') throw notConsul(doing);
    return secret;
  }

  get address(): string {
    return baseUrlOf(this.#access);
  }

  /** @throws RequestError */
  async hasToken(accessor: string, place: Place, signal: AbortSignal): Promise<boolean> {
    const answer = await this.#send('GET', `token/${accessor}`, { signal, place });
    return !isNotFound(answer) && jsonIn('failed to look up the token', answer) !== null;
  }

  /** One that is gone does no harm. @throws RequestError */
  async deleteToken(accessor: string, place: Place, signal: AbortSignal): Promise<void> {
    const doing = 'failed to revoke the token';
    const answer = await this.#send('DELETE', `token/${accessor}`, { signal, place });
    // Consul says the same where it does not know the mount's own token.
    if (isNotFound(answer)) await this.ask(doing, 'GET', 'token/self', { signal });
    else if (jsonIn(doing, answer) !== true) throw notConsul(doing);
  }

  close(): void {
    this.#http.close();
  }

  async #send(method: string, path: string, { signal, body, place }: Ask): Promise<Answer> {
    const { token } = this.#access;
    const query = new URLSearchParams({
      ...(place?.consulNamespace ? { ns: place.consulNamespace } : {}),
      ...(place?.partition ? { partition: place.partition } : {}),
    });
    const { status, body: bytes } = await this.#http.send({
      url: `${baseUrlOf(this.#access)}/v1/acl/${path}?${query.toString()}`,
      method,
      // Each PUT creates a token.
      idempotent: method !== 'PUT',
      headers: token === '' ? {} : { 'x-consul-token': token },
      ...(body ? { body: JSON.stringify(body) } : {}),
      signal,
    });
    return { status, text: decodeUtf8Lossy(bytes) };
  }
}

/** A 404 since Consul 1.15, and these words before. */
const isNotFound = ({ status, text }: Answer): boolean => status === 404 || text.includes('ACL not found');

const notConsul = (doing: string): RequestError =>
  new RequestError('outside-failed', `${doing}: unexpected response: the server does not look like Consul`);

/** @throws RequestError for a refusal, and for the page of a proxy */
function jsonIn(doing: string, { status, text }: Answer): unknown {
  if (status < 200 || status >= 300) {
    // Consul has each of these paths.
    const code = status === 404 ? 'outside-failed' : refusalCode(status);
    throw new RequestError(code, `${doing}: Unexpected response code: ${String(status)} (${text})`);
  }
  try {
    return JSON.parse(text);
  } catch {
    throw notConsul(doing);
  }
}

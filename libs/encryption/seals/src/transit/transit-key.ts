import { httpClient, readJson } from '@coffer/http-client';
import type { HttpAnswer, HttpClient, HttpClientOptions } from '@coffer/http-client';
import { decodeUtf8Lossy } from '@coffer/kernel';
import { KeyRefusal } from '@coffer/sdk';
import type { KeyService, WrappedBytes } from '@coffer/sdk';
import { TokenRenewal } from './token-renewal.ts';

/** Of a server's own words in the log. */
const REASON_CHARS_MAX = 300;

/** A key of transit, and who may use it. */
export interface TransitAccess {
  /** `https://host:port` */
  readonly address: string;
  /** Secret. */
  readonly token: string;
  readonly keyName: string;
  /** Without slashes around it. */
  readonly mountPath: string;
  /** '' for the root. */
  readonly namespace: string;
  /** Whether the token's life is prolonged from here. */
  readonly renews: boolean;
  readonly tls: Pick<HttpClientOptions, 'caPem' | 'clientCertificate' | 'serverName' | 'trustsAnybody'>;
}

/** A key that the transit engine of another server keeps. */
export class TransitKey implements KeyService {
  readonly #access: TransitAccess;
  readonly #client: HttpClient;
  readonly #renewal: TokenRenewal | undefined;

  constructor(access: TransitAccess) {
    this.#access = access;
    this.#client = httpClient(access.tls);
    if (access.renews)
      this.#renewal = new TokenRenewal((signal) => this.#post('auth/token/renew-self', {}, 'the token', signal));
  }

  async encrypt(plaintext: Uint8Array, signal: AbortSignal): Promise<WrappedBytes> {
    const ciphertext = await this.#use('encrypt', { plaintext: Buffer.from(plaintext).toString('base64') }, signal);
    // `vault:v3:…`
    const [, version = ''] = ciphertext.split(':');
    return { keyId: `${this.#access.keyName}:${version}`, ciphertext: new TextEncoder().encode(ciphertext) };
  }

  async decrypt(ciphertext: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const text = decodeUtf8Lossy(ciphertext);
    return Buffer.from(await this.#use('decrypt', { ciphertext: text }, signal), 'base64');
  }

  async random(count: number, signal: AbortSignal): Promise<Uint8Array> {
    const path = `${this.#access.mountPath}/random/${String(count)}`;
    const { data } = await this.#post(path, { format: 'base64' }, 'random bytes', signal);
    const { random_bytes: text } = (data ?? {}) as Readonly<Record<string, unknown>>;
    if (typeof text !== 'string') throw new Error(`the response of ${this.#access.address} has no random bytes`);
    return Buffer.from(text, 'base64');
  }

  close(): void {
    this.#renewal?.stop();
    this.#client.close();
  }

  async #use(doing: 'encrypt' | 'decrypt', body: object, signal: AbortSignal): Promise<string> {
    const { mountPath, keyName } = this.#access;
    const { data } = await this.#post(`${mountPath}/${doing}/${keyName}`, body, `the key "${keyName}"`, signal);
    const answer = (data as Readonly<Record<string, unknown>> | undefined)?.[
      doing === 'encrypt' ? 'ciphertext' : 'plaintext'
    ];
    if (typeof answer !== 'string')
      throw new Error(`the response of ${this.#access.address} has no result for ${doing}`);
    return answer;
  }

  async #post(
    path: string,
    body: object,
    what: string,
    signal: AbortSignal,
  ): Promise<Readonly<Record<string, unknown>>> {
    const { address, token, namespace } = this.#access;
    const answer = await this.#client.send({
      url: `${address}/v1/${path}`,
      method: 'POST',
      headers: {
        'x-vault-token': token,
        'x-vault-request': 'true',
        'content-type': 'application/json',
        ...(namespace === '' ? {} : { 'x-vault-namespace': Buffer.from(namespace).toString('latin1') }),
      },
      // As bytes: with a string, Node would encode the UTF-8 of the namespace header a second time.
      body: Buffer.from(JSON.stringify(body)),
      // Encrypting, decrypting and renewing are safe to repeat.
      idempotent: true,
      signal,
    });
    if (answer.status > 399) throw this.#refusal(answer, `${what} at ${address}`);
    return readJson(answer, `${what} at ${address}`);
  }

  #refusal({ status, body }: HttpAnswer, what: string): KeyRefusal {
    const { token, keyName, mountPath, namespace } = this.#access;
    const said = errorsOf(body);
    // No Vault quotes a token; what is in its place may.
    const reason = said.includes(token) ? '' : said;
    const names = [keyName, mountPath, namespace].filter((name) => name !== '');
    const isForAll = reason !== '' && !names.some((name) => reason.includes(name));
    const text = `${what}: the server returned status ${String(status)}${reason === '' ? '' : `: ${reason}`}`;
    return new KeyRefusal(text, isForAll ? reason : undefined);
  }
}

/** What a server says of a failure in Vault's form, on one line; '' where it is none. */
function errorsOf(body: Uint8Array): string {
  let errors: unknown;
  try {
    ({ errors } = JSON.parse(decodeUtf8Lossy(body)) as { readonly errors?: unknown });
  } catch {
    // A proxy's page, say: the status is all that there is to tell.
    return '';
  }
  if (!Array.isArray(errors)) return '';
  const texts = errors.filter((error) => typeof error === 'string');
  return texts.join('; ').replaceAll(/\s+/g, ' ').trim().slice(0, REASON_CHARS_MAX);
}

import { httpClient, membersIn, readJsonList, refusalCode } from '@coffer/http-client';
import type { HttpAnswer, HttpClient } from '@coffer/http-client';
import { decodeUtf8Lossy } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Access } from './access.ts';

export interface CreatedToken {
  readonly accessorId: string;
  /** Secret. */
  readonly secretId: string;
}

type Listed = { readonly Name?: unknown; readonly AccessorID?: unknown } | null;

/** The list of all tokens takes about 300 bytes for each. */
const RESPONSE_BYTES_MAX = 32 * 1024 * 1024;

/** The ACL tokens of one Nomad cluster. All methods throw `RequestError`. */
export class NomadApi {
  readonly #access: Access;
  readonly #http: HttpClient;

  constructor(access: Access) {
    this.#access = access;
    const { caCert: caPem, clientCert: certPem, clientKey: keyPem } = access;
    this.#http = httpClient({
      caPem,
      answerBytesMax: RESPONSE_BYTES_MAX,
      ...(certPem === '' || keyPem === '' ? {} : { clientCertificate: { certPem, keyPem } }),
    });
  }

  get address(): string {
    return this.#access.address;
  }

  /** See `Access.tokenNameMax`. */
  get tokenNameMax(): number {
    return this.#access.tokenNameMax;
  }

  /** Creates the first management token, which works once for a cluster. */
  async bootstrap(signal: AbortSignal): Promise<CreatedToken> {
    return tokenIn('Token not provided and failed to bootstrap ACLs', await this.#send('PUT', 'bootstrap', signal));
  }

  async createToken(body: object, signal: AbortSignal): Promise<CreatedToken> {
    return tokenIn('failed to create the token', await this.#send('PUT', 'token', signal, body));
  }

  /** Succeeds if the token is gone already. @returns whether it existed */
  async deleteToken(accessorId: string, signal: AbortSignal): Promise<boolean> {
    const doing = 'failed to revoke the token';
    const response = await this.#send('DELETE', `token/${encodeURIComponent(accessorId)}`, signal);
    if (response.status >= 400 && textOf(response).includes('Cannot delete nonexistent tokens')) return false;
    requireSuccess(doing, response);
    // Nomad's response has no body: this header tells it from that of a proxy.
    if (response.headers['x-nomad-index'] === undefined) throw notNomad(doing);
    return true;
  }

  async accessorsNamed(name: string, signal: AbortSignal): Promise<readonly string[]> {
    const tokens = readJsonList(await this.#send('GET', 'tokens', signal), "Nomad's tokens") as readonly Listed[];
    return tokens.filter((token) => token?.Name === name).map((token) => String(token?.AccessorID));
  }

  close(): void {
    this.#http.close();
  }

  #send(method: string, path: string, signal: AbortSignal, body?: object): Promise<HttpAnswer> {
    const { address, token } = this.#access;
    return this.#http.send({
      url: `${address.replace(/\/$/, '')}/v1/acl/${path}`,
      method,
      // Each PUT creates a token.
      idempotent: method !== 'PUT',
      // A token from a file ends with a line break.
      headers: token === '' ? {} : { 'x-nomad-token': token.trim() },
      ...(body ? { body: JSON.stringify(body) } : {}),
      signal,
    });
  }
}

const textOf = ({ body }: HttpAnswer): string => decodeUtf8Lossy(body);

const notNomad = (doing: string): RequestError =>
  new RequestError('outside-failed', `${doing}: unexpected response: the server does not look like Nomad`);

function requireSuccess(doing: string, response: HttpAnswer): void {
  const { status } = response;
  if (status >= 200 && status < 300) return;
  // Nomad has each of these paths.
  const code = status === 404 ? 'outside-failed' : refusalCode(status);
  throw new RequestError(code, `${doing}: Unexpected response code: ${String(status)} (${textOf(response)})`);
}

function tokenIn(doing: string, response: HttpAnswer): CreatedToken {
  requireSuccess(doing, response);
  const { AccessorID: accessorId, SecretID: secretId } = membersIn(response);
  if (typeof accessorId !== 'string' || typeof secretId !== 'string') throw notNomad(doing);
  return { accessorId, secretId };
}

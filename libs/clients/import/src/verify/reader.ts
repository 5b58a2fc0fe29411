import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiClient, ApiRequest } from '@coffer/api-client';
import { jsonObjectIn } from '@coffer/kernel';
import { ReadClient } from '../client/read-client.ts';
import { NO_METHOD_STATUSES } from '../client/step-up-methods.ts';
import type { ReadOptional } from '../client/step-up-methods.ts';
import { hasDotSegment } from '../source/dot-segments.ts';
import { SourceError } from '../source/source-error.ts';
import { isData } from './objects.ts';
import type { Data } from './objects.ts';

/** An object could not be read. The message has no text of the server, which may quote a secret. */
export class Unreadable extends Error {
  override readonly name = 'Unreadable';
}

/** How servers say that an object does not exist, other than with 404. */
const ABSENT = new RegExp(
  [
    'invalid accessor|bad token|invalid lease|failed to find accessor entry',
    "not (been )?configured|haven't been configured|no default issuer|configuration not found|does not exist|not found",
    'no (configuration|config)',
  ].join('|'),
  'i',
);

/**
 * Reads one of the two servers. It sends GET, LIST, and the POST requests that look up an object.
 * In place of an ApiError or ConnectionError of the source, it throws SourceError.
 */
export class Reader {
  readonly #client: ApiClient;
  readonly #name: 'the source' | 'Coffer';

  constructor(client: ApiClient, name: 'the source' | 'Coffer') {
    this.#client = new ReadClient(client);
    this.#name = name;
  }

  /** @returns undefined if there is no such object @throws Unreadable, ConnectionError */
  read(path: string, version?: string): Promise<Data | undefined> {
    return this.#send({ method: 'GET', path, ...(version !== undefined && { query: { version } }) });
  }

  /** As `read`, for a path that the server may not have. */
  readonly readOptional: ReadOptional = (path, query = {}) =>
    this.#send({ method: 'GET', path, query }, NO_METHOD_STATUSES);

  /** The paths of a namespace and all below it, ancestors first. @throws Unreadable, ConnectionError */
  async *namespaces(path = ''): AsyncGenerator<string> {
    yield path;
    for (const child of await this.list(`${path}sys/namespaces`)) yield* this.namespaces(path + child);
  }

  /** As `read`. */
  lookUp(path: string, body: Data): Promise<Data | undefined> {
    return this.#send({ method: 'POST', path, body });
  }

  /** @throws Unreadable, ConnectionError */
  async list(path: string): Promise<readonly string[]> {
    const keys = (await this.listing(path))?.keys;
    return Array.isArray(keys) ? keys.map(String) : [];
  }

  /** As `read`, for all data of a list. */
  listing(path: string): Promise<Data | undefined> {
    return this.#send({ method: 'GET', path, query: { list: 'true' } });
  }

  /** The server's `api_addr`, as far as it tells. @throws Unreadable, ConnectionError */
  async ownAddress(): Promise<string> {
    const address = (await this.read('sys/leader'))?.leader_address;
    return typeof address === 'string' && address !== '' ? address : this.#client.settings.address;
  }

  /** For what the comparison cannot do without. @throws ApiError, ConnectionError */
  async require(path: string): Promise<Data> {
    try {
      const { body } = await this.#client.transfer({ method: 'GET', path });
      return this.#dataOf(body);
    } catch (error) {
      if (error instanceof ApiError && error.status < 400) throw this.#fatal(new ConnectionError(this.#redirects()));
      throw this.#fatal(error instanceof Unreadable ? new ConnectionError(error.message) : error);
    }
  }

  #fatal(error: unknown): unknown {
    const isOfSource = this.#name === 'the source' && (error instanceof ApiError || error instanceof ConnectionError);
    return isOfSource ? new SourceError('unreadable', error.message, { cause: error }) : error;
  }

  async #send(request: ApiRequest, absent: readonly number[] = [404]): Promise<Data | undefined> {
    // The client would resolve these, and read another path.
    if (hasDotSegment(request.path) || request.path.includes('//'))
      throw new Unreadable('the name has an empty, "." or ".." segment');
    try {
      const { status, body } = await this.#client.transfer(request);
      return status === 204 ? undefined : this.#dataOf(body);
    } catch (error) {
      if (!(error instanceof ApiError)) throw this.#fatal(error);
      if (error.status < 400) throw new Unreadable(this.#redirects());
      if (error.status === 404 && !error.isMissing)
        throw new Unreadable(`a proxy sent the 404 response of ${this.#name}`);
      if (absent.includes(error.status) || (!request.query?.list && ABSENT.test(error.errors.join()))) return undefined;
      const hint = error.status === 403 ? ' (permission denied)' : '';
      throw new Unreadable(`${this.#name} responded with status ${String(error.status)}${hint}`);
    }
  }

  #redirects(): string {
    return `${this.#name} redirects requests: give the address of its active node`;
  }

  #dataOf(body: Buffer): Data {
    const response = jsonObjectIn(body.toString('utf8'));
    if (!response) throw new Unreadable(`the response of ${this.#name} is not JSON`);
    return isData(response.data) ? response.data : response;
  }
}

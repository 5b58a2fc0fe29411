import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiClient, ApiRequest } from '@coffer/api-client';
import { jsonObjectIn } from '@coffer/kernel';
import { ReadClient } from '../client/read-client.ts';
import { UNSAFE_NAME, readObject } from '../client/read-object.ts';
import { NO_METHOD_STATUSES } from '../client/step-up-methods.ts';
import type { ReadOptional } from '../client/step-up-methods.ts';
import { SourceError } from '../source/source-error.ts';
import { isData } from './objects.ts';
import type { Data } from './objects.ts';

/** An object could not be read. The message has no text of the server, which may quote a secret. */
export class Unreadable extends Error {
  override readonly name = 'Unreadable';
}

/** Some routes of `sys/` have no envelope. */
const dataOf = (response: Data): Data => (isData(response.data) ? response.data : response);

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
      const response = jsonObjectIn(body.toString('utf8'));
      if (!response) throw new ConnectionError(this.#notJson());
      return dataOf(response);
    } catch (error) {
      if (error instanceof ApiError && error.status < 400) throw this.#fatal(new ConnectionError(this.#redirects()));
      throw this.#fatal(error);
    }
  }

  #fatal(error: unknown): unknown {
    const isOfSource = this.#name === 'the source' && (error instanceof ApiError || error instanceof ConnectionError);
    return isOfSource ? new SourceError('unreadable', error.message, { cause: error }) : error;
  }

  async #send(request: ApiRequest, absentStatuses?: readonly number[]): Promise<Data | undefined> {
    const read = await readObject(this.#client, request, absentStatuses).catch((error: unknown) => {
      throw this.#fatal(error);
    });
    switch (read.kind) {
      case 'found':
        return dataOf(read.response);
      case 'absent':
        return undefined;
      case 'failed':
        throw new Unreadable(this.#reasonOf(read.error));
      case 'not-json':
        throw new Unreadable(this.#notJson());
      case 'unsafe-name':
        throw new Unreadable(UNSAFE_NAME);
    }
  }

  #reasonOf({ status }: ApiError): string {
    if (status < 400) return this.#redirects();
    if (status === 404) return `a proxy sent the 404 response of ${this.#name}`;
    const hint = status === 403 ? ' (permission denied)' : '';
    return `${this.#name} responded with status ${String(status)}${hint}`;
  }

  #redirects(): string {
    return `${this.#name} redirects requests: give the address of its active node`;
  }

  #notJson(): string {
    return `the response of ${this.#name} is not JSON`;
  }
}

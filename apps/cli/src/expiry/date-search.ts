import type { Data } from '@coffer/api-types';
import { ApiError } from '@coffer/api-client';
import type { ApiClient, ApiResponse } from '@coffer/api-client';
import { EXPIRY_KEY, inParallel, parseExpiryDate } from '@coffer/kernel';
import { isNotFound } from '../command-error.ts';

const READS_AT_ONCE = 8;

/** Neither member is set where nothing is stored. */
interface Metadata {
  readonly data?: ApiResponse['data'];
  /** Why it could not be read. */
  readonly reason?: string;
}

/** Collects expiry dates by listing and reading KV version 2 metadata. Paths begin with their mount. */
export class DateSearch {
  /** Milliseconds since 1970, by path. */
  readonly dates = new Map<string, number>();
  /** Why the date of a secret, or those of a folder, are unknown, by path. */
  readonly unknown = new Map<string, string>();
  readonly #client: Pick<ApiClient, 'send'>;

  constructor(client: Pick<ApiClient, 'send'>) {
    this.#client = client;
  }

  /** @param name a secret, a folder or both; '' for the whole mount @throws ApiError, ConnectionError */
  async add(mount: string, name: string): Promise<void> {
    if (name === '') return this.#addFolder(mount, '', await this.#list(mount, ''));
    const [secret, folder] = await Promise.all([this.#read(mount, name), this.#list(mount, `${name}/`)]);
    if (secret.data) this.#addSecret(mount + name, secret);
    if (folder.data) await this.#addFolder(mount, `${name}/`, folder);
    if (!secret.data && !folder.data) this.unknown.set(mount + name, secret.reason ?? folder.reason ?? 'not found');
  }

  async #addFolder(mount: string, folder: string, { data, reason }: Metadata): Promise<void> {
    if (reason !== undefined) this.unknown.set(mount + folder, reason);
    const keys = (data?.keys ?? []) as readonly string[];
    const [secrets, folders]: [string[], string[]] = [[], []];
    for (const key of keys) {
      // The client would normalize these to another path.
      if (/^\.{0,2}\/?$/.test(key)) this.unknown.set(mount + folder + key, 'the name cannot be requested');
      else (key.endsWith('/') ? folders : secrets).push(folder + key);
    }
    await inParallel(
      secrets,
      async (name) => this.#addSecret(mount + name, await this.#read(mount, name)),
      READS_AT_ONCE,
    );
    for (const name of folders) await this.#addFolder(mount, name, await this.#list(mount, name));
  }

  #addSecret(path: string, { data, reason }: Metadata): void {
    if (reason !== undefined) this.unknown.set(path, reason);
    const text = (data as Data<'GET {kv}/metadata/{path}'> | undefined)?.custom_metadata?.[EXPIRY_KEY];
    if (text === undefined) return;
    const expiresMs = parseExpiryDate(text);
    if (expiresMs === undefined) this.unknown.set(path, `unreadable date ${JSON.stringify(text)}`);
    else this.dates.set(path, expiresMs);
  }

  #list(mount: string, folder: string): Promise<Metadata> {
    return this.#read(mount, folder, { list: 'true' });
  }

  async #read(mount: string, name: string, query = {}): Promise<Metadata> {
    try {
      const answer = await this.#client.send({ method: 'GET', path: `${mount}metadata/${name}`, query, wrapTtl: '' });
      return answer?.data ? { data: answer.data } : { reason: 'the response has no data; it may need approval' };
    } catch (error) {
      if (error instanceof ApiError && error.status === 403) return { reason: 'permission denied' };
      if (isNotFound(error)) return {};
      throw error;
    }
  }
}

import { withEndSlash } from '@coffer/kernel';
import type { JsonObject } from '@coffer/sdk';

/**
 * Sends a request to a server. The path may begin with a namespace. The status is 404 exactly if `readObject` of
 * `@coffer/import` finds the object absent. A request that got no response from the server has no status.
 */
export type ReadCluster = (
  method: 'GET' | 'LIST',
  path: string,
) => Promise<{
  readonly status?: number | undefined;
  readonly data?: JsonObject | undefined;
  readonly errors?: readonly string[] | undefined;
}>;

/** Something that could not be read. It may hold more of the objects that a check looks for. */
export interface UnknownPath {
  readonly path: string;
  readonly error: string;
}

type Response = Awaited<ReturnType<ReadCluster>>;

const keysOf = (data: JsonObject | undefined): readonly string[] => (data?.keys ?? []) as readonly string[];

function errorOf({ status, errors }: Response): string {
  const text = errors?.join('; ') || 'the response has no data';
  return status === undefined ? text : `status ${String(status)}: ${text}`;
}

/**
 * Reads the objects of a running Coffer or Vault, each at most once, and remembers what it could not read. All paths
 * start at the root namespace. Each method throws what `send` throws.
 */
export class ClusterReader {
  /** The namespace that the checks start at, with a trailing slash; '' for the root. */
  readonly top: string;
  readonly #send: ReadCluster;
  readonly #responses = new Map<string, Response>();
  readonly #errors = new Map<string, string>();

  /** @param namespace the one that `send` addresses */
  constructor(send: ReadCluster, namespace: string) {
    this.#send = send;
    this.top = ['', '/', 'root', 'root/'].includes(namespace) ? '' : withEndSlash(namespace);
  }

  get unknown(): readonly UnknownPath[] {
    return [...this.#errors].map(([path, error]) => ({ path, error }));
  }

  markUnknown(path: string, error: string): void {
    this.#errors.set(path, error.replace(/\s+/g, ' ').trim());
  }

  /** Reads an object that must exist. If it returns undefined, the path is in `unknown`. */
  async read(path: string): Promise<JsonObject | undefined> {
    return this.#dataOf(path, await this.#request('GET', path));
  }

  /** Reads an object, or a route, that the server may lack. */
  async readOptional(path: string): Promise<JsonObject | undefined> {
    const response = await this.#request('GET', path);
    return response.status === 404 ? undefined : this.#dataOf(path, response);
  }

  /** @param folder with a trailing slash */
  async list(folder: string): Promise<readonly string[]> {
    return keysOf(await this.#listing(folder));
  }

  /** Returns the `key_info` of each entry of a list. */
  async listDetails(folder: string): Promise<readonly (readonly [key: string, details: JsonObject])[]> {
    const listing = await this.#listing(folder);
    const details = Object.entries((listing?.key_info ?? {}) as Record<string, JsonObject>);
    if (details.length < keysOf(listing).length) this.markUnknown(folder, 'the list lacks the details of some entries');
    return details;
  }

  async #listing(folder: string): Promise<JsonObject | undefined> {
    const response = await this.#request('LIST', folder);
    // An empty list is a 404 without errors.
    const isEmpty = response.status === 404 && response.errors?.length === 0;
    return isEmpty ? undefined : this.#dataOf(folder, response);
  }

  #dataOf(path: string, response: Response): JsonObject | undefined {
    if (response.status === 200 && response.data) return response.data;
    this.markUnknown(path, errorOf(response));
    return undefined;
  }

  async #request(method: 'GET' | 'LIST', path: string): Promise<Response> {
    const key = `${method} ${path}`;
    const response = this.#responses.get(key) ?? (await this.#send(method, path.slice(this.top.length)));
    this.#responses.set(key, response);
    return response;
  }
}

import { ApiError, findMount } from '@coffer/api-client';
import type { ApiClient, ApiRequest } from '@coffer/api-client';
import { PatientClient } from '@coffer/import';
import type { Values } from '@coffer/secret-files';
import { CommandError, isNotFound } from '../command-error.ts';
import type { Tags } from './mapping-rules.ts';
import type { Destination } from './read-config.ts';

export interface StoredSecret {
  /** 0 if there is none. */
  readonly version: number;
  /** Undefined if it is missing or deleted. */
  readonly values: Values | undefined;
  readonly metadata: Tags;
}

export interface History {
  /** The `max_versions` that applies. */
  readonly versionsMax: number;
  /** Those that still have a value, deleted or not, in ascending order. */
  readonly versions: readonly number[];
}

const DEFAULT_VERSIONS_MAX = 10;

export interface Missing {
  readonly kind: 'namespace' | 'mount';
  readonly path: string;
  create(): Promise<unknown>;
}

export const ABSENT: StoredSecret = { version: 0, values: undefined, metadata: {} };

/** @returns the response's data @throws CommandError if a control group holds the request; ApiError, ConnectionError */
async function send(client: ApiClient, request: ApiRequest): Promise<Values | undefined> {
  const response = await client.send(request);
  if (response?.wrap_info) throw new CommandError(`${request.path} needs approval: the import needs direct access`);
  return response?.data ?? undefined;
}

/** The KV version 2 mount of a destination. Its methods throw as `send` does. */
export class KvTarget {
  readonly #client: ApiClient;
  readonly #mount: string;
  #config: Promise<Values | undefined> | undefined;
  /** Namespace and mount, with a slash at the end. */
  readonly path: string;
  /** The same for destinations that name the same mount. */
  readonly url: string;

  constructor(base: ApiClient, { mount, server }: Destination) {
    this.#client = new PatientClient(base, server);
    this.#mount = `${mount}/`;
    this.path = `${this.#client.settings.namespace ?? ''}${this.#mount}`;
    this.url = this.#client.apiUrl + this.#mount;
  }

  /** @returns the namespaces and the mount that do not exist, outermost first */
  async missing(): Promise<Missing[]> {
    const found = await findMount(this.#client, this.#mount).catch((error: unknown) => {
      // Also the response for a mount that does not exist.
      if (!(error instanceof ApiError && error.status === 403)) throw error;
    });
    if (found?.mount === this.#mount && found.version === 2) return [];
    if (found?.mount) throw new CommandError(`${this.path} is not a KV version 2 mount`);
    const body = { type: 'kv', options: { version: '2' } };
    const mount = () => send(this.#client, { method: 'POST', path: `sys/mounts/${this.#mount}`, body });
    const missing: Missing[] = [{ kind: 'mount', path: this.path, create: mount }];
    for (let path = this.#client.settings.namespace ?? ''; !(await this.#hasNamespace(path));) {
      const parent = path.replace(/[^/]+\/$/, '');
      const request = { method: 'POST', path: `sys/namespaces/${path.slice(parent.length)}` } as const;
      missing.unshift({ kind: 'namespace', path, create: () => send(this.#inNamespace(parent), request) });
      path = parent;
    }
    return missing;
  }

  #inNamespace(namespace: string): ApiClient {
    return new PatientClient(this.#client, { namespace });
  }

  /** Its list of mounts also tells a missing mount from one that the token cannot use. */
  async #hasNamespace(namespace: string): Promise<boolean> {
    try {
      const mounts = await send(this.#inNamespace(namespace), { method: 'GET', path: 'sys/mounts' });
      if (!mounts?.[this.path.slice(namespace.length)]) return true;
    } catch (error) {
      if (error instanceof ApiError && error.isMissing && namespace !== '') return false;
      if (!(error instanceof ApiError && error.status === 403)) throw error;
    }
    throw new CommandError(`permission denied: the token cannot use ${this.path}, or that mount does not exist`);
  }

  async read(name: string): Promise<StoredSecret> {
    const path = `${this.#mount}data/${name}`;
    const data = await send(this.#client, { method: 'GET', path }).catch((error: unknown) => {
      if (!isNotFound(error)) throw error;
      return error.body.data;
    });
    if (!data?.metadata) return ABSENT;
    const { version, custom_metadata: metadata } = data.metadata as { version: number; custom_metadata: Tags | null };
    return { version, values: (data.data as Values | null) ?? undefined, metadata: metadata ?? {} };
  }

  /** @returns undefined if the token may not read the secret's metadata or the mount's configuration */
  async history(name: string): Promise<History | undefined> {
    const config = await (this.#config ??= this.#readIfAllowed('config'));
    const metadata = config && (await this.#readIfAllowed(`metadata/${name}`));
    if (!metadata) return undefined;
    const versions = Object.entries(metadata.versions as Record<string, { destroyed: boolean }>);
    return {
      versionsMax: Math.max(Number(metadata.max_versions), Number(config.max_versions)) || DEFAULT_VERSIONS_MAX,
      versions: versions.filter(([, { destroyed }]) => !destroyed).map(([version]) => Number(version)),
    };
  }

  async #readIfAllowed(path: string): Promise<Values | undefined> {
    try {
      const response = await this.#client.send({ method: 'GET', path: this.#mount + path });
      return response?.wrap_info ? undefined : (response?.data ?? undefined);
    } catch (error) {
      if (error instanceof ApiError && error.status === 403) return undefined;
      throw error;
    }
  }

  async write(part: 'data' | 'metadata', name: string, body: Values): Promise<void> {
    await send(this.#client, { method: 'POST', path: `${this.#mount}${part}/${name}`, body });
  }
}

import { isOfStaticRole, isSameRotation } from '@coffer/agent/leases';
import { ApiClient, ApiError, findMount } from '@coffer/api-client';
import type { ApiResponse, FoundMount } from '@coffer/api-client';
import { withoutSlashes } from '@coffer/kernel';
import { isValidPath } from '@coffer/secret-files';
import { CommandError, isNotFound } from '../command-error.ts';
import type { CommandContext } from '../command.ts';
import { isKvMount, kvApiPath } from '../commands/kv/kv-mount.ts';
import { NoSecret, concurrentReads, isInvalidToken, listBelow, listChildren, readFailure } from './environment-path.ts';

export interface ReadSecret {
  readonly path: string;
  readonly values: ReadonlyMap<string, unknown>;
  readonly isKv: boolean;
  /** A second read returns the same, unless it was changed: KV and static roles. */
  readonly isStatic: boolean;
  readonly response: ApiResponse;
}

export class LoginNeeded extends CommandError {}

type Clients = Pick<CommandContext, 'client' | 'probe'>;

/** Through the others, a cloned project file could put the user's token or identity token into a URL. */
const isSecretsEngine = (path: string, { type }: FoundMount): boolean =>
  type !== undefined && !/^(ns_)?(token|system|identity)$/.test(type) && !`/${path}`.includes('/auth/');

/** Reads each path once, so that a user name and its password come from the same lease. */
export class SecretCache {
  #clients: Clients;
  readonly #onRead: ((secret: ReadSecret) => void) | undefined;
  readonly #mounts = new Map<string, FoundMount>();
  readonly #secrets = new Map<string, ReadSecret>();
  readonly #accessKeys = new Map<string, ApiResponse>();
  /** Secrets that had nothing below them. What is added there later takes no variable from a running program. */
  readonly #childless = new Set<string>();
  #dynamicRead: Promise<ReadSecret> | undefined;
  #isClosed = false;

  constructor(clients: Clients, onRead?: (secret: ReadSecret) => void) {
    this.#clients = clients;
    this.#onRead = onRead;
  }

  /**
   * One call at a time, except for different paths that `list` has returned, which are all in KV.
   *
   * @param isNamedByUser otherwise, only KV secrets and paths that were read before are allowed. The author of a
   *   reference could else put new credentials into a URL
   * @throws CommandError that names the path
   */
  async get(given: string, isNamedByUser: boolean): Promise<ReadSecret> {
    const path = withoutSlashes(given);
    const known = this.#secrets.get(path);
    if (known) return known;
    if (!isValidPath(path))
      throw new CommandError(`Invalid path ${JSON.stringify(given)}: a segment is empty, "." or ".."`, 1);
    const knownMount = this.#mounts.get(path);
    try {
      const mount = knownMount ?? (await findMount(this.#clients.probe, path));
      this.#mounts.set(path, mount);
      if (isKvMount(mount)) return await this.#read(path, mount);
      if (!isSecretsEngine(path, mount)) throw new CommandError(`${path} is not in a secrets engine`);
      if (!isNamedByUser) throw new CommandError(`${path} is neither a KV secret nor a path of this command`);
      if (this.#isClosed) throw new CommandError(`${path} was not read, because the command is ending`);
      return await (this.#dynamicRead = this.#read(path, mount));
    } catch (error) {
      // The mount may have been upgraded to version 2.
      const mount = this.#mounts.get(path);
      this.#mounts.delete(path);
      if (this.#needsLogin(error))
        throw new LoginNeeded(`Error reading ${path}: the token is missing, expired or revoked. Run "coffer login".`);
      if (!(error instanceof ApiError) || !error.isMissing) throw readFailure(`Error reading ${path}`, error);
      // A mount that was moved or disabled since its lookup must not pass for a missing secret.
      if (knownMount && isKvMount(knownMount) && !isNotFound(error)) throw readFailure(`Error reading ${path}`, error);
      this.#childless.delete(path);
      const hasData = mount?.version === 2 && path.startsWith(`${mount.mount}data/`);
      const hint = error.body?.data ? ': its current version is deleted' : hasData ? ': leave out "data/"' : '';
      throw new NoSecret(error.body?.data ? 'deleted' : 'missing', `No value found at ${path}${hint}`);
    }
  }

  /** See `listBelow`. `get` needs no mount lookup for the paths that it returns. */
  async list(path: string): Promise<readonly string[] | undefined> {
    const folder = await listBelow(this.#clients.probe, path);
    if (!folder) return undefined;
    for (const each of folder.paths) this.#mounts.set(each, folder.mount);
    return folder.paths;
  }

  /** See `concurrentReads`. */
  get readsMax(): number {
    return concurrentReads(this.#clients.client);
  }

  /** See `listChildren`. It spends no use of a token that has few. @param path of a secret that `get` has returned */
  async childrenOf(path: string): Promise<readonly string[]> {
    const mount = this.#mounts.get(path);
    if (!mount || !isKvMount(mount) || mount.hasUseLimit || this.#childless.has(path)) return [];
    const children = await listChildren(this.#clients.probe, { ...mount, path });
    if (children.length === 0) this.#childless.add(path);
    return children;
  }

  useToken(token: string): void {
    const withToken = ({ settings }: ApiClient): ApiClient => new ApiClient({ ...settings, token });
    this.#clients = { client: withToken(this.#clients.client), probe: withToken(this.#clients.probe) };
  }

  /** These are read again when they are next needed. */
  evict(isOutdated: (secret: ReadSecret) => boolean): void {
    for (const [path, secret] of this.#secrets) if (isOutdated(secret)) this.#secrets.delete(path);
  }

  /** No lease is created after this has resolved. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([this.#dynamicRead]);
  }

  #needsLogin(error: unknown): boolean {
    if (!(error instanceof ApiError) || error.status !== 403 || error.denied) return false;
    return !this.#clients.client.settings.token || isInvalidToken(error);
  }

  async #read(path: string, mount: FoundMount): Promise<ReadSecret> {
    const response = await this.#clients.client.send({ method: 'GET', path: kvApiPath({ ...mount, path }, 'data') });
    if (response?.wrap_info)
      throw new CommandError(
        `Reading ${path} needs approval, which this command cannot wait for (accessor ${response.wrap_info.accessor})`,
      );
    const data = mount.version === 2 ? response?.data?.data : response?.data;
    if (!response || typeof data !== 'object' || data === null) throw new CommandError(`No value found at ${path}`);
    const isKv = isKvMount(mount);
    const isStatic = !response.lease_id && (isKv || 'last_vault_rotation' in data || isOfStaticRole(response));
    const values = new Map(Object.entries(data));
    // A static role's TTL counts down, which would be a change at each read. That of AWS keeps its first value.
    if (isStatic && !isKv) {
      const first = this.#accessKeys.get(path);
      if ('last_vault_rotation' in data) values.delete('ttl');
      else if (first && isSameRotation(first, response)) values.set('ttl', first.data?.ttl);
      else this.#accessKeys.set(path, response);
    }
    const secret = { path, values, isKv, isStatic, response };
    this.#secrets.set(path, secret);
    this.#onRead?.(secret);
    return secret;
  }
}

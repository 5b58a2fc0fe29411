import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiClient, ApiRequest } from '@coffer/api-client';
import { inParallel, jsonObjectIn } from '@coffer/kernel';
import { ReadClient } from '../client/read-client.ts';
import { NO_METHOD_STATUSES } from '../client/step-up-methods.ts';
import { hasDotSegment } from './dot-segments.ts';
import { KEYRING } from './old-barrier.ts';
import { SourceError } from './source-error.ts';
import type { RunningSource, Source } from './source.ts';

/** Folders that are listed at a time. */
const LISTED_AT_ONCE = 8;

/** A running Vault or OpenBao whose operator turned `raw_storage_endpoint` on: it decrypts its storage itself. */
export class RawSource implements Source {
  readonly keys: readonly string[];
  readonly running: RunningSource;
  readonly #client: ApiClient;

  private constructor(client: ApiClient, keys: readonly string[]) {
    this.#client = client;
    this.keys = keys;
    this.running = {
      list: (progress) => RawSource.#list(client, '', progress),
      index: () => appliedIndex(client),
      read: async (path, query = {}) =>
        (await ask(client, { method: 'GET', path, query }, isNoMethod))?.data as Data | undefined,
    };
  }

  /**
   * @param given has a root token of the server
   * @param top the folder to list; all of the storage by default
   * @throws SourceError
   */
  static open(given: ApiClient, top = ''): Promise<RawSource> {
    return RawSource.#list(new ReadClient(given), top);
  }

  static async #list(client: ApiClient, top: string, progress?: (count: number) => void): Promise<RawSource> {
    const keys: string[] = [];
    const folders = [top];
    const visit = async (folder: string): Promise<void> => {
      for (const name of new Set(await list(client, folder, top))) {
        // A key that ends in a slash is listed in the folder of the same name.
        const isFolder = name.endsWith('/') && name !== folder;
        // A request for `a/../` or `a//` would list another folder.
        (isFolder && !hasDotSegment(name) && !hasEmptySegment(name) ? folders : keys).push(name);
      }
      progress?.(keys.length);
    };
    while (folders.length > 0) await inParallel(folders.splice(0), visit, LISTED_AT_ONCE);
    return new RawSource(client, keys.sort());
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    // `sys/raw` rejects requests for it.
    if (key === KEYRING) return undefined;
    if (hasEmptySegment(key)) throw notAddressable(key);
    const query = { encoding: 'base64', compressed: 'false' };
    const data = await readRaw(this.#client, key, query);
    // Vault gives null for an empty entry.
    if (data === undefined || data.value === null) return undefined;
    if (typeof data.value !== 'string') throw notRaw();
    return Buffer.from(data.value, 'base64');
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

const hasEmptySegment = (key: string): boolean => /(^|\/)\//.test(key);

/** Skipping the entry could lift a restriction, or delete what an earlier import has copied. */
const notAddressable = (key: string): SourceError =>
  new SourceError(
    'unreadable',
    `sys/raw cannot read the entries at ${key}, because their keys contain "//". Import a snapshot, or a copy of the ` +
      'storage that "vault operator migrate" has written to a Raft data directory',
  );

const notRaw = (): SourceError =>
  new SourceError(
    'unreadable',
    'the server has no sys/raw, or a proxy responded in its place. Check the address, and set ' +
      'raw_storage_endpoint = true in its configuration and restart it; or take a snapshot',
  );

/** Whole names: folders end with `/`. @param top a folder that every server has */
async function list(client: ApiClient, folder: string, top: string): Promise<readonly string[]> {
  const data = await readRaw(client, folder, { list: 'true' });
  if (data === undefined && folder !== top) return [];
  if (!Array.isArray(data?.keys)) throw notRaw();
  return (data.keys as readonly string[]).map((name) => folder + name);
}

type Data = Readonly<Record<string, unknown>>;

/** A standby's index may be behind what is read through it. */
async function appliedIndex(client: ApiClient): Promise<number | undefined> {
  const { is_self: isActive, raft_applied_index: index } =
    (await ask(client, { method: 'GET', path: 'sys/leader' })) ?? {};
  return isActive === true && typeof index === 'number' && index > 0 ? index : undefined;
}

/** The server goes on while it is read: what was listed may be gone. @returns undefined for what is not there */
async function readRaw(
  client: ApiClient,
  key: string,
  query: Readonly<Record<string, string>>,
): Promise<Data | undefined> {
  const response = await ask(client, { method: 'GET', path: `sys/raw/${key}`, query, keepsTrailingSlash: !query.list });
  return response && ((response.data ?? {}) as Data);
}

/** Vault's own 404 for an entry, unlike that of a proxy, or of a server without `sys/raw`. */
const isNoSuchEntry = ({ status, body }: ApiError): boolean =>
  status === 404 && Array.isArray(body?.errors) && body.errors.length === 0;

const isNoMethod = ({ status, body }: ApiError): boolean =>
  NO_METHOD_STATUSES.includes(status) && Array.isArray(body?.errors);

/**
 * @returns undefined for what is not there
 * @throws SourceError `unreadable` where it refuses or is away: the server that takes the data over has errors, too
 */
async function ask(client: ApiClient, request: ApiRequest, isAbsent = isNoSuchEntry): Promise<Data | undefined> {
  try {
    const { body } = await client.transfer(request);
    const response = jsonObjectIn(body.toString('utf8'));
    if (!response) throw new SourceError('unreadable', 'the response of the server is not JSON');
    return response;
  } catch (error) {
    if (error instanceof ApiError && error.status < 400) throw redirected(error.url, error.location);
    if (error instanceof ApiError && isAbsent(error)) return undefined;
    if (error instanceof ApiError && error.status === 404) throw notRaw();
    if (error instanceof ApiError || error instanceof ConnectionError)
      throw new SourceError('unreadable', error.message, { cause: error });
    throw error;
  }
}

/** A standby names its active node so. Other redirects are not shown: they may tell of the network behind it. */
function redirected(asked: string, location = ''): SourceError {
  const named = URL.parse(location, asked);
  const active = named?.pathname === new URL(asked).pathname ? `: ${named.origin}` : '';
  return new SourceError('unreadable', `the server redirects requests: give the address of its active node${active}`);
}

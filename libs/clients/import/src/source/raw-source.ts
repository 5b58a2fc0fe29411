import { ApiClient, ApiError, ConnectionError } from '@coffer/api-client';
import { hasDotSegment } from './dot-segments.ts';
import { SourceError } from './source-error.ts';
import type { Source } from './source.ts';

/** Folders that are listed at a time. */
const LISTED_AT_ONCE = 8;

/** A running Vault or OpenBao whose operator turned `raw_storage_endpoint` on: it decrypts its storage itself. */
export class RawSource implements Source {
  readonly keys: readonly string[];
  readonly #client: ApiClient;

  private constructor(client: ApiClient, keys: readonly string[]) {
    this.#client = client;
    this.keys = keys;
  }

  /** @param given has a root token of the server @throws SourceError */
  static async open(given: ApiClient): Promise<RawSource> {
    // A redirect could lead this machine, and the token, to any other.
    const client = new ApiClient({ ...given.settings, disableRedirects: true });
    const keys: string[] = [];
    const folders = [''];
    while (folders.length > 0) {
      const listed = await Promise.all(folders.splice(0, LISTED_AT_ONCE).map((folder) => list(client, folder)));
      // A request for `a/../` would list another folder.
      for (const name of listed.flat()) (name.endsWith('/') && !hasDotSegment(name) ? folders : keys).push(name);
    }
    return new RawSource(client, keys.sort());
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    const query = { encoding: 'base64', compressed: 'false' };
    const answer = await ask(this.#client, key, query);
    const value = answer?.value;
    return typeof value === 'string' ? Buffer.from(value, 'base64') : undefined;
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

/** Whole names: folders end with `/`. */
async function list(client: ApiClient, folder: string): Promise<readonly string[]> {
  const answer = await ask(client, folder, { list: 'true' });
  if (!answer && folder === '')
    throw new SourceError(
      'unreadable',
      'the server has no sys/raw: set raw_storage_endpoint = true in its configuration and restart it, or take a snapshot',
    );
  return ((answer?.keys ?? []) as readonly string[]).map((name) => folder + name);
}

type Data = Readonly<Record<string, unknown>>;

/**
 * The server goes on while it is read: what was listed may be gone.
 *
 * @returns undefined for what is not there
 * @throws SourceError `unreadable` where it refuses or is away: the server that takes the data over has errors, too
 */
async function ask(client: ApiClient, key: string, query: Readonly<Record<string, string>>): Promise<Data | undefined> {
  const request = { method: 'GET', path: `sys/raw/${key}`, query } as const;
  try {
    const { status, headers, body } = await client.transfer(request);
    if (status >= 300) throw redirected(client.url(request), headers.location);
    return (JSON.parse(body.toString('utf8')) as { readonly data?: Data } | null)?.data;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return undefined;
    if (error instanceof ApiError || error instanceof ConnectionError)
      throw new SourceError('unreadable', error.message, { cause: error });
    if (error instanceof SyntaxError) throw new SourceError('unreadable', 'the server answers sys/raw with no JSON');
    throw error;
  }
}

/** A standby names its active node so. Other redirects are not shown: they may tell of the network behind it. */
function redirected(asked: string, location = ''): SourceError {
  const named = URL.parse(location, asked);
  const active = named?.pathname === new URL(asked).pathname ? `: ${named.origin}` : '';
  return new SourceError('unreadable', `the server redirects requests: give the address of its active node${active}`);
}

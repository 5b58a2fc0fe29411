import type { ApiClient, ApiError } from '@coffer/api-client';
import { Semaphore, inParallel, systemClock } from '@coffer/kernel';
import { PatientClient } from '../client/patient-client.ts';
import { UNSAFE_NAME, readObject } from '../client/read-object.ts';
import { isData } from '../verify/objects.ts';
import type { Data } from '../verify/objects.ts';

/** What could not be read, and why. The reason has no text of the server, which may quote a secret. */
export interface Unread {
  readonly path: string;
  readonly reason: string;
}

export interface ExportOptions {
  /** Beginnings of paths that are neither read nor reported. */
  readonly ignored?: readonly string[];
  /** How many requests are sent side by side. */
  readonly readsMax: number;
}

export interface ReadOptions {
  readonly query?: Readonly<Record<string, string>>;
  /** The status by which this route says that it has no object, besides those of `readObject`. */
  readonly absentStatus?: number | undefined;
  /** The route always has an object, so its absence is a failure. */
  readonly isRequired?: boolean;
  /** A warning of this route means that the response leaves something out. */
  readonly failsOnWarning?: boolean;
  /** It is no object, but other objects need it. */
  readonly isNeverIgnored?: boolean;
}

/** The result of a read that failed or was ignored. */
export const UNKNOWN = Symbol('unknown');

/** A request that needs approval is denied, and is not stored for the approvers. */
const NEVER_HELD = { 'X-Coffer-Approval': 'check' };

function reasonOf(error: ApiError): string {
  const status = `status ${String(error.status)}`;
  if (!error.isFromServer) return `${status}, from a proxy or a redirect`;
  if (error.has('mfa-required', 'mfa-failed', 'mfa-unavailable')) return 'it needs MFA';
  return error.status === 403 ? 'permission denied, or it needs approval' : status;
}

/**
 * Sends only reads, waits for rate limits, and collects what it could not read. Its methods throw ConnectionError, and
 * ApiError if the token is invalid.
 */
export class ExportReader {
  readonly #client: ApiClient;
  readonly #ignored: readonly string[];
  readonly #reads: Semaphore;
  readonly #unread = new Map<string, string>();

  constructor(client: ApiClient, { ignored = [], readsMax }: ExportOptions) {
    // A wrapped response would create a token.
    this.#client = new PatientClient(client, { wrapTtl: undefined, onWarnings: undefined });
    this.#ignored = ignored;
    this.#reads = new Semaphore({
      permits: readsMax,
      lengthMax: Infinity,
      clock: systemClock,
      error: (failure) => new Error(failure),
    });
  }

  /** Sorted by path. */
  get unread(): readonly Unread[] {
    return [...this.#unread.keys()].sort().map((path) => ({ path, reason: this.#unread.get(path) ?? '' }));
  }

  isIgnored(path: string): boolean {
    return this.#ignored.some((prefix) => path.startsWith(prefix));
  }

  /** Reports a path as unread, unless it is ignored. */
  fail(path: string, reason: string): typeof UNKNOWN {
    if (!this.isIgnored(path)) this.#unread.set(path, reason);
    return UNKNOWN;
  }

  /** @param path a folder's ends with a slash @returns undefined if there is no such object */
  async read(path: string, options: ReadOptions = {}): Promise<Data | undefined | typeof UNKNOWN> {
    if (this.isIgnored(path) && !options.isNeverIgnored) return UNKNOWN;
    const { query = {}, absentStatus, isRequired } = options;
    const request = { method: 'GET', path, query, headers: NEVER_HELD } as const;
    const absentStatuses = absentStatus === undefined ? [] : [absentStatus];
    const read = await this.#reads.run(undefined, () => readObject(this.#client, request, absentStatuses));
    switch (read.kind) {
      case 'found':
        return this.#dataOf(path, read.response, options);
      case 'absent':
        return isRequired ? this.fail(path, 'it does not exist') : undefined;
      case 'failed':
        if (read.error.has('invalid-token', 'sealed')) throw read.error;
        return this.fail(path, reasonOf(read.error));
      case 'not-json':
        return this.fail(path, 'the response has no data');
      case 'unsafe-name':
        return this.fail(path, UNSAFE_NAME);
    }
  }

  /**
   * @param folder ends with a slash
   * @param isTree whether names that end with a slash are folders, whose names are listed in their place
   * @returns the names in any order, and whether they are all
   */
  async list(folder: string, isTree = false): Promise<{ readonly names: string[]; readonly isComplete: boolean }> {
    const names: string[] = [];
    let isComplete = true;
    const listBelow = async (subfolder: string): Promise<void> => {
      const data = await this.read(folder + subfolder, { query: { list: 'true' } });
      if (data === UNKNOWN) isComplete = false;
      const keys = data !== UNKNOWN && Array.isArray(data?.keys) ? data.keys.map(String) : [];
      await inParallel(keys, async (key) => {
        if (isTree && key.endsWith('/')) await listBelow(subfolder + key);
        else names.push(subfolder + key);
      });
    };
    await listBelow('');
    return { names, isComplete };
  }

  #dataOf(path: string, response: Data, options: ReadOptions): Data | typeof UNKNOWN {
    if (response.wrap_info) return this.fail(path, 'it needs approval, or its response is wrapped');
    if (!isData(response.data)) return this.fail(path, 'the response has no data');
    if (options.failsOnWarning && Array.isArray(response.warnings) && response.warnings.length > 0)
      return this.fail(path, 'the token may not see all of it');
    return response.data;
  }
}

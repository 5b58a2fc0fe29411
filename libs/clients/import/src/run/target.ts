import { ApiError, warningsOf } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { ABSENT_STATUSES, PatientClient, refuseForeign } from '../client/patient-client.ts';
import type { Call } from '../translate/found.ts';
import type { Journal, JournalEvent, JournalRecord, ReadBack } from './journal.ts';
import type { Digest } from './objects.ts';

type Data = Readonly<Record<string, unknown>>;

/** The states of an object that have no digest. */
export const ABSENT = 'absent';
export const PRESENT = 'present';

/** As in Vault, an unknown PKI issuer or key is a 500. */
const meansAbsent = (error: ApiError): boolean =>
  ABSENT_STATUSES.includes(error.status) || error.has('issuer-not-found');

/** Optional in stored states: a journal may have the digest of an object without these fields. */
const ADDED_FIELDS: readonly (readonly [path: RegExp, fields: readonly string[]])[] = [
  [
    /^sys\/policies\/acl\//,
    [
      'version',
      'modified',
      'cas_required',
      'allow_slashes_in_identity_templates',
      'allow_wildcards_in_identity_templates',
    ],
  ],
];

/** Reads objects from the cluster that is imported into. All methods throw ApiError and ConnectionError. */
export class Reader {
  readonly #root: ApiClient;
  readonly digest: Digest;

  constructor(root: ApiClient, digest: Digest) {
    this.#root = root;
    this.digest = digest;
  }

  clientOf(namespace: string): ApiClient {
    const { settings } = this.#root;
    return namespace === (settings.namespace ?? '') ? this.#root : new PatientClient(this.#root, { namespace });
  }

  /** @returns undefined if the object does not exist */
  async read(namespace: string, call: Call | { readonly method: 'LIST'; path: string }): Promise<Data | undefined> {
    try {
      return (await this.clientOf(namespace).send({ method: 'POST', ...call }))?.data ?? {};
    } catch (error) {
      if (error instanceof ApiError && meansAbsent(error)) return undefined;
      throw error;
    }
  }

  /** A digest of the object as Coffer has it now; undefined if it cannot be read back. */
  async stateOf({
    namespace,
    read,
    state,
  }: Pick<JournalRecord, 'namespace' | 'read' | 'state'>): Promise<string | undefined> {
    if (!read) return undefined;
    const data = await this.read(namespace, callOf(read));
    if (!data) return ABSENT;
    const { ignore = [] } = read;
    if (ignore === 'all') return PRESENT;
    const isAsRecorded = ADDED_FIELDS.some(
      ([path, fields]) => path.test(read.path) && this.digest(without(data, [...ignore, ...fields])) === state,
    );
    return isAsRecorded ? state : this.digest(without(data, ignore));
  }
}

export const callOf = ({ method = 'POST', path, body }: ReadBack): Call => ({ method, path, ...(body && { body }) });

/** Sorts the fields, and leaves some out: `a.b` is the field `b` in `a`, or in each item of `a`. */
function without(value: unknown, fields: readonly string[], prefix = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => without(item, fields, prefix));
  if (typeof value !== 'object' || value === null) return value;
  const kept = Object.entries(value).filter(([name]) => !fields.includes(prefix + name));
  kept.sort(([one], [other]) => (one < other ? -1 : 1));
  return { fields: kept.map(([name, inner]) => [name, without(inner, fields, `${prefix}${name}.`)]) };
}

/** All that a run changes, so that a dry run can replace it. All methods throw ApiError and ConnectionError. */
export interface Writer {
  /** @param key of the object that the request writes; undefined for a removal @returns the server's warnings */
  send(namespace: string, call: Call, key?: string): Promise<readonly string[]>;
  stateOf(record: JournalRecord): Promise<string | undefined>;
  append(events: readonly JournalEvent[]): Promise<void>;
  /** @param pending the digests of its rejected steps (`digestOf`) */
  markPart(part: string, pending: readonly string[]): Promise<void>;
  recordLeftBehind(body: Data): Promise<void>;
}

export function clusterWriter(root: ApiClient, source: string, reader: Reader, journal: Journal): Writer {
  // The server rejects these requests once another run, or the cut-over, has written to the journal.
  const headers = { 'X-Coffer-Import-Run': `${source}/${journal.run}` };
  return {
    send: async (namespace, call, key) => {
      const request = { method: 'POST', ...call, headers, reportsWarnings: key !== undefined } as const;
      try {
        return warningsOf(await reader.clientOf(namespace).transfer(request));
      } catch (error) {
        refuseForeign(error);
        throw error;
      }
    },
    stateOf: (record) => reader.stateOf(record),
    append: (events) => journal.append(events),
    markPart: async (part, pending) => {
      await root.send({ method: 'POST', path: `sys/import/${source}`, body: { part, pending }, headers });
    },
    recordLeftBehind: async (body) => {
      await root.send({ method: 'POST', path: `sys/import-left-behind/${source}`, body, headers });
    },
  };
}

/** The rejections and warnings of a scratch server, by the key of the object. */
export type ScratchResponses = Map<string, ApiError | readonly string[]>;

/** What a dry run finds out about the end of the import. */
export interface Forecast {
  stagesMounts: boolean;
  /** What would stay behind, and is neither accepted nor resolved. */
  leftBehind: readonly { readonly component: string }[];
}

/** Writes nothing, and fills in the forecast. */
export function dryWriter(root: ApiClient, source: string, responses: ScratchResponses, forecast: Forecast): Writer {
  return {
    send: (_namespace, call, key = '') => {
      if (call.body?.import_hold !== undefined) forecast.stagesMounts = true;
      const response = responses.get(key) ?? [];
      return response instanceof ApiError ? Promise.reject(response) : Promise.resolve(response);
    },
    stateOf: () => Promise.resolve(undefined),
    append: () => Promise.resolve(),
    markPart: () => Promise.resolve(),
    recordLeftBehind: async (record) => {
      const body = { ...record, dry_run: true };
      const response = await root.send({ method: 'POST', path: `sys/import-left-behind/${source}`, body });
      forecast.leftBehind = response?.data?.left_behind as Forecast['leftBehind'];
    },
  };
}

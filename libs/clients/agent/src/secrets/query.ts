import { ApiError } from '@coffer/api-client';
import type { ApiClient, ApiResponse, FoundMount } from '@coffer/api-client';
import { toBytesText } from '@coffer/go-template';
import type { Value } from '@coffer/go-template';
import { withoutEndSlashes } from '@coffer/kernel';
import { MountLookups } from './mount-lookups.ts';
import { secretValue } from './secret-value.ts';
import { cleanPath, listCandidates, readCandidates } from './template-path.ts';

/** What a query gave. */
export interface Found {
  readonly value: Value;
  /** Says how long it is good. */
  readonly answer: ApiResponse;
  /** In the place of what the answer says, in milliseconds. */
  readonly againMs?: number;
  /** It is only read, and not made: asking again before its time does no harm. */
  readonly isStored?: boolean;
}

/** Something that templates ask the server for. */
export interface Query {
  /** Two queries with one key are the same. */
  readonly key: string;
  /** The path that it reads, as far as that is known yet. */
  readonly place?: () => string;
  /** It asks another program than the server, so its answers outlast a token. */
  readonly needsNoToken?: boolean;
  /** Takes on the needs of another query with the same key. @returns false if its last value does not meet them */
  merge?(other: Query): boolean;
  /**
   * @param signal no template uses it any more
   * @param mounts shared with the queries that are asked at the same time
   * @throws ApiError, ConnectionError, MissingSecret
   */
  ask(client: ApiClient, signal?: AbortSignal, mounts?: MountLookups): Promise<Found>;
}

/** There is no such secret now; there may be one later. */
export class MissingSecret extends Error {
  override readonly name = 'MissingSecret';
}

/** `secret "kv/app?version=2"`. In version 2 of KV `data/` is put into the path. */
export function readQuery(text: string): Query {
  const candidates = readCandidates(text);
  const { place, get } = firstExisting(candidates, 'data');
  return {
    key: `read ${candidates.map(({ path, query }) => `${path}?${query}`).join(' or ')}`,
    place,
    ask: async (client, _signal, mounts) => {
      const { answer, isFound } = await get(client, mounts);
      // What is deleted is answered like what never was, with its metadata.
      if (!isFound || !answer || (isVersion(answer) && answer.data?.data === null))
        throw new MissingSecret(`no secret exists at ${place()}`);
      return { value: secretValue(answer), answer, isStored: isOfKv(answer) };
    },
  };
}

/** A template cannot wait for approval, and each retry would store another request. Vault ignores this header. */
const NO_APPROVAL_REQUEST = { 'X-Coffer-Approval': 'check' };

interface Fetched {
  /** Also that of a 404. */
  readonly answer: ApiResponse | undefined;
  readonly isFound: boolean;
}

/** Reads the first candidate that exists, and from then on only that: its deletion must not bring up another secret. */
function firstExisting(
  candidates: readonly { readonly path: string; readonly query: string }[],
  part: 'data' | 'metadata',
): { readonly place: () => string; readonly get: (client: ApiClient, mounts?: MountLookups) => Promise<Fetched> } {
  let left = candidates.map(({ path, query }) => ({
    ...kvPlace(path, part),
    query: Object.fromEntries(new URLSearchParams(query)),
  }));
  const get = async (client: ApiClient, mounts?: MountLookups): Promise<Fetched> => {
    let answer: ApiResponse | undefined;
    for (const candidate of left) {
      try {
        const path = await candidate.find(client, mounts);
        answer = await client.send({ method: 'GET', path, query: candidate.query, headers: NO_APPROVAL_REQUEST });
        left = [candidate];
        if (answer?.wrap_info && !answer.data)
          throw new MissingSecret(`${path} needs approval, or is only given wrapped`);
        return { answer, isFound: true };
      } catch (error) {
        const skipped = candidate === left.at(-1) ? [404] : [400, 403, 404, 405];
        if (!(error instanceof ApiError) || !error.isFromServer || !skipped.includes(error.status)) throw error;
        answer = error.body;
        // A secret whose version is deleted still exists.
        if (answer && isVersion(answer)) {
          left = [candidate];
          break;
        }
      }
    }
    return { answer, isFound: false };
  };
  return { place: () => left.at(-1)?.known() ?? '', get };
}

const isVersion = ({ data }: ApiResponse): boolean => data !== null && typeof data?.metadata === 'object';

/** Version 1 of KV names a duration without a lease. */
export const isOfKv = (answer: ApiResponse): boolean =>
  !answer.lease_id && (isVersion(answer) || (answer.lease_duration ?? 0) > 0);

/** `secret "pki/issue/web" "common_name=…"`: a write each time. Version 2 of KV gets the pairs as `data`. */
export function writeQuery(text: string, data: Readonly<Record<string, string>>): Query {
  const path = cleanPath(text);
  const { find, isVersioned } = kvPlace(path, 'data');
  return {
    key: `write ${path} ${JSON.stringify(data)}`,
    ask: async (client) => {
      const place = await find(client);
      const answer = (await client.send({ method: 'PUT', path: place, body: isVersioned() ? { data } : data })) ?? {};
      return { value: secretValue(answer), answer };
    },
  };
}

/** `secrets "kv/apps"`: the names below a path. */
export function listQuery(text: string): Query {
  const paths = listCandidates(text);
  const { place, get } = firstExisting(
    paths.map((path) => ({ path, query: 'list=true' })),
    'metadata',
  );
  return {
    key: `list ${paths.join(' or ')}`,
    place,
    ask: async (client, _signal, mounts) => {
      const { answer } = await get(client, mounts);
      const keys = answer?.data?.keys ?? [];
      // An empty folder is a 404 without errors. That of a missing mount must not empty a file.
      if (Array.isArray(answer?.errors) && answer.errors.length > 0)
        throw new MissingSecret(`${place()} cannot be listed: ${answer.errors.join('; ')}`);
      if (!answer || !(Array.isArray(answer.errors) || 'data' in answer) || !Array.isArray(keys))
        throw new MissingSecret(`the response for ${place()} is not a list of secrets`);
      return { value: keys.map((key) => toBytesText(String(key))), answer, isStored: true };
    },
  };
}

/**
 * Finds where a secret lies, once for all.
 *
 * @param part which of the paths of version 2 is meant where none is named
 */
function kvPlace(
  path: string,
  part: 'data' | 'metadata',
): {
  readonly find: (client: ApiClient, mounts?: MountLookups) => Promise<string>;
  readonly known: () => string;
  readonly isVersioned: () => boolean;
} {
  let mount: FoundMount | undefined;
  const known = (): string => withoutEndSlashes(mount ? placeIn(mount, path, part) : path);
  const find = async (client: ApiClient, mounts = new MountLookups()): Promise<string> => {
    try {
      mount ??= await mounts.find(client, path);
      return known();
    } catch (error) {
      // A token that may not ask may read the secret all the same. It may also be the next token that is answered.
      if (error instanceof ApiError && [400, 403, 405].includes(error.status)) return path;
      throw error;
    }
  };
  return { find, known, isVersioned: () => mount?.version === 2 };
}

function placeIn({ mount, version }: FoundMount, path: string, part: 'data' | 'metadata'): string {
  if (version === 1 || mount === '') return path;
  const key = path.startsWith(mount) ? path.slice(mount.length) : '';
  const hasPart = part === 'metadata' ? key.startsWith('metadata/') : /^(data|metadata|subkeys)\//.test(key);
  return hasPart ? path : `${mount}${part}/${key}`;
}

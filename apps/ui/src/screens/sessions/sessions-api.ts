import type { QueryClient, QueryFunctionContext, UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ApiError } from '../../api/api-error.ts';
import { ask, askData, askNames } from '../../api/ask.ts';
import { lacks } from '../../api/capabilities.ts';
import { mountsQuery } from '../../api/mounts.ts';
import { namesBelow } from '../../api/names-below.ts';
import { required } from '../../api/required.ts';
import { count, listed as inWords } from '../../words/time.ts';

/** A session or a lease. */
export interface Held {
  readonly kind: 'session' | 'lease';
  /** The accessor, or the lease. */
  readonly id: string;
  readonly holder: string;
  /** Path that it was got from. */
  readonly givenBy: string;
  /** This and the rest are missing if it could not be looked up. */
  readonly begun?: string;
  /** Null: it does not end. */
  readonly ends?: string | null;
  readonly isRenewed?: boolean;
}

export interface HeldList {
  readonly held: readonly Held[];
  /** How many there are, of which some were not looked at. */
  readonly all: number;
  /** What is missing, and why. */
  readonly gaps: readonly string[];
  /** The kinds of which `held` lacks entries. */
  readonly partial: readonly Held['kind'][];
}

/** They have no display name, and one policy. */
const WRAPPING_TOKENS = new Map([
  ['control-group', 'approval request'],
  ['response-wrapping', 'wrapped response'],
]);

/** More are counted, and not asked about. */
const ASKED_MAX = 500;
/** How many questions are under way at once. */
const AT_ONCE = 8;

const LOOKUPS = { session: 'auth/token/lookup-accessor', lease: 'sys/leases/lookup' } as const;

/** Looks each one up, a few at a time. What is gone meanwhile is left out, and what is denied stays as listed. */
async function each(items: readonly Held[], work: (item: Held) => Promise<Held>): Promise<readonly Held[]> {
  const results: Held[] = [];
  const queue = items.values();
  const worker = async (): Promise<void> => {
    for (const item of queue) {
      try {
        results.push(await work(item));
      } catch (error) {
        if (!(error instanceof ApiError) || ![400, 403, 404].includes(error.status)) throw error;
        if (error.status === 403) results.push(item);
      }
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
  return results;
}

const unlisted = (kind: Held['kind'], ...paths: readonly string[]): HeldList => ({
  held: [],
  all: 0,
  gaps: [`Listing all ${kind}s needs the list and sudo capabilities on exactly ${inWords(paths)}.`],
  partial: [kind],
});

const joined = (lists: readonly HeldList[]): HeldList => ({
  held: lists.flatMap(({ held }) => held),
  all: lists.reduce((sum, { all }) => sum + all, 0),
  gaps: lists.flatMap(({ gaps }) => gaps),
  partial: lists.flatMap(({ partial }) => partial),
});

/** Adds the details to what is listed, as far as the token may look them up. */
async function detailed(
  client: QueryClient,
  kind: Held['kind'],
  listed: readonly Held[],
  lookUp: (item: Held) => Promise<Held>,
): Promise<HeldList> {
  const first = listed.slice(0, ASKED_MAX);
  const isDenied = await lacks(client, LOOKUPS[kind], 'update');
  const held = isDenied ? first : await each(first, lookUp);
  const unknown = held.filter(({ begun }) => begun === undefined).length;
  const isCut = first.length < listed.length;
  const gaps = [
    isCut && `Only ${String(ASKED_MAX)} of ${count(listed.length, kind)} are searched and sorted.`,
    unknown > 0 &&
      (isDenied
        ? `The details of ${kind}s need the update capability on ${LOOKUPS[kind]}.`
        : `${count(unknown, kind)} could not be looked up.`),
  ].filter((gap) => gap !== false);
  return { held, all: listed.length, gaps, partial: isCut ? [kind] : [] };
}

async function sessions({ client, signal }: QueryFunctionContext): Promise<HeldList> {
  const path = 'auth/token/accessors/';
  if (await lacks(client, path, 'list', 'sudo')) return unlisted('session', path);
  const accessors = await askNames('LIST auth/token/accessors', {}, { signal });
  const listed = accessors.map((id): Held => ({ kind: 'session', id, holder: id, givenBy: 'unknown' }));
  return detailed(client, 'session', listed, async ({ id: accessor }) => {
    const data = await askData('POST auth/token/lookup-accessor', { accessor }, { signal });
    return {
      kind: 'session',
      id: accessor,
      holder: data.client_name || data.display_name || (WRAPPING_TOKENS.get(data.policies.join()) ?? ''),
      givenBy: data.path.replace(/^auth\/|\/login.*$/g, ''),
      begun: data.issue_time,
      ends: data.expire_time,
      isRenewed: (data.last_renewal_time ?? 0) > 0,
    };
  });
}

async function listableMounts(client: QueryClient, root: string): Promise<readonly string[]> {
  const paths = (await client.fetchQuery(mountsQuery)).map(({ path }) => path);
  const denied = await Promise.all(paths.map((path) => lacks(client, root + path, 'list', 'sudo')));
  return paths.filter((_, at) => !denied[at]);
}

async function leases({ client, signal }: QueryFunctionContext): Promise<HeldList> {
  const root = `${LOOKUPS.lease}/`;
  // The default policy's exact rule for the root outranks even a wildcard, which still covers each mount.
  const isByMount = await lacks(client, root, 'list', 'sudo');
  const list = async (prefix: string): Promise<readonly string[]> => {
    if (prefix === '' && isByMount) return listableMounts(client, root);
    // Those of sessions are shown as such.
    return prefix === 'auth/' ? [] : askNames('LIST sys/leases/lookup/{prefix}', { prefix }, { signal });
  };
  const { names, denied } = await namesBelow(list, '');
  const listed = names.map((id): Held => ({
    kind: 'lease',
    id,
    holder: id.slice(0, id.lastIndexOf('/')),
    givenBy: id.split('/')[0] ?? '',
  }));
  const found = await detailed(client, 'lease', listed, async (lease) => {
    const told = await askData('POST sys/leases/lookup', { lease_id: lease.id }, { signal });
    return {
      ...lease,
      begun: required(told, 'issue_time'),
      ends: told.expire_time,
      isRenewed: told.last_renewal !== null,
    };
  });
  const folders = isByMount ? ['', ...denied] : denied;
  return folders.length === 0 ? found : joined([found, unlisted('lease', ...folders.map((folder) => root + folder))]);
}

const endOf = ({ ends }: Held): number => (ends ? new Date(ends).getTime() : Number.POSITIVE_INFINITY);

/** All that is held, what ends first at the top. */
export const useHeld = (): UseQueryResult<HeldList> =>
  useQuery({
    queryKey: ['held'],
    queryFn: async (context) => {
      const list = joined(await Promise.all([sessions(context), leases(context)]));
      const held = list.held.toSorted((a, b) => (endOf(a) < endOf(b) ? -1 : endOf(a) > endOf(b) ? 1 : 0));
      return { ...list, held };
    },
    staleTime: 10_000,
  });

/** Ends it, and all that hangs on it. @throws ApiError */
export const revoke = async ({ kind, id }: Held): Promise<void> => {
  if (kind === 'session') await ask('POST auth/token/revoke-accessor', { accessor: id });
  else await ask('POST sys/leases/revoke', { lease_id: id, sync: true });
};

/** Ends several. One that stays, since its service does not answer, keeps none of the others. @returns the failures */
export async function revokeAll(all: readonly Held[]): Promise<readonly unknown[]> {
  const results = await Promise.allSettled(all.map(revoke));
  return results.flatMap((result) => (result.status === 'rejected' ? [result.reason as unknown] : []));
}

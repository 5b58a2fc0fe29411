import type { UseQueryResult } from '@tanstack/react-query';
import { useQuery } from '@tanstack/react-query';
import { ApiError } from '../../api/api-error.ts';
import { ask, askData, askNames } from '../../api/ask.ts';
import { namesBelow } from '../../api/names-below.ts';
import { required } from '../../api/required.ts';

/** A session or a lease. */
export interface Held {
  readonly kind: 'session' | 'lease';
  /** The accessor, or the lease. */
  readonly id: string;
  readonly holder: string;
  /** Path that it was got from. */
  readonly givenBy: string;
  readonly begun: string;
  /** Null: it does not end. */
  readonly ends: string | null;
  readonly isRenewed: boolean;
}

export interface HeldList {
  readonly held: readonly Held[];
  /** How many there are, of which some were not looked at. */
  readonly all: number;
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

/** Does something with each item, a few at a time; what is gone meanwhile is left out. */
async function each<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<readonly R[]> {
  const results: R[] = [];
  const queue = items.values();
  const worker = async (): Promise<void> => {
    for (const item of queue) {
      try {
        results.push(await work(item));
      } catch (error) {
        if (!(error instanceof ApiError) || ![400, 403, 404].includes(error.status)) throw error;
      }
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, worker));
  return results;
}

async function sessions(signal: AbortSignal): Promise<HeldList> {
  const accessors = await askNames('LIST auth/token/accessors', {}, { signal });
  const held = await each(accessors.slice(0, ASKED_MAX), async (accessor): Promise<Held> => {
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
  return { held, all: accessors.length };
}

async function leases(signal: AbortSignal): Promise<HeldList> {
  const list = (prefix: string): Promise<readonly string[]> =>
    askNames('LIST sys/leases/lookup/{prefix}', { prefix }, { signal });
  // Those of sessions are shown as such.
  const all = (await namesBelow(list, '')).filter((id) => !id.startsWith('auth/'));
  const held = await each(all.slice(0, ASKED_MAX), async (id): Promise<Held> => {
    const told = await askData('POST sys/leases/lookup', { lease_id: id }, { signal });
    const path = id.slice(0, id.lastIndexOf('/'));
    const begun = required(told, 'issue_time');
    const { expire_time: ends, last_renewal: renewed } = told;
    return {
      kind: 'lease',
      id,
      holder: path,
      givenBy: path.split('/')[0] ?? '',
      begun,
      ends,
      isRenewed: renewed !== null,
    };
  });
  return { held, all: all.length };
}

const endOf = ({ ends }: Held): number => (ends === null ? Number.POSITIVE_INFINITY : new Date(ends).getTime());

/** All that is held, what ends first at the top. Leases are left out for who may not list them. */
export const useHeld = (): UseQueryResult<HeldList> =>
  useQuery({
    queryKey: ['held'],
    queryFn: async ({ signal }) => {
      const [people, leased] = await Promise.all([sessions(signal), leases(signal)]);
      const held = [...people.held, ...leased.held].sort((a, b) =>
        endOf(a) < endOf(b) ? -1 : endOf(a) > endOf(b) ? 1 : 0,
      );
      return { held, all: people.all + leased.all };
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

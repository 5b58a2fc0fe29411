import { secondsOf, timeOf } from '../go-values.ts';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import type { OldMount } from './mount.ts';
import { apiPath } from './mount.ts';

type Data = Readonly<Record<string, unknown>>;

interface OldLease {
  readonly lease_id: string;
  readonly client_token: string;
  readonly data: Data | null;
  readonly secret: {
    readonly lease: unknown;
    readonly max_ttl: unknown;
    readonly renewable: boolean;
    readonly internal_data: Data | null;
  } | null;
  readonly issue_time: string;
  readonly last_renewal_time: string;
  readonly expire_time: string;
}

/** What revokes a secret here, made of what the old engine kept; undefined for secrets of other kinds. */
export type InternalOf = (old: Data) => Data | undefined;

/**
 * Leases of what a mount gave out: it is renewed and revoked here from then on.
 *
 * @param server entries of the server itself; undefined in other namespaces, which are named by old ids in leases
 */
export async function* leasesOf(
  mount: OldMount,
  server: Entries | undefined,
  type: string,
  internalOf: InternalOf,
): AsyncGenerator<Found> {
  if (!server) return;
  for await (const [, lease] of server.each<OldLease>(`sys/expire/id/${apiPath(mount)}`)) {
    const { secret } = lease;
    const internal = internalOf(secret?.internal_data ?? {});
    if (!secret || !internal) {
      yield { left: 'leases', why: 'of a kind that is not given out here: revoke them on the old server' };
      continue;
    }
    const renewed = timeOf(lease.last_renewal_time);
    yield {
      what: 'leases',
      path: 'sys/leases/import',
      body: {
        ...{ lease_id: lease.lease_id, token: lease.client_token, type, internal, data: lease.data ?? {} },
        ...{ issue_time: lease.issue_time, expire_time: lease.expire_time },
        ...(renewed === undefined ? {} : { last_renewal_time: renewed }),
        ...{ ttl: secondsOf(secret.lease), max_ttl: secondsOf(secret.max_ttl), renewable: secret.renewable },
      },
      seen: { path: 'sys/leases/lookup', body: { lease_id: lease.lease_id } },
    };
  }
}

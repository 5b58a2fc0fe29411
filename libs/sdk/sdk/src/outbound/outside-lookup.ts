import type { LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';
import type { MountContext } from '../engine.ts';
import { MountLookups } from './mount-lookups.ts';
import { mountScope } from '../mount-scope.ts';
import { systemAddresses } from './system-names.ts';

/** For one name, the wait for a place included, in milliseconds. */
const PATIENCE_MS = 10_000;

const lookupsOf = new WeakMap<MountContext, MountLookups>();

/** @throws Error with the `code` that the system's function has: `ENOTFOUND`, `EAI_AGAIN` */
async function find(host: string, fits: (address: LookupAddress) => boolean): Promise<readonly LookupAddress[]> {
  const mount = mountScope.getStore();
  let lookups = mount && lookupsOf.get(mount);
  if (mount && !lookups) lookupsOf.set(mount, (lookups = new MountLookups(systemAddresses)));
  const signal = AbortSignal.timeout(PATIENCE_MS);
  const found = (await (lookups?.find(host, signal) ?? systemAddresses(host, signal))).filter(fits);
  if (found.length === 0) throw Object.assign(new Error(`ENOTFOUND ${host}`), { code: 'ENOTFOUND' });
  return found;
}

/**
 * The `lookup` of each connection to a host that a client named (`net.connect`, `https.request`, …). Slow names of a
 * mount hold up nothing but other names of that mount; those that the core looks up wait for nobody.
 *
 * @example
 *     connect({ host, port, lookup: lookupOutside });
 */
export const lookupOutside: LookupFunction = (host, { all, family }, callback) => {
  const wanted = family === 'IPv4' ? 4 : family === 'IPv6' ? 6 : (family ?? 0);
  find(host, (address) => wanted === 0 || address.family === wanted).then(
    (found) => {
      if (all) callback(null, [...found]);
      else callback(null, found[0]?.address ?? '', found[0]?.family);
    },
    (error: NodeJS.ErrnoException) => callback(error, ''),
  );
};

/**
 * The same for datagrams, whose sockets take no `lookup`.
 *
 * @throws Error with the `code` of the system, such as `ENOTFOUND`
 */
export async function addressOutside(host: string): Promise<LookupAddress> {
  const [first] = await find(host, () => true);
  return first as LookupAddress;
}

import type { LeaseManager, MountEntry } from '@coffer/core-api';
import { loopShare } from '@coffer/kernel';
import type { SecretGrant } from '@coffer/sdk';

/** See `SystemView.hasLease`. */
export async function hasLease(
  leases: Pick<LeaseManager, 'get' | 'list'>,
  { namespace, path }: Pick<MountEntry, 'namespace' | 'path'>,
  matches: (internal: SecretGrant['internal'], issuedMs: number) => boolean,
): Promise<boolean> {
  const names = await leases.list(namespace, path);
  for (const id of names.filter((name) => !name.endsWith('/'))) {
    await loopShare();
    const lease = await leases.get(namespace, path + id);
    if (lease?.secret && matches(lease.secret.internal, lease.issuedMs)) return true;
  }
  for (const folder of names.filter((name) => name.endsWith('/')))
    if (await hasLease(leases, { namespace, path: path + folder }, matches)) return true;
  return false;
}

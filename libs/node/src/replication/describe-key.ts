import { isRecordOf, prefixOf } from '@coffer/core-api';
import { leaseIdOfKey } from '@coffer/core-leases';
import type { SiteStore } from '@coffer/replication';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { NodeServices } from '../services.ts';

/** The uuid of the mount that a storage key belongs to, and the key within it. */
export function mountOfKey(key: string): { readonly uuid: string; readonly within: string } | undefined {
  if (!key.startsWith('logical/') && !key.startsWith('auth/')) return undefined;
  const start = key.indexOf('/') + 1;
  const end = key.indexOf('/', start);
  return { uuid: key.slice(start, end), within: key.slice(end + 1) };
}

/** Whole paths by uuid, in all namespaces. */
async function mountPaths({ mounts, namespaces }: NodeServices): Promise<ReadonlyMap<string, string>> {
  const paths = new Map<string, string>();
  const all = [ROOT_NAMESPACE, ...(await Array.fromAsync(namespaces.below(ROOT_NAMESPACE)))];
  for (const namespace of all)
    for await (const { entry } of mounts.stored(namespace)) paths.set(entry.uuid, namespace.path + prefixOf(entry));
  return paths;
}

/** See `SiteStore.describe`. */
export function keyDescriber(services: () => NodeServices | undefined): SiteStore['describe'] {
  let paths: ReadonlyMap<string, string> | undefined;
  return async (key) => {
    const leaseId = leaseIdOfKey(key);
    if (leaseId !== undefined) return { mount: 'sys/', leaseId };
    if (isRecordOf(key, 'sys/token/')) return { mount: 'auth/token/' };
    if (isRecordOf(key, 'sys/identity/')) return { mount: 'identity/' };
    const uuid = mountOfKey(key)?.uuid;
    if (uuid === undefined) return { mount: 'sys/' };
    const unsealed = services();
    if (!unsealed) throw new RequestError('sealed');
    if (!paths?.has(uuid))
      paths = new Map([[uuid, `(disabled mount ${uuid})`], ...(paths ?? []), ...(await mountPaths(unsealed))]);
    return { mount: paths.get(uuid) ?? uuid };
  };
}

import { ROOT_NAMESPACE, badRequest } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { MOUNT_RECORDS, isRecordOf, parseFrozen, placeOf } from '@coffer/core-records';
import type { MountEntry, MountTuning } from '@coffer/core-api';

/** Where moves are remembered. */
export const MOVE_RECORDS = 'core/moves/';

export const mountRecordsOf = (namespaceId: string): string => placeOf(namespaceId) + MOUNT_RECORDS;

export const mountRecordKey = ({ namespace, uuid }: Pick<MountEntry, 'namespace' | 'uuid'>): string =>
  mountRecordsOf(namespace.id) + uuid;

/** The namespace and uuid that the key of an entry names; undefined for other keys. */
export function mountOfRecord(key: string): { readonly namespaceId: string; readonly uuid: string } | undefined {
  if (!isRecordOf(key, MOUNT_RECORDS)) return undefined;
  const uuid = key.slice(key.lastIndexOf('/') + 1);
  const [first, id = ''] = key.split('/', 2);
  return { namespaceId: first === 'ns' ? id : ROOT_NAMESPACE.id, uuid };
}

/**
 * Namespaces with mounts that have work to do though nobody asks for them: `<namespace id>/<uuid>`. The others sleep
 * until somebody does.
 */
export const AT_WORK = 'core/mounts-at-work/';

export const NO_TUNING: MountTuning = Object.freeze({
  defaultLeaseTtlSeconds: 0,
  maxLeaseTtlSeconds: 0,
  forceNoCache: false,
});

export { storagePrefixOf } from '@coffer/core-records';

/**
 * Read by the transaction: a mount that is made there meanwhile makes it run again.
 *
 * @throws RequestError `bad-request` for a path that a mount has, or lies above
 */
export async function refuseMountAt(transaction: Transaction, { id }: NamespaceRef, path: string): Promise<void> {
  const prefix = mountRecordsOf(id);
  for (const uuid of await transaction.list(prefix)) {
    const entry = (await transaction.getParsed(prefix + uuid, parseFrozen)) as MountEntry | undefined;
    if (entry?.table === 'secret' && entry.path.startsWith(path))
      throw badRequest(`new namespace conflicts with existing mount: ${entry.path}`);
  }
}

/* What restores have left in other systems. The records are site-local, so a later restore keeps them. */
import { createHash } from 'node:crypto';
import type { Renewal } from '@coffer/core-leases';
import { keyPages, parseFrozen } from '@coffer/core-records';
import type { OwnedWork } from '@coffer/core-records';
import { loopShare } from '@coffer/kernel';
import { SITE_PREFIX } from '@coffer/replication';
import { schema } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';
import type { RollbackDeps } from '../rollback-deps.ts';

export const LEFTOVERS_PATH = 'sys/storage/raft/restore-leftovers';
export const LEFTOVERS_PREFIX = `${SITE_PREFIX}restore-leftovers/`;
const PAGE_SIZE = 256;

export const leftoverShape = {
  type: schema.string('The kind of object, such as lease or static-role.'),
  change: schema.string('What happened to it after the snapshot, such as created or rotated.'),
  namespace: schema.string('The path of its namespace.'),
  mount: schema.string('The path of its mount.'),
  name: schema.string('Its name in Coffer, such as a lease ID.'),
  details: schema.map('Its names in the other system, such as username.'),
  remedy: schema.string('What to do about it.'),
  restore_time: schema.string('When the restore rolled its record back.'),
};

export type Leftover = Infer<typeof leftoverShape>;

/** `createdOn` is the Raft cluster that has made the change in the other system, if that is known. */
export interface StoredLeftover extends Leftover, OwnedWork {
  /** Of a lease. They apply again if a later restore brings it back with an earlier expiry. */
  readonly renewals?: readonly Renewal[] | undefined;
}

interface Site {
  readonly deps: Pick<RollbackDeps, 'barrier' | 'raft'>;
  readonly records: { readonly awaitsTakeover?: boolean | undefined };
}

/** Yields pages of leftovers by ID. Those of the original cluster wait for the takeover: it may still use them. */
export async function* leftoverPages({ deps, records }: Site): AsyncGenerator<Map<string, Leftover>> {
  for await (const keys of keyPages(deps.barrier, LEFTOVERS_PREFIX, PAGE_SIZE)) {
    const page = new Map<string, Leftover>();
    for (const key of keys) {
      const stored = (await deps.barrier.getParsed(key, parseFrozen)) as StoredLeftover | undefined;
      if (!stored) continue;
      const { createdOn, type, change, namespace, mount, name, details, remedy } = stored;
      const leftover = { type, change, namespace, mount, name, details, remedy, restore_time: stored.restore_time };
      const isListed = !records.awaitsTakeover || createdOn === deps.raft.clusterId();
      if (isListed) page.set(key.slice(LEFTOVERS_PREFIX.length), leftover);
    }
    if (page.size > 0) yield page;
    await loopShare();
  }
}

/** @param recordKey the storage key of the record that was rolled back, which may describe several objects */
export function leftoverKey(recordKey: string, name: string): string {
  const digest = createHash('sha256').update(`${recordKey}\n${name}`).digest('hex');
  return LEFTOVERS_PREFIX + digest.slice(0, 24);
}

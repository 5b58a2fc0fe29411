/* What restores have left in other systems. The records are site-local, so a later restore keeps them. */
import { createHash } from 'node:crypto';
import { SITE_PREFIX } from '@coffer/replication';
import { schema } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';

export const LEFTOVERS_PATH = 'sys/storage/raft/restore-leftovers';
export const LEFTOVERS_PREFIX = `${SITE_PREFIX}restore-leftovers/`;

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

/** @param recordKey the storage key of the record that was rolled back, which may describe several objects */
export function leftoverKey(recordKey: string, name: string): string {
  const digest = createHash('sha256').update(`${recordKey}\n${name}`).digest('hex');
  return LEFTOVERS_PREFIX + digest.slice(0, 24);
}

/* What restores have left in other systems, as the API shows it. */
import { storedLeftovers } from '@coffer/core-records';
import { schema } from '@coffer/sdk';
import type { Infer } from '@coffer/sdk';
import type { RollbackDeps } from '../rollback-deps.ts';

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

interface Site {
  readonly deps: Pick<RollbackDeps, 'barrier' | 'raft'>;
  readonly records: { readonly awaitsTakeover?: boolean | undefined };
}

/** Yields leftovers with their IDs. Those of the original cluster wait for the takeover: it may still use them. */
export async function* listedLeftovers({ deps, records }: Site): AsyncGenerator<readonly [string, Leftover]> {
  for await (const [id, stored] of storedLeftovers(deps.barrier)) {
    const { createdOn, type, change, namespace, mount, name, details, remedy } = stored;
    if (!records.awaitsTakeover || createdOn === deps.raft.clusterId())
      yield [id, { type, change, namespace, mount, name, details, remedy, restore_time: stored.restore_time }];
  }
}

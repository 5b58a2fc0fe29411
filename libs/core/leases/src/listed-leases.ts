/* A restore lists the leases that it cannot keep. Their credentials count as valid until an operator dismisses them. */
import { LEFTOVERS_PATH, leftoverId, readLeftover, storedLeftovers } from '@coffer/core-records';
import type { ParsingReader, StoredLeftover } from '@coffer/core-records';
import type { NamespaceRef } from '@coffer/sdk';
import { idKey } from './records.ts';

const WARNINGS_MAX = 10;

function warningOf(id: string, { name, details }: StoredLeftover): string {
  const names = Object.keys(details).length > 0 ? ` ${JSON.stringify(details)}` : '';
  return (
    `a restore has lost the lease ${name}, so its credential${names} may still be valid. Remove it in its system, ` +
    `and then run "coffer delete ${LEFTOVERS_PATH}/${id}" (condition: restore-leftovers)`
  );
}

/** Returns the warning for one lease, if it is listed. */
export async function listedWarning(
  reader: ParsingReader,
  namespace: NamespaceRef,
  leaseId: string,
): Promise<string | undefined> {
  const id = leftoverId(idKey(namespace.id, leaseId), leaseId);
  const leftover = await readLeftover(reader, id);
  return leftover && warningOf(id, leftover);
}

/** Returns the first warnings under a prefix, which may be a lease ID. */
export async function listedBelow(reader: ParsingReader, namespace: NamespaceRef, prefix: string): Promise<string[]> {
  const folder = prefix === '' || prefix.endsWith('/') ? prefix : `${prefix}/`;
  const warnings: string[] = [];
  for await (const [id, leftover] of storedLeftovers(reader)) {
    const { type, name } = leftover;
    if (type !== 'lease' || leftover.namespace !== namespace.path) continue;
    if (name !== prefix && !name.startsWith(folder)) continue;
    if (warnings.length === WARNINGS_MAX) return [...warnings, `${LEFTOVERS_PATH} lists more under "${prefix}"`];
    warnings.push(warningOf(id, leftover));
  }
  return warnings;
}

import type { IndexReader } from '../reader.ts';
import { groupAliases, groupByAlias, groupById } from './groups.ts';
import { groupsAbove } from './membership.ts';
import type { StoredGroup } from './records.ts';

/** See `Identity.groupsBeyond`. */
export async function groupsBeyond(
  reader: IndexReader,
  namespaceId: string,
  mountAccessor: string,
  aliasNames: readonly string[],
): Promise<readonly StoredGroup[]> {
  const named = await Promise.all(aliasNames.map((name) => groupByAlias(reader, namespaceId, mountAccessor, name)));
  const own = named.filter((group) => group !== undefined);
  const seen = new Set(own.map(({ id }) => id));
  // A group that the login inherits anyway is no further one.
  await groupsAbove(reader, own, seen);
  const others: StoredGroup[] = [];
  for (const id of await groupAliases.someOfMount(reader, namespaceId, mountAccessor, Number.MAX_SAFE_INTEGER)) {
    const group = seen.has(id) ? undefined : await groupById(reader, id);
    if (group) others.push(group);
    seen.add(id);
  }
  return [...others, ...(await groupsAbove(reader, others, seen))];
}

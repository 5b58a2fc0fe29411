import { mapInSlices } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { listResponse } from '@coffer/sdk';
import type { ListData, ResponseWith } from '@coffer/sdk';

/**
 * A list of ids with what is told of each. What went since the ids were read is left out.
 *
 * @param infoOf undefined for what is not there
 */
export async function listWithInfo<I>(
  ids: readonly string[],
  infoOf: (id: string) => MaybePromise<I | undefined>,
): Promise<ResponseWith<ListData<I>> | undefined> {
  const entries = await mapInSlices(ids, async (id) => {
    const info = await infoOf(id);
    return [id, info] as const;
  });
  const there = entries.flatMap(([id, info]) => (info === undefined ? [] : [[id, info] as const]));
  return listResponse(
    there.map(([id]) => id),
    Object.fromEntries(there),
  );
}

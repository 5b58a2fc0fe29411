import type { MaybePromise } from '@coffer/kernel';
import { listResponse } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { mapInSlices } from './map-in-slices.ts';

/**
 * A list of ids with what is told of each. What went since the ids were read is left out.
 *
 * @param infoOf undefined for what is not there
 */
export async function listWithInfo(
  ids: readonly string[],
  infoOf: (id: string) => MaybePromise<Readonly<Record<string, unknown>> | undefined>,
): Promise<Response | undefined> {
  const entries = await mapInSlices(ids, async (id) => {
    const info = await infoOf(id);
    return [id, info] as const;
  });
  const there = entries.filter(([, info]) => info !== undefined);
  return listResponse(
    there.map(([id]) => id),
    Object.fromEntries(there),
  );
}

import { isDeepStrictEqual } from 'node:util';
import type { ChangeSummary, HeldRequest, Route } from '@coffer/core-api';
import { MountView } from '@coffer/core-records';
import { isCorrupt, parseExactJson } from '@coffer/kernel';
import { coerceFields } from '@coffer/sdk';
import type { SecretChange, WritePreview } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';

export type KeyChanges = NonNullable<ChangeSummary['changes']>;

/** The summary shares a storage entry with the request's data. */
const SUMMARY_LENGTH_MAX = 65_536;

export function previewOf({ path, captures }: Route, held: HeldRequest): WritePreview | undefined {
  if (!path?.preview || !['update', 'patch', 'delete'].includes(held.operation)) return undefined;
  return path.preview(coerceFields(path.fields, captures, held.data, true).values, held);
}

/** Gives objects one kind of prototype, which a strict comparison looks at. */
const reparsed = (value: unknown): unknown => parseExactJson(JSON.stringify(value));

export function compareKeys({ before, after }: SecretChange): KeyChanges {
  const changeOf = (key: string): KeyChanges[number]['change'] => {
    if (!Object.hasOwn(before, key)) return 'added';
    if (!Object.hasOwn(after, key)) return 'removed';
    return isDeepStrictEqual(reparsed(before[key]), reparsed(after[key])) ? 'unchanged' : 'changed';
  };
  return Object.keys({ ...before, ...after })
    .sort()
    .map((key) => ({ key, change: changeOf(key) }));
}

/** See `HeldRequest.summary`. */
export async function summarizeChange(
  tx: Transaction,
  route: Route,
  held: HeldRequest,
  nowMs: number,
): Promise<ChangeSummary> {
  const preview = previewOf(route, held);
  const effect = await preview?.effect(new MountView(tx, route.mount.storagePrefix), nowMs).catch((error: unknown) => {
    // Replacing or deleting a damaged secret is the way to repair it.
    if (isCorrupt(error)) return undefined;
    throw error;
  });
  const names = {
    fields: (preview?.sentKeys ?? Object.keys(held.data)).toSorted(),
    changes: effect && compareKeys(effect),
  };
  const state = { fails: effect?.fails, version: effect?.version, versions: effect?.versions };
  return { ...state, ...(JSON.stringify(names).length > SUMMARY_LENGTH_MAX ? { fields: [] } : names) };
}

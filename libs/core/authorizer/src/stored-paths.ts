import type { Access, Route } from '@coffer/core-api';
import { isCorrupt } from '@coffer/kernel';
import { RequestError, coerceFields } from '@coffer/sdk';
import type { IsLegacy, OtherPath, PathLookup } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';

/** The routes of the core also get the transaction, since their objects lie outside of their mount's view. */
export interface CorePathLookup extends PathLookup {
  readonly transaction: Transaction;
}

/** Runs a route's `storedPaths`. */
export async function lookUpStoredPaths(
  transaction: Transaction,
  route: Route,
  { namespace, operation, data = {} }: Access,
  isLegacy: IsLegacy | undefined,
): Promise<readonly OtherPath[]> {
  const { path, mount, captures } = route;
  if (!path?.storedPaths) return [];
  const lookup: CorePathLookup = { request: { namespace, operation }, view: mount.context.view, transaction };
  try {
    const fields = coerceFields(path.fields, captures, data, true, isLegacy).values;
    return await path.storedPaths(fields, lookup);
  } catch (error) {
    // The pipeline or the handler rejects the same invalid input, and only a caller who is authorized learns of it.
    if (error instanceof RequestError && error.code === 'bad-request') return [];
    // A damaged record has no known name, and deleting it must stay possible.
    if (isCorrupt(error)) return [];
    throw error;
  }
}

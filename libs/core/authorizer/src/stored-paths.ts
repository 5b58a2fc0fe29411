import { setImmediate } from 'node:timers/promises';
import type { Access, Grant, Principal, Route } from '@coffer/core-api';
import { isCorrupt } from '@coffer/kernel';
import { RequestError, coerceFields } from '@coffer/sdk';
import type { OtherPath, PathLookup } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { decide } from './decide.ts';
import { isGrant } from './decision.ts';

/** Deciding this many paths takes a few milliseconds. */
const PATHS_PER_TURN = 2048;

/** The routes of the core also get the transaction, since their objects lie outside of their mount's view. */
export interface CorePathLookup extends PathLookup {
  readonly transaction: Transaction;
}

/** Runs a route's `storedPaths`. */
export async function lookUpStoredPaths(
  transaction: Transaction,
  route: Route,
  { namespace, operation, data = {} }: Access,
): Promise<readonly OtherPath[]> {
  const { path, mount, captures } = route;
  if (!path?.storedPaths) return [];
  const lookup: CorePathLookup = { request: { namespace, operation, data }, view: mount.context.view, transaction };
  try {
    const fields = coerceFields(path.fields, captures, data, true).values;
    return await path.storedPaths(fields, lookup, mount.engine);
  } catch (error) {
    // The pipeline or the handler rejects the same invalid input, and only a caller who is authorized learns of it.
    if (error instanceof RequestError && error.code === 'bad-request') return [];
    // A damaged record has no known name, and deleting it must stay possible.
    if (isCorrupt(error)) return [];
    throw error;
  }
}

/**
 * Returns a part of the paths that leads to the same decision as all of them: a slice that is denied, or else one slice
 * for each distinct set of conditions. A decision cannot yield to the event loop, so this does it between slices.
 */
export async function decisivePaths(
  caller: Principal,
  access: Access,
  paths: readonly OtherPath[],
): Promise<readonly OtherPath[]> {
  if (paths.length <= PATHS_PER_TURN) return paths;
  // Conditions that the request has met already must tell slices apart too.
  const unmet: Access = { ...access, verifiedMfa: undefined, authorizations: undefined };
  const slicesByConditions = new Map<string, readonly OtherPath[]>();
  for (let start = 0; start < paths.length; start += PATHS_PER_TURN) {
    const slice = paths.slice(start, start + PATHS_PER_TURN);
    const decision = decide(caller, { ...unmet, storedPaths: slice });
    if (!isGrant(decision)) return slice;
    slicesByConditions.set(conditionsKey(decision), slice);
    await setImmediate();
  }
  return [...slicesByConditions.values()].flat();
}

function conditionsKey(grant: Grant): string {
  const conditions = grant.effect === 'conditional' ? [grant.mfaMethods, grant.controlGroup] : [];
  return JSON.stringify([grant.policyNamespace?.id, ...conditions]);
}

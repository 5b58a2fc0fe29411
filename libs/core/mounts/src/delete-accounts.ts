import type { LiveMount, PauseSources } from '@coffer/core-api';
import { callEngine, rolesWithAccounts } from '@coffer/core-engine-host';
import { isStaged, pauseOf, takeoverError } from '@coffer/core-records';
import type { Clock } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';

const LIMIT_MS = 60_000;

type Deps = PauseSources & { readonly clock: Clock };

/** The accounts of a staged import still belong to its source. */
export const deletesAccounts = ({ type, entry }: LiveMount): boolean =>
  type.deleteAccounts !== undefined && !isStaged(entry);

/** @throws RequestError `bad-request` if a takeover is pending, and the mount has accounts to delete */
export async function rejectAccountDeletion(deps: Deps, mount: LiveMount): Promise<void> {
  const error = takeoverError(deps, `delete the cloud accounts of "${mount.prefix}"`);
  if (!error || !deletesAccounts(mount)) return;
  const roles = await rolesWithAccounts(mount);
  if (roles.length > 0) throw error;
}

/** @throws RequestError */
async function deleteOrReject(deps: Deps, mount: LiveMount): Promise<void> {
  if (mount.unavailable !== undefined) throw badRequest(mount.unavailable);
  // Where rotations wait, another cluster may be using the same accounts.
  const pause = pauseOf(deps, 'rotation', { entry: mount.entry, isRestored: true });
  if (pause) {
    const roles = await rolesWithAccounts(mount);
    if (roles.length > 0) throw badRequest(`another cluster may still use them (${pause})`);
    return;
  }
  const call = { hook: 'deleteAccounts', limitMs: LIMIT_MS };
  await callEngine(mount, deps.clock, call, (signal) => mount.type.deleteAccounts?.(mount.engine, signal));
}

/**
 * Has a mount that is being disabled delete the accounts that it has created outside.
 *
 * @param force lets the removal go on after a failure
 * @throws RequestError if some remain
 */
export async function deleteAccounts(deps: Deps, mount: LiveMount, force: boolean): Promise<void> {
  if (!deletesAccounts(mount)) return;
  try {
    await deleteOrReject(deps, mount);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const { prefix, context } = mount;
    if (force) return context.log.warn('a forced removal leaves cloud accounts', { reason: error.message });
    throw new RequestError(
      'bad-request',
      `failed to delete the cloud accounts of "${prefix}": ${error.message}; the mount remains and is tainted: ` +
        `disable it again, or leave the accounts by deleting sys/mounts/${prefix} with force=true; to use or fix it ` +
        `first, write tainted=false to sys/mounts/${prefix}tune (condition: mount-tainted)`,
      { cause: error },
    );
  }
}

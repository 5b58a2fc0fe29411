/* Removes what failed requests left behind, and what writes replaced. An item stays stored until that has succeeded. */
import { textOf } from '@coffer/cloud-client';
import { PROPAGATION_MS, accountName } from '@coffer/schedule/google';
import { RequestError, badRequest, defineIntent, defineTask } from '@coffer/sdk';
import type { StorageView } from '@coffer/sdk';
import { storedAccounts } from './account.ts';
import { cleanupId, cleanupItems } from './cleanup-item.ts';
import type { CleanupItem } from './cleanup-item.ts';
import { configOf } from './config.ts';
import type { Gcp } from './gcp.ts';
import { revokeUnusedRoles } from './grants.ts';
import { listKeys } from './lookups.ts';
import { deleteObject } from './service-accounts.ts';

/** Leaves the first attempt to the caller. */
const RETRY_DELAY_MS = 10_000;
const CLOCK_SKEW_MS = 60_000;

/** @returns a check whether the mount uses a key or a service account */
async function usage({ mount: { view } }: Gcp): Promise<(name: string) => boolean> {
  const { key } = await configOf(view);
  const keys = (await storedAccounts(view)).map(({ tokenKey }) => tokenKey?.name);
  const names = new Set([...keys, ...(await storedAccounts(view, ['roleset'])).map(accountName)]);
  return (name) => names.has(name) || (key !== undefined && name.endsWith(`/keys/${key.private_key_id}`));
}

/** Keys have no labels, so one that appeared at the time of the request may be somebody else's: it is only reported. */
async function checkUnconfirmedKey(gcp: Gcp, item: CleanupItem, signal: AbortSignal): Promise<void> {
  const keys = await listKeys(gcp, item.name, signal);
  const isInUse = await usage(gcp);
  const unknown: string[] = [];
  for (const { name, validAfterTime } of keys) {
    const afterMs = Date.parse(textOf(validAfterTime)) - item.createdMs;
    if (afterMs < -CLOCK_SKEW_MS || afterMs > PROPAGATION_MS || isInUse(textOf(name))) continue;
    if (!(await gcp.mount.system.hasLease?.(({ keyName }) => keyName === name))) unknown.push(textOf(name));
  }
  const cause = `the response to a key creation for ${item.name} was lost`;
  if (unknown.length > 0) throw badRequest(`${cause}; unless somebody else created it, delete ${unknown.join(', ')}`);
  if (gcp.isNew(item)) throw badRequest(`${cause}; no key has appeared so far`);
}

async function remove(gcp: Gcp, item: CleanupItem, signal: AbortSignal): Promise<void> {
  // A site that takes over must not still depend on it.
  await gcp.mount.system.replicated?.();
  if (item.type === 'bindings') return revokeUnusedRoles(gcp, item.name, signal);
  if (item.type === 'unconfirmed_key') return checkUnconfirmedKey(gcp, item, signal);
  const isInUse = await usage(gcp);
  if (!isInUse(item.name)) await deleteObject(gcp, item, signal);
}

/** @returns the error, if the item is still pending */
export async function tryCleanup(gcp: Gcp, id: string, signal: AbortSignal): Promise<RequestError | undefined> {
  const { mount } = gcp;
  const item = await cleanupItems.get(mount.view, id);
  if (!item) return undefined;
  try {
    await remove(gcp, item, signal);
    await mount.transact((view) => cancelCleanup(gcp, view, id));
    return undefined;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    await mount.transact(async (view) => {
      if (await cleanupItems.has(view, id)) cleanupItems.put(view, id, { ...item, error: error.message });
    });
    return error;
  }
}

export const cleaningUp = defineTask('cleanup', {
  work: 'maintenance',
  runsInCopy: true,
  async run(gcp: Gcp, id, { signal }): Promise<void> {
    const error = await tryCleanup(gcp, id, signal);
    if (error) throw error;
  },
});

export async function scheduleCleanup(
  { mount }: Gcp,
  view: StorageView,
  item: CleanupItem,
  delayMs = RETRY_DELAY_MS,
  id = cleanupId(item),
): Promise<void> {
  cleanupItems.put(view, id, item);
  await cleaningUp.at(mount, view, id, mount.clock.nowMs() + delayMs);
}

export async function cancelCleanup({ mount }: Gcp, view: StorageView, id: string): Promise<void> {
  cleanupItems.delete(view, id);
  await cleaningUp.cancel(mount, view, id);
}

export const creating = defineIntent('create', {
  async undo(gcp: Gcp, item: CleanupItem): Promise<void> {
    gcp.reserved.delete(item.request ?? '');
    if (!gcp.absent.get(cleanupId(item))) await gcp.mount.transact((view) => scheduleCleanup(gcp, view, item, 0));
  },
});

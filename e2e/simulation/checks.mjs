/**
 * Compares Coffer and the systems around it with the ledger.
 *
 * @import {Entry} from './ledger.mjs'
 * @import {World} from './world/world.mjs'
 */
import assert from 'node:assert/strict';
import { isLocked, unlock } from './features/namespaces.mjs';
import { ENDED } from './ledger.mjs';
import { hasExpired } from './model/expiry.mjs';
import { inTime } from './waiting.mjs';

const CHECKS_AT_ONCE = 16;
const WITHDRAWALS_CHECKED = 6;

/** @param {World} world @param {Entry} entry */
async function checkEntry(world, entry) {
  const tenant = world.tenants.get(entry.namespace);
  if (isLocked(tenant) && entry.kind !== 'lock') return;
  await world.kinds[entry.kind].check?.(tenant, entry);
}

/** @param {World} world @param {Entry[]} entries */
export async function check(world, entries = world.ledger.all()) {
  // Requests that arrive together share their writes to the audit log, and their round to the leader.
  for (let start = 0; start < entries.length; start += CHECKS_AT_ONCE) {
    const checks = entries.slice(start, start + CHECKS_AT_ONCE).map((entry) => checkEntry(world, entry));
    const failure = (await Promise.allSettled(checks)).find(({ status }) => status === 'rejected');
    if (failure) throw failure.reason;
  }
}

/**
 * Checks that the newest withdrawn credentials still fail. By the end of a run most have expired, and fail anyway.
 *
 * @param {World} world
 */
export async function checkWithdrawals(world) {
  const wouldLast = ({ expiry }) => expiry !== undefined && hasExpired(world, expiry) === false;
  await check(world, world.ledger.all({ status: ENDED }).filter(wouldLast).slice(-WITHDRAWALS_CHECKED));
}

/** Whether nothing is in the way of Coffer's background work. @param {World} world */
export const canConverge = (world) => world.disturbances.size === 0 && ![...world.tenants.values()].some(isLocked);

/** Checks what Coffer does in the background. @param {World} world */
export async function converge(world) {
  assert(canConverge(world), 'nothing is in the way of the background work');
  for (const entry of world.ledger.all().filter(({ kind }) => world.kinds[kind].converge)) {
    const tenant = world.tenants.get(entry.namespace);
    await inTime(world, () => world.kinds[entry.kind].converge(tenant, world.ledger.get(entry)));
  }
  world.isSettled = true;
}

/** Ends all disturbances, and checks everything. @param {World} world */
export async function settle(world) {
  await world.heal();
  for (const tenant of world.tenants.values()) await unlock(tenant);
  await converge(world);
  await check(world);
}

/**
 * Runs a hook of each feature for each tenant.
 *
 * @param {World} world
 * @param {'setUp' | 'repair' | 'afterStep' | 'finish'} hook
 */
export async function forEachFeature(world, hook) {
  for (const tenant of world.tenants.values()) for (const feature of world.features) await feature[hook]?.(tenant);
}

/** The checks at the end of a run. @param {World} world */
export async function finish(world) {
  await settle(world);
  await forEachFeature(world, 'finish');
}

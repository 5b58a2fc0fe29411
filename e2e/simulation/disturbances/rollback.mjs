/**
 * What restores, copies, drills and promotions have in common.
 *
 * @import {World} from '../world/world.mjs'
 */
import { check, forEachFeature } from '../checks.mjs';
import { unlock } from '../features/namespaces.mjs';
import { leftoversOf } from '../features/outputs.mjs';
import { Violation, ensure } from '../violation.mjs';
import { SECOND } from '../world/clock.mjs';

/** Ends all disturbances but those that keep the link to the secondary cut. @param {World} world */
export const healAllButLink = (world) =>
  world.heal([...world.disturbances.keys()].filter((name) => !['cut-link', 'abort-switch-over'].includes(name)));

/** @param {World} world @returns {Promise<Set<string>>} the database users and the IDs of the API keys */
export async function outsideNames({ database, tenants }) {
  const ids = [...tenants.values()].flatMap(({ vendor }) => [...(vendor?.keys.keys() ?? [])]);
  return new Set([...(await database.usernames()), ...ids]);
}

/**
 * Notes that production cannot know what a site that is gone has created.
 *
 * @param {World} world
 * @param {Set<string>} before
 * @returns {Promise<Set<string>>} those names
 */
export async function loseNamesSince(world, before) {
  const names = (await outsideNames(world)).difference(before);
  for (const name of names) world.lostNames.add(name);
  return names;
}

/** Runs an action on a site with a copy of the data. Nothing that this site says is judged. @param {World} world */
export async function actOn(world, copy, action) {
  const { site, ledger } = world;
  Object.assign(world, { site: copy, ledger: ledger.copy() });
  try {
    await action();
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
  }
  // Its background work gets its turn.
  await world.clock.skip(2 * SECOND);
  await world.clock.skip(2 * SECOND);
  Object.assign(world, { site, ledger });
}

/**
 * What restores have left in other systems must stay listed.
 *
 * @param {World} world
 * @param {() => Promise<void>} promotion
 */
export async function keepingLeftovers(world, promotion) {
  const before = await leftoversOf(world);
  await promotion();
  const after = await leftoversOf(world);
  const isDropped = (name) => before.includes(`"${name}"`) && !after.includes(`"${name}"`);
  const dropped = [...(await outsideNames(world))].filter(isDropped);
  ensure(dropped.length === 0, 'known', 'leftover', `${dropped.join(', ')} is no longer listed`);
}

/**
 * Follows the runbooks after a rollback or a copy.
 *
 * @param {World} world
 * @param {{isIntact?: boolean}} [options] whether all should be right even before the runbooks
 */
export async function recover(world, { isIntact = false } = {}) {
  world.rollbacks++;
  for (const tenant of world.tenants.values()) await unlock(tenant);
  world.hasJustRolledBack = true;
  if (isIntact) await check(world);
  world.hasJustRolledBack = false;
  await forEachFeature(world, 'repair');
  await check(world);
}

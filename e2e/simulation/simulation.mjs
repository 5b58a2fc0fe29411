/**
 * Runs one sequence of steps in a new world.
 *
 * @import {Step} from './steps.mjs'
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { canConverge, check, checkWithdrawals, converge, finish, forEachFeature } from './checks.mjs';
import { failBack } from './disturbances/failback.mjs';
import { DISTURBANCES } from './disturbances/index.mjs';
import { saveSnapshot } from './disturbances/restores.mjs';
import { ACTIONS, KINDS, featuresFor } from './features/index.mjs';
import { unlock } from './features/namespaces.mjs';
import { canBeginWithin, requireRealSteps } from './steps.mjs';
import { World } from './world/world.mjs';

/** Background work that lagged for longer could be hidden by an expiry. */
const STEPS_BETWEEN_WAITS = 6;
/** A call to another system waits so long for the disturbance that interrupts it. */
const INTERRUPTION_MS = 300;

/**
 * @typedef {object} Result
 * @property {Error} [error]
 * @property {Step[]} replay the steps that bring about the same failure
 * @property {string[]} folders with the logs of a failed run, if they were asked for
 */

/** @param {World} world @param {string} name @param {Step} step */
async function disturb(world, name, step, coverage) {
  const { start, excludes = [], endsWithStep } = DISTURBANCES[name];
  await world.heal([name, ...excludes]);
  world.isSettled = false;
  const end = await start(world, step);
  if (end === undefined || endsWithStep) coverage.happened(name);
  if (end)
    world.disturbances.set(name, { end, stepsLeft: Number(step.lasts ?? 0), startMs: world.clock.monotonicMs() });
}

/**
 * Starts a disturbance within the work: after some turns of the event loop, or at a call to another system.
 *
 * @returns {Promise<boolean>} whether the work went on for so long
 */
async function interrupt(world, { at = 'turn-0' }, work, start) {
  const [unit, count] = at.split('-');
  let disturbance;
  let isOver = false;
  let boundaries = 0;
  world.outside.onBoundary = async () => {
    if (unit !== 'call' || boundaries++ !== Number(count)) return;
    disturbance = Promise.allSettled([start()]);
    await Promise.race([disturbance, world.clock.pause(INTERRUPTION_MS)]);
  };
  const working = Promise.allSettled([work().finally(() => (isOver = true))]);
  for (let turn = 0; unit === 'turn' && turn < Number(count); turn++) await nextTurn();
  if (unit === 'turn' && !isOver) disturbance = Promise.allSettled([start()]);
  const outcomes = await working;
  world.outside.onBoundary = () => undefined;
  const wasWithin = disturbance !== undefined;
  outcomes.push(...(await (disturbance ?? Promise.allSettled([start()]))));
  for (const { status, reason } of outcomes) if (status === 'rejected') throw reason;
  return wasWithin;
}

/** @param {World} world @param {Step} step @returns {Promise<import('./tenant.mjs').Tenant>} ready for the action */
async function tenantFor(world, { name, namespace = '', node = 0 }) {
  const tenant = world.tenants.get(namespace);
  if (!ACTIONS[name].worksWhileLocked) await unlock(tenant);
  tenant.turn = Number(node);
  return tenant;
}

/** @param {World} world @param {Step[]} steps an action, and those that its disturbance surrounds too */
async function act(world, [step, ...further], coverage) {
  const tenant = await tenantFor(world, step);
  const during = DISTURBANCES[step.during];
  if (during?.start) await world.heal([step.during, ...(during.excludes ?? [])]);
  const outcomes = [];
  const perform = async (action, client) => {
    const lasting = [...world.disturbances.keys()];
    outcomes.push({ name: action.name, lasting, outcome: await ACTIONS[action.name].run(client, action) });
  };
  const work = async () => {
    await perform(step, tenant);
    for (const action of further) await perform(action, await tenantFor(world, action));
  };
  let wasWithin = during !== undefined;
  if (!during) await work();
  else if (during.around) await during.around(world, work);
  else wasWithin = await interrupt(world, step, work, () => disturb(world, step.during, step, coverage));
  for (const { name, lasting, outcome } of outcomes)
    coverage.acted(name, outcome, wasWithin ? [...lasting, step.during] : lasting);
}

/** @param {World} world @param {Step[]} group */
async function runGroup(world, group, coverage) {
  const [step] = group;
  const lasting = [...world.disturbances];
  if (Object.hasOwn(ACTIONS, step.name)) await act(world, group, coverage);
  else await disturb(world, step.name, step, coverage);
  const begun = step.during ?? step.name;
  if (DISTURBANCES[begun]?.endsWithStep) await world.heal([begun]);
  await forEachFeature(world, 'afterStep');
  await check(world, world.ledger.takeChanged());
  const expired = lasting.filter(([, disturbance]) => --disturbance.stepsLeft <= 0);
  if (expired.length > 0) await world.heal(expired.map(([name]) => name));
  const met = [...lasting.map(([name]) => name), ...(DISTURBANCES[begun]?.start ? [begun] : [])];
  if (met.some((name) => !world.disturbances.has(name))) await checkWithdrawals(world);
}

/**
 * A disturbance that surrounds an action, such as a copy, also surrounds the plain actions for which it `lasts`.
 *
 * @param {Step[]} steps those that are left
 * @returns {Step[]} the first, with those that run together with it
 */
function firstGroupOf([step, ...rest]) {
  const further = DISTURBANCES[step.during]?.around ? rest.slice(0, Number(step.lasts ?? 0)) : [];
  const end = further.findIndex(({ name, during }) => during || !canBeginWithin(step.during, name));
  return [step, ...(end === -1 ? further : further.slice(0, end))];
}

/**
 * One node is several times as fast as three.
 *
 * @param {Step[]} steps
 * @returns {{nodes: number, namespaces: string[]}}
 */
function placesOf(steps) {
  const needsPeers = ({ name, node, during }) => node !== undefined || DISTURBANCES[during ?? name]?.needsPeers;
  const actions = steps.filter(({ name }) => Object.hasOwn(ACTIONS, name));
  const namespaces = new Set(actions.length > 0 ? actions.map(({ namespace = '' }) => namespace) : ['']);
  return { nodes: steps.some(needsPeers) ? 3 : 1, namespaces: [...namespaces].sort() };
}

/**
 * The set-up depends on all steps, also on those after a failure.
 *
 * @param {Step[]} steps
 * @param {number} started how many
 * @returns {Step[]} those that were started, and the later ones without which the set-up would differ
 */
export function replayOf(steps, started) {
  const setUpOf = (some) => JSON.stringify([placesOf(some), featuresFor(some).map(({ name }) => name)]);
  const replay = steps.slice(0, Math.max(started, 1));
  for (const step of steps.slice(replay.length)) if (setUpOf([...replay, step]) !== setUpOf(replay)) replay.push(step);
  // A disturbance alone implies the root namespace, which hides that an action there is needed.
  return setUpOf(replay) === setUpOf(steps) ? replay : steps;
}

/**
 * @param {Step[]} steps
 * @param {object} options
 * @param {number} options.seed for the servers' randomness
 * @param {import('./coverage.mjs').Coverage} options.coverage
 * @param {boolean} [options.isReal] runs the shipped program and PostgreSQL
 * @param {boolean} [options.keepsLogs] after a failure
 * @param {(step: Step) => void} [options.onStep] called before each
 * @returns {Promise<Result>}
 */
export async function simulate(steps, { seed, coverage, isReal = false, keepsLogs, onStep }) {
  if (isReal) requireRealSteps(steps);
  const world = new World({ seed, isReal, features: featuresFor(steps), kinds: KINDS });
  const result = { replay: steps, folders: [] };
  let started = 0;
  coverage.beginRun();
  try {
    await world.start(placesOf(steps));
    for (const feature of world.features) await feature.setUpCluster?.(world);
    await forEachFeature(world, 'setUp');
    await saveSnapshot(world);
    await check(world, world.ledger.takeChanged());
    let convergedAfter = 0;
    while (started < steps.length) {
      const group = firstGroupOf(steps.slice(started));
      for (const step of group) onStep?.(step);
      started += group.length;
      await runGroup(world, group, coverage);
      if (started - convergedAfter < STEPS_BETWEEN_WAITS || !canConverge(world)) continue;
      await converge(world);
      convergedAfter = started;
    }
    await failBack(world);
    await finish(world);
  } catch (error) {
    Object.assign(result, { error, replay: replayOf(steps, started) });
  }
  await world.stop().catch((error) => (result.error ??= error));
  coverage.steps += started;
  if (result.error && keepsLogs) result.folders = [world.folder, ...world.sites.map(({ cluster }) => cluster.folder)];
  else world.removeFiles();
  return result;
}

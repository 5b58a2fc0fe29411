/** Runs one plan: ordinary work, an event and the checks, step by step. */
import { join } from 'node:path';
import { SeededRandom } from '../../libs/testing/dist/sim/seeded-random.js';
import { serverCommand } from '../harness/program.mjs';
import { releaseOf, latestRelease, serverCommandOf } from '../releases/releases.mjs';
import { incidentResponse, leakToken, logRotation } from './audit-events.mjs';
import { checkAuditLogs, checkRegion, checkSeals, checkState, checkStorage } from './checks.mjs';
import { cutLink, enableSecondary, reconnect } from './link.mjs';
import { clockJump, diskDamage } from './machine-events.mjs';
import { settled } from './nodes.mjs';
import { UPGRADE } from './order.mjs';
import { startsOnPreviousRelease } from './plan.mjs';
import { abortedSwitchover, disaster, drill, failback, issueDrillTokens, switchover } from './replication-events.mjs';
import { keyRotation, rekey, restart, restore, rollingUpgrade, sealMigration, snapshot } from './site-events.mjs';
import { mountMove, namespaceLock, unlockAll } from './tenant-events.mjs';
import { firstWork, work } from './work.mjs';
import { World } from './world.mjs';

/** @type {Record<string, (world: World, variant: string, random: SeededRandom) => Promise<void>>} */
const ACTIONS = {
  restart,
  [UPGRADE]: rollingUpgrade,
  'key-rotation': keyRotation,
  rekey,
  'seal-migration': sealMigration,
  snapshot,
  restore,
  async 'cut-link'(world) {
    if (world.isCut) await reconnect(world);
    await cutLink(world);
  },
  switchover,
  'aborted-switchover': abortedSwitchover,
  disaster,
  failback,
  drill,
  'log-rotation': logRotation,
  'namespace-lock': namespaceLock,
  'mount-move': mountMove,
  'incident-response': incidentResponse,
  'disk-damage': diskDamage,
  'clock-jump': clockJump,
};

/** The link stays as these leave it, at least through the next event. */
const DISCONNECTING = ['cut-link', 'aborted-switchover', 'drill'];

const programOf = async (release) => ({ command: await serverCommandOf(release), format: release.format });

async function setUp(world) {
  await Promise.all(world.sites.map(settled));
  const [root, ...tenants] = world.tenants();
  await root.once('POST', 'sys/audit/file', {
    type: 'file',
    options: { file_path: join(world.auditFolder, 'audit.log') },
  });
  await root.once('POST', 'sys/audit/deletions', {
    type: 'file',
    options: { file_path: join(world.auditFolder, 'deletions.log'), filter: 'operation == delete' },
  });
  for (const { namespace } of tenants) await root.once('POST', `sys/namespaces/${namespace}`);
  await Promise.all(world.tenants().map((tenant) => tenant.setUp()));
  await firstWork(world.tenants(), new SeededRandom(world.plan.seed));
  for (const tenant of tenants) await leakToken(tenant);
  await enableSecondary(world);
  await world.sync.setUp();
  await snapshot(world, 'primary');
}

/** Such an event has checked the site's seal itself. */
const endsWithRestart = (world, site, { event, variant }) =>
  event === UPGRADE || (['restart', 'seal-migration'].includes(event) && site === world.siteOf(variant));

async function runStep(world, { event, variant, prolongs, seed }, isLast) {
  const random = new SeededRandom(seed);
  const [forWork, forEvent] = [random.fork(), random.fork()];
  await work(world, forWork);
  await ACTIONS[event](world, variant, forEvent);
  if (event !== 'namespace-lock') await unlockAll(world);
  if (world.otherRole === 'drill') {
    await work(world, random, world.other);
    await issueDrillTokens(world, random);
  }
  await world.sync.change();
  await checkSeals(world.sites.filter((site) => !endsWithRestart(world, site, { event, variant })));
  await checkState(world);
  await world.sync.check(event, variant);
  // A disaster would lose writes of the previous release, which does not report them all.
  const staysDisconnected = DISCONNECTING.includes(event) || (prolongs && event !== UPGRADE);
  if (!world.replica || (staysDisconnected && !isLast)) return;
  await reconnect(world);
  await checkState(world);
}

/**
 * @param {import('./plan.mjs').Plan} plan
 * @param {object} options
 * @param {string} [options.release] the commit of a release to test in the place of this build
 * @param {boolean} [options.keepsLogs] after a failure
 * @param {(step: import('./plan.mjs').Step) => void} [options.onStep] called after each step that passed
 * @returns {Promise<{error: Error, rule: string, steps: import('./plan.mjs').Step[], folder: string} | undefined>} the failure, with
 *   the steps that were started
 */
export async function runLifetime(plan, { release, keepsLogs = true, onStep } = {}) {
  const subject = release ? await programOf(releaseOf(release)) : { command: serverCommand(), format: Infinity };
  const first = !release && startsOnPreviousRelease(plan) ? await programOf(latestRelease) : subject;
  const world = new World(plan, subject);
  const steps = [];
  let failure;
  try {
    await world.start(first);
    await setUp(world);
    for (const step of plan.steps) {
      steps.push(step);
      await runStep(world, step, step === plan.steps.at(-1));
      onStep?.(step);
    }
    await checkAuditLogs(world);
    await checkRegion(world);
    for (const site of [...world.sites, world.region]) if (site) await checkStorage(site);
  } catch (error) {
    failure = { error, rule: error.rule ?? error.message.split(':')[0], steps, folder: world.folder };
  }
  await world.stop(keepsLogs && failure !== undefined);
  return failure;
}

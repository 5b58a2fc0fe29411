/**
 * Snapshots, their restore, and their copy in another cluster.
 *
 * @import {World} from '../world/world.mjs'
 */
import { eventually } from '../../harness/program.mjs';
import { restore as upload, save } from '../../harness/snapshots.mjs';
import { check, settle } from '../checks.mjs';
import { unlock } from '../features/namespaces.mjs';
import { ENDED, UNKNOWN } from '../ledger.mjs';
import { ensure } from '../violation.mjs';
import { NODE_FAULT_NAMES, kill, untilWhole } from './nodes.mjs';
import { followRestoredPrimary } from './replication.mjs';
import { actOn, loseNamesSince, outsideNames, recover } from './rollback.mjs';

/** @param {World} world */
export async function saveSnapshot(world) {
  const { site } = world;
  const archive = await eventually('a snapshot is saved', async () => save(site.cluster, await site.leader()));
  const { mode } = await eventually('the replication status is read', () => site.status());
  world.backup = { archive, ledger: world.ledger.copy(), wasRestored: false, isReplicated: mode !== 'disabled' };
}

/** Follows the error of a restore that would lose newer keys: it disables their mounts. @param {World} world */
async function disableMountsOf(world, keys) {
  for (const tenant of world.tenants.values()) await unlock(tenant);
  for (const { namespace, mount } of keys)
    await world.site.must('DELETE', `${namespace}sys/mounts/${mount.slice(0, -1)}`);
}

/** @param {World} world @returns {Promise<{status: number, text: string, detail?: object}>} */
async function send(world, site, options) {
  const headers = { 'X-Coffer-Details': 'true' };
  const response = await upload(site.cluster, await site.leader(), world.backup.archive, { ...options, headers });
  return { ...response, detail: response.status === 400 ? JSON.parse(response.text).details?.[0] : undefined };
}

/** Forces a restore that was rejected, and checks that the rejection had a reason. @param {World} world */
async function force(world, site, options, rejection) {
  // The backup is always from the present history. Another site cannot tell that if it was restored before, or if it
  // is from before replication was enabled.
  const { wasRestored, isReplicated } = world.backup;
  const mayBeUnknown = wasRestored || (!isReplicated && (await site.status()).mode !== 'disabled');
  ensure(rejection.detail.is_ancestor || mayBeUnknown, 'available', 'restore', rejection.text);
  const response = await send(world, site, { ...options, force: true });
  const isComplete = response.status === 200 && JSON.parse(response.text).data.complete;
  ensure(!isComplete, 'available', 'restore', `it is complete if it is forced, but was rejected: ${rejection.text}`);
  return response;
}

/** @param {World} world @returns {Promise<{text: string}>} the response, which may be empty */
function restoreOn(world, site, options) {
  return eventually(`${site.name} restores a snapshot`, async () => {
    const first = await send(world, site, options);
    const needsForce = first.detail?.type === 'restore-needs-force';
    const { status, text, detail } = needsForce ? await force(world, site, options, first) : first;
    if (status < 300) return { text };
    const keys = detail?.type === 'restore-loses-secrets' ? detail.objects.filter(({ type }) => type === 'key') : [];
    if (keys.length > 0) await disableMountsOf(world, keys);
    else ensure(status >= 500, 'available', 'restore', `${status} ${text}`);
    throw new Error(`${status} ${text}`);
  });
}

/** @param {World} world @returns {Promise<() => Promise<void>>} what follows it once no action is in flight */
async function restore(world) {
  await world.heal();
  const { text } = await restoreOn(world, world.site, { query: '?repeat_revocations=true' });
  world.restores++;
  world.backup.wasRestored = true;
  return () => concludeRestore(world, JSON.parse(text).data.complete);
}

/** @param {World} world @param {boolean} isComplete */
async function concludeRestore(world, isComplete) {
  const { site, backup, kinds } = world;
  world.ledger = world.ledger.rolledBackTo(backup.ledger, (now, before) => {
    const { afterRestore = () => before } = kinds[now.kind];
    const entry = afterRestore(now, before, isComplete);
    const mayBeBack = !isComplete && entry?.status === ENDED && ['token', 'grant', 'certificate'].includes(now.kind);
    return mayBeBack ? { ...entry, status: UNKNOWN } : entry;
  });
  await untilWhole(site);
  await followRestoredPrimary(world);
  await check(world, world.ledger.all({ kind: 'lock' }));
  await recover(world, { isIntact: isComplete });
}

/** Runs an action in a second cluster that has restored a new snapshot. @param {World} world */
async function runInCopy(world, action) {
  await settle(world);
  const { site, backup } = world;
  await saveSnapshot(world);
  const names = await outsideNames(world);
  const copy = await world.startSite(1, site.sealKey);
  await restoreOn(world, copy, { force: true });
  world.backup = backup;
  Object.assign(copy.cluster, { keys: site.cluster.keys, token: site.cluster.token });
  if (!site.sealKey) {
    await eventually('the copy seals itself', async () => (await copy.must('GET', 'sys/seal-status')).sealed);
    await copy.cluster.unseal(copy.nodes[0]);
  }
  await copy.cluster.ready();
  await actOn(world, copy, action);
  await kill(world, copy.nodes);
  await loseNamesSince(world, names);
  await recover(world, { isIntact: true });
}

/** @type {Record<string, import('./index.mjs').Disturbance>} */
export const RESTORES = {
  'save-snapshot': { weight: 1, isRoutine: true, excludes: [...NODE_FAULT_NAMES, 'fill-disk'], start: saveSnapshot },
  restore: {
    weight: 1,
    canInterrupt: true,
    // The ledger has the same entries after each of these, whichever came first.
    within: ['rotate-root', 'rotate-role', 'rotate-api-key'],
    endsWithStep: true,
    start: restore,
  },
  copy: { weight: 0.5, around: runInCopy },
};

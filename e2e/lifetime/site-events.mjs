/**
 * The events within one site: restarts, upgrades, keys, seals and backups.
 *
 * @typedef {import('./world.mjs').World} World
 */
import { DR, caughtUp, staticSeal } from '../harness/sites.mjs';
import { restore as upload, save } from '../harness/snapshots.mjs';
import { eventually } from '../harness/program.mjs';
import { checkState } from './checks.mjs';
import { Client } from './client.mjs';
import { confirmPrimary, recoverSecondary, setStrict } from './link.mjs';
import { discardLostWrites } from './lost-writes.mjs';
import { restartNode, sealStatus, sealTypeOf, settled, standbysFirst, startAllNodes } from './nodes.mjs';
import { unlockAll } from './tenant-events.mjs';
import { ensure } from './violation.mjs';
import { unlessUnconfirmed, work } from './work.mjs';
import { newSealKey } from './world.mjs';

/** @param {World} world @param {string} variant */
export async function restart(world, variant) {
  const site = world.siteOf(variant);
  if (variant === 'active-node') return restartNode(site, await site.leader());
  await site.kill();
  await startAllNodes(site);
  await confirmPrimary(world);
}

/** Site by site, with work while each runs both releases. @param {World} world */
async function rollOut(world, sites, program, holdsFormat, random) {
  for (const site of sites) {
    site.cluster.command = world.commandOf(program);
    for (const node of site.nodes) node.env = { ...node.env, COFFER_HOLD_DATA_FORMAT: String(holdsFormat) };
    const [first, ...others] = await standbysFirst(site);
    await restartNode(site, first, { signal: 'SIGTERM' });
    await work(world, random);
    for (const node of others) await restartNode(site, node, { signal: 'SIGTERM' });
    site.program = program;
  }
}

/** The secondary first. With `rollback`, a first attempt is undone. @param {World} world @param {string} variant */
export async function rollingUpgrade(world, variant, random) {
  const { sites, subject } = world;
  const previous = world.primary.program;
  const rollsBack = variant === 'rollback' && previous !== subject;
  if (rollsBack) {
    await rollOut(world, sites.toReversed(), subject, true, random);
    await work(world, random);
    await rollOut(world, sites, previous, true, random);
    await checkState(world);
  }
  // Finalizing needs both sites. Without the hold, the format rises once they meet.
  const finalizes = rollsBack && world.isConnected;
  await rollOut(world, sites.toReversed(), subject, finalizes, random);
  if (finalizes)
    await eventually('the upgrade is finalized', () =>
      world.primary.must('PUT', 'sys/upgrade/finalize').then(() => true),
    );
  for (const site of world.sites)
    if ((await new Client(site).request('GET', `${DR}/secondary/lost-writes`)).status === 200)
      await discardLostWrites(site);
}

/** @param {World} world */
export async function keyRotation(world) {
  for (const path of ['sys/rotate', 'sys/rotate/batch-token-key'])
    await unlessUnconfirmed(() => world.tenant().write(path));
}

/** The new share takes effect only once it is verified, so a lost response loses no key. @param {World} world @param {string} variant */
export async function rekey(world, variant) {
  const site = world.siteOf(variant);
  const path = site.sealKey ? 'sys/rekey-recovery-key' : 'sys/rekey';
  let [current] = site.cluster.keys;
  let pending;
  await eventually(`site ${site.name} is rekeyed`, async () => {
    await site.must('DELETE', `${path}/init`);
    const { nonce } = await site.must('PUT', `${path}/init`, {
      secret_shares: 1,
      secret_threshold: 1,
      require_verification: true,
    });
    const { status, body } = await site.request('PUT', `${path}/update`, { nonce, key: current });
    if (status === 400 && pending) [current, pending] = [pending, current];
    if (status !== 200) throw new Error(JSON.stringify(body));
    [pending] = body.keys_base64;
    return (await site.must('PUT', `${path}/verify`, { nonce: body.verification_nonce, key: pending })).complete;
  });
  site.cluster.keys = [pending];
}

function configureSeal({ cluster }, settings) {
  cluster.settings = settings;
  for (const node of cluster.nodes) cluster.configure(node);
}

/** From Shamir to a new static key, or back. @param {World} world @param {string} variant */
export async function sealMigration(world, variant) {
  const site = world.siteOf(variant);
  const formerKey = site.sealKey;
  site.sealKey = formerKey ? undefined : newSealKey();
  configureSeal(site, formerKey ? staticSeal(formerKey, '  disabled = "true"\n') : staticSeal(site.sealKey));
  const [first, second, last] = await standbysFirst(site);
  for (const node of [first, second]) await restartNode(site, node, { signal: 'SIGTERM', migrate: true });
  await eventually(`site ${site.name} migrates its seal`, async () => {
    if ((await site.leader()) === last) await site.must('PUT', 'sys/step-down', undefined, { node: last });
    const states = await Promise.all([first, second].map((node) => sealStatus(site, node)));
    return states.every(({ type, migration }) => type === sealTypeOf(site) && !migration);
  });
  await restartNode(site, last, { signal: 'SIGTERM' });
  if (formerKey) configureSeal(site, '');
}

/** The secondary saves it only while it is up to date. @param {World} world @param {string} variant */
export async function snapshot(world, variant) {
  const site = world.isConnected ? world.siteOf(variant) : world.primary;
  if (site !== world.primary) await caughtUp(world.primary, site);
  const archive = await eventually(`site ${site.name} saves a snapshot`, async () =>
    save(site.cluster, await site.leader()),
  );
  world.backup = { archive, ledger: world.ledger.backup() };
}

async function restoreOn(site, { archive }) {
  // The ledger takes a restore for an exact rollback, after which the site does all its work.
  const query = site.program.format < 8 ? '' : '?repeat_revocations=false&take_over=true';
  await eventually(`site ${site.name} restores a snapshot`, async () => {
    const { status, text } = await upload(site.cluster, await site.leader(), archive, { query });
    if (status === 204) return true;
    ensure(status >= 500, 'a site restores the backups of its replication set', `site ${site.name}: ${status} ${text}`);
    throw new Error(`${status} ${text}`);
  });
  await settled(site);
}

/** Restores the latest backup, whichever site saved it. @param {World} world @param {string} variant */
export async function restore(world, variant) {
  const { replica, loss } = world;
  if (variant === 'drill-or-primary' && world.otherRole === 'drill') {
    await restoreOn(world.other, replica.backup);
    replica.ledger = replica.ledger.afterRestore(replica.backup.ledger);
    return;
  }
  await restoreOn(world.primary, world.backup);
  world.ledger = world.ledger.afterRestore(world.backup.ledger);
  if (loss) loss.wasRestored = true;
  else if (replica) replica.isDiverged = true;
  else await recoverSecondary(world);
  await confirmPrimary(world);
  // The runbook resets the passwords, which a strict primary declines without a secondary.
  const { mayBeUnconfirmed } = world.tenant();
  if (mayBeUnconfirmed) await setStrict(world, false);
  await unlockAll(world);
  for (const tenant of world.tenants()) {
    await tenant.resetRootPassword();
    await tenant.rotateStaticRole();
  }
  if (mayBeUnconfirmed) await setStrict(world, true);
}

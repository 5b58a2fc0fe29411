/**
 * The events that change a site's role, as docs/operations/replication.md describes them.
 *
 * @import {Site} from '../../harness/sites.mjs'
 * @import {World} from '../world/world.mjs'
 */
import { eventually } from '../../harness/program.mjs';
import { DR, caughtUp } from '../../harness/sites.mjs';
import { check, settle } from '../checks.mjs';
import { VALID, inDoubt } from '../ledger.mjs';
import { ensure } from '../violation.mjs';
import { runInDrill } from './drill.mjs';
import { discardLostWrites, failBack } from './failback.mjs';
import { cutLink, linkSecondary, sever } from './link.mjs';
import { lostCredentials } from './lost-writes.mjs';
import { kill } from './nodes.mjs';
import { healAllButLink, keepingLeftovers, loseNamesSince, outsideNames, recover } from './rollback.mjs';

/** In real time and in each direction. A write that did not wait for the secondary is then still on its way. */
const LINK_DELAY_MS = 15;

/** The last write of each waits for the secondary, by the table in the manual. */
const WAITING_ACTIONS = [
  ...['revoke-token', 'revoke-lease', 'revoke-certificate', 'withdraw', 'lock-namespace'],
  ...['write-policy', 'delete-policy', 'set-membership', 'disable-entity', 'delete-user', 'replace-password'],
  ...['delete-secret', 'get-credentials', 'rotate-root', 'rotate-role', 'retire-transit-keys'],
];

/** It is rejected until the site notices that the primary is gone. @returns no fields if the response was lost */
const promote = (site) =>
  eventually(`${site.name} is promoted`, async () =>
    (await site.status()).mode === 'primary' ? {} : (await site.must('POST', `${DR}/secondary/promote`)).data,
  );

/** @param {Site} site */
const handOver = (site) =>
  eventually(`${site.name} hands over`, async () => (await site.must('POST', `${DR}/primary/demote`)).data.handed_over);

/** Promotes the secondary of a site that is down. @param {World} world */
async function takeOver(world) {
  Object.assign(world, { site: world.secondary, secondary: undefined });
  const { lossless } = await promote(world.site);
  ensure(!lossless, 'verdict', 'promotion', 'it is lossless without a handover');
}

/** Replication is asynchronous, so all since the cut of the link is lost, or may be. @param {World} world */
async function disaster(world, { 'lost-site': fate }) {
  await healAllButLink(world);
  const endCut = world.replica ? undefined : await cutLink(world);
  const { site, ledger, replica, restores } = world;
  const { site_id: id } = await site.status();
  let lostNames;
  await keepingLeftovers(world, async () => {
    await kill(world, site.nodes);
    lostNames = await loseNamesSince(world, replica.names);
    world.backup = replica.backup;
    world.ledger = ledger.rolledBackTo(replica.ledger, (now, before) => {
      const { afterDisaster = () => before } = world.kinds[now.kind];
      return afterDisaster(now, before);
    });
    await (endCut?.() ?? world.heal());
    await takeOver(world);
  });
  async function revokeSite() {
    await world.operator.write(`${DR}/primary/revoke-secondary`, { id });
    world.loss = undefined;
  }
  if (fate === 'revoked') await revokeSite();
  else {
    const ledgers = { lost: ledger, shared: replica.ledger, promoted: world.ledger.copy() };
    world.loss = { site, revokeSite, ledgers, restores, credentials: await lostCredentials(world, lostNames) };
  }
  await recover(world);
}

/** A disaster loses the action's writes, and the failback follows. Random steps rarely line up like this. */
async function loseWrites(world, action) {
  const end = await cutLink(world);
  world.disturbances.set('cut-link', { end, stepsLeft: 0, startMs: world.clock.monotonicMs() });
  await action();
  world.isSettled = false;
  await disaster(world, { 'lost-site': 'returns' });
  await failBack(world);
}

/**
 * Loses a `strict` primary as soon as it has acknowledged the action, all of which must survive.
 *
 * @param {World} world
 */
async function strictDisaster(world, action) {
  await settle(world);
  await linkSecondary(world);
  const { site, secondary } = world;
  const balancers = [site.balancer, secondary.balancer];
  const { site_id: id } = await site.status();
  // Only new connections get the delay.
  for (const balancer of balancers) {
    balancer.delayMs = LINK_DELAY_MS;
    balancer.cut();
    balancer.heal();
  }
  await world.operator.write(`${DR}/config`, { strict: true });
  await caughtUp(site, secondary);
  await keepingLeftovers(world, async () => {
    const shared = world.ledger.copy();
    await action();
    const endCut = sever(world, new Set());
    await kill(world, site.nodes);
    // A login does not wait.
    for (const token of world.ledger.all({ kind: 'token', status: VALID }))
      if (!shared.get(token)) world.ledger.record(inDoubt(token));
    secondary.balancer.delayMs = 0;
    endCut();
    await takeOver(world);
  });
  await world.operator.write(`${DR}/primary/revoke-secondary`, { id });
  await check(world, world.ledger.all({ kind: 'lock' }));
  await recover(world, { isIntact: true });
}

/** @param {World} world */
async function switchOver(world) {
  await linkSecondary(world);
  const { site, secondary } = world;
  await keepingLeftovers(world, async () => {
    await handOver(site);
    const { data_loss: loss, lossless } = await promote(secondary);
    ensure(loss !== 'certain', 'verdict', 'promotion', 'a loss is reported after a handover');
    Object.assign(world, { site: secondary, secondary: site });
    // If the demoted site confirms too slowly, the promotion pauses sync.
    if (!lossless) await world.operator.write('sys/sync/resume', { overwrite: true });
  });
}

/** The primary is demoted, and promoted again. A link that is cut already stays so. @param {World} world */
async function abortSwitchOver(world, { link }) {
  await healAllButLink(world);
  const { site } = world;
  let endCut;
  if (link === 'cut-before' && !world.replica) endCut = await cutLink(world);
  if (world.replica) await site.must('POST', `${DR}/primary/demote`, { timeout: 0 });
  else {
    const names = await outsideNames(world);
    await linkSecondary(world);
    await handOver(site);
    if (link === 'cut-after') endCut = sever(world, names);
  }
  const { lossless } = await promote(site);
  // A site that cannot reach the other does not know whether that one has served meanwhile, so it pauses sync.
  if (!lossless) await world.operator.write('sys/sync/resume', { overwrite: true });
  await check(world);
  return endCut;
}

/** A secondary keeps its newer copy until it is told to follow. @param {World} world */
export async function followRestoredPrimary({ site, secondary }) {
  if (!secondary) return;
  await secondary.until('the secondary reports that it has diverged', ({ diverged }) => diverged);
  await eventually('the secondary follows', async () => {
    if ((await secondary.status()).diverged) await secondary.must('POST', 'sys/replication/recover');
    return true;
  });
  await caughtUp(site, secondary);
  await discardLostWrites(secondary);
}

/** @type {Record<string, import('./index.mjs').Disturbance>} */
export const REPLICATION_EVENTS = {
  'cut-link': { weight: 1, start: cutLink },
  'switch-over': { weight: 0.5, start: switchOver },
  'abort-switch-over': { args: { link: ['up', 'cut-before', 'cut-after'] }, weight: 0.5, start: abortSwitchOver },
  disaster: { args: { 'lost-site': ['revoked', 'returns'] }, weight: 0.5, start: disaster },
  'strict-disaster': { weight: 0.5, within: WAITING_ACTIONS, around: strictDisaster },
  failback: { weight: 0.5, start: failBack },
  'lose-writes': { weight: 0.5, around: loseWrites },
  drill: { weight: 0.5, around: runInDrill },
};

/**
 * The return of a site that a disaster has replaced, as docs/operations/lost-writes.md describes it.
 *
 * @import {Site} from '../../harness/sites.mjs'
 * @import {World} from '../world/world.mjs'
 */
import { eventually } from '../../harness/program.mjs';
import { DR, caughtUp } from '../../harness/sites.mjs';
import { check } from '../checks.mjs';
import { describeResponse } from '../client.mjs';
import { runCommand } from '../command-line.mjs';
import { unlock } from '../features/namespaces.mjs';
import { ensure } from '../violation.mjs';
import { checkReport, doubtBatchTokens, lostChanges, lostCiphertexts } from './lost-writes.mjs';
import { restartSite, startSite } from './nodes.mjs';

const REPORT = `${DR}/secondary/lost-writes`;

/** The operator has dealt with the report, which would otherwise carry over into the next one. @param {Site} site */
export async function discardLostWrites(site) {
  const response = await site.request('DELETE', `${REPORT}/all`);
  ensure(response.status < 300 || response.status === 404, 'available', 'lost-writes', describeResponse(response));
}

/** @param {World} world @param {Site} lost */
async function rejoin(world, lost) {
  const { site } = world;
  await startSite(world, lost);
  await eventually(`${lost.name} is fenced`, async () => {
    ensure((await site.status()).mode === 'primary', 'available', 'failback', `${lost.name} has fenced production`);
    return (await lost.status()).fenced;
  });
  await eventually(`${lost.name} follows`, () => lost.must('POST', `${DR}/secondary/update-primary`).then(() => true));
  await caughtUp(site, lost);
  world.secondary = lost;
}

/** @param {World} world @returns {Promise<object | undefined>} nothing if the site has lost no write */
async function readReport(world) {
  const response = await world.secondary.request('GET', REPORT);
  world.outputs.push({ source: 'the lost writes', text: JSON.stringify(response.body) });
  ensure([200, 404].includes(response.status), 'available', 'lost-writes', describeResponse(response));
  return response.body.data;
}

/** The command exits with 2 while the report has anything left for the operator. @param {World} world */
async function repeatRevocations({ site, secondary, operator }) {
  const words = ['operator', 'replication', 'repeat-revocations', '-yes', '-format=json', site.nodes[0].url];
  const { output } = await runCommand(words, { url: secondary.nodes[0].url, namespace: '', token: operator.token });
  const json = /^\{$.*^\}$/ms.exec(output);
  ensure(json, 'available', 'repeat-revocations', output);
  const { failed } = JSON.parse(json[0]);
  ensure(failed.length === 0, 'available', 'repeat-revocations', JSON.stringify(failed));
}

/**
 * A repeated lock would block the operator's other requests, so it is checked and lifted first.
 *
 * @param {World} world
 */
async function recordRepetition(world, changes) {
  const [locks, others] = [true, false].map((isLock) => changes.filter(({ kind }) => (kind === 'lock') === isLock));
  for (const { record } of locks) await record();
  await check(world, world.ledger.all({ kind: 'lock' }));
  for (const tenant of world.tenants.values()) await unlock(tenant);
  for (const { record } of others) await record?.();
}

/** The lost site becomes the secondary. Without such a site, it returns false. @param {World} world */
export async function failBack(world) {
  const { loss } = world;
  if (!loss) return false;
  world.loss = undefined;
  await world.heal();
  for (const tenant of world.tenants.values()) await unlock(tenant);
  await rejoin(world, loss.site);

  const report = await readReport(world);
  const isComplete = report?.complete ?? true;
  const wasRestored = world.restores > loss.restores;
  ensure(isComplete || wasRestored, 'available', 'lost-writes', `it is incomplete: ${report?.incomplete_reasons}`);
  const changes = lostChanges(world, loss);
  if (isComplete)
    checkReport(report?.objects ?? [], [...changes, ...loss.credentials, ...(await lostCiphertexts(world, loss))]);
  if (report) await repeatRevocations(world);
  if (isComplete) await recordRepetition(world, changes);
  else doubtBatchTokens(world);

  await discardLostWrites(loss.site);
  // It has the primary's data now, and must still have its own seal.
  await restartSite(world, loss.site);
  await caughtUp(world.site, loss.site);
  await check(world);
}

/**
 * The events that change a site's role, as docs/operations/replication.md describes them.
 *
 * @typedef {import('./world.mjs').World} World
 */
import { DR } from '../harness/sites.mjs';
import { eventually } from '../harness/program.mjs';
import { createToken, tokenWorks } from './access.mjs';
import { RIGHT_PRIMARY } from './checks.mjs';
import { Client } from './client.mjs';
import { idOf } from './ledger.mjs';
import { cutLink, enableSecondary, freezeReplica, reconnect, resumeReplication, setCut, setStrict } from './link.mjs';
import { settleLostWrites } from './lost-writes.mjs';
import { settled, startAllNodes } from './nodes.mjs';
import { unlockAll } from './tenant-events.mjs';
import { ensure } from './violation.mjs';
import { work } from './work.mjs';

/** It is rejected until the site notices that the primary is gone. @returns no fields if the response was lost */
const promote = (site) =>
  eventually(`site ${site.name} is promoted`, async () =>
    (await site.status()).mode === 'primary' ? {} : (await site.must('POST', `${DR}/secondary/promote`)).data,
  );

const demote = async (site, timeout) => (await new Client(site).write(`${DR}/primary/demote`, { timeout })).data;

const handOver = (site) => eventually(`site ${site.name} hands over`, async () => (await demote(site, 30)).handed_over);

/** @param {World} world */
export async function switchover(world) {
  await reconnect(world);
  await world.other.until(
    'the secondary is ready',
    (status) => status.ready_to_promote && status.state === 'stream-wals',
  );
  await handOver(world.primary);
  const { lossless, data_loss: loss } = await promote(world.other);
  ensure(loss !== 'certain', 'lossless is accurate', 'a loss is reported after a handover');
  world.swapRoles();
  // If the demoted site confirms too slowly, the promotion turns strict off.
  if (!lossless) await setStrict(world, world.plan.strict);
}

/** The primary is demoted, and promoted again. @param {World} world @param {string} variant */
export async function abortedSwitchover(world, variant) {
  if (world.otherRole === 'drill') await reconnect(world);
  if (variant === 'cut-before') await cutLink(world);
  if (world.isCut) {
    // The operator tries twice.
    await demote(world.primary, 0);
    await promote(world.primary);
    await demote(world.primary, 0);
  } else {
    if (variant === 'cut-after') await freezeReplica(world);
    await handOver(world.primary);
    setCut(world, variant === 'cut-after');
  }
  await promote(world.primary);
  await setStrict(world, world.plan.strict);
}

/** @param {World} world @param {string} variant */
export async function disaster(world, variant, random) {
  if (variant === 'cut-before' && world.runsSubject(world.primary)) {
    await cutLink(world);
    await work(world, random);
  }
  await freezeReplica(world);
  await world.primary.kill();
  const { replica } = world;
  const wasDrill = world.otherRole === 'drill';
  const { ledger, lost } = (wasDrill ? world.ledger.backup() : world.ledger).afterDisaster(replica.ledger);
  world.swapRoles();
  // Later backups may need an encryption key that the secondary never received.
  Object.assign(world, { ledger, backup: replica.backup, replica: undefined, otherRole: 'lost', isStrict: false });
  world.loss = { lost, wasDrill, replica: replica.ledger, wasRestored: replica.isDiverged };
  setCut(world, false);
  if (wasDrill) {
    await new Client(world.primary).write(`${DR}/resume`);
    world.drillTokens = world.drillTokens.filter(({ drill }) => drill !== replica);
  } else {
    const { lossless } = await promote(world.primary);
    ensure(!lossless || lost.length === 0, 'lossless is accurate', `it is true without ${lost.map(idOf).join(', ')}`);
  }
  // Clients cannot wait for the report. The failback checks that it names each password that is reset here.
  await unlockAll(world);
  for (const { kind, namespace } of lost)
    if (kind === 'root-password') await world.tenant(namespace).resetRootPassword();
  for (const { kind, namespace } of lost)
    if (kind === 'static-password') await world.tenant(namespace).rotateStaticRole();
}

/** A former drill cannot fence the lost site, so that site returns empty. */
async function replaceLostSite(world) {
  const { name, sealKey } = world.other;
  await world.other.stop();
  world.other = await world.startSite(name, world.primary.program, sealKey);
  await settled(world.other);
  await enableSecondary(world);
}

async function rejoinLostSite(world) {
  const { primary, other } = world;
  other.program = primary.program;
  other.cluster.command = primary.cluster.command;
  await startAllNodes(other);
  await eventually(`${RIGHT_PRIMARY}: the returning site is fenced`, async () => {
    ensure(
      (await primary.status()).mode === 'primary',
      RIGHT_PRIMARY,
      `the returning site ${other.name} has fenced production`,
    );
    const status = await other.status();
    if (!status.fenced) throw new Error(JSON.stringify(status));
    return true;
  });
  await new Client(other).once('POST', `${DR}/secondary/update-primary`);
  await resumeReplication(world);
  await settleLostWrites(world);
}

/** @param {World} world @param {string} variant */
export async function failback(world, variant) {
  await (world.loss.wasDrill ? replaceLostSite(world) : rejoinLostSite(world));
  world.loss = undefined;
  if (variant === 'switch-back') await switchover(world);
}

/** @param {World} world */
export async function drill(world) {
  if (world.otherRole === 'drill') await reconnect(world);
  await setStrict(world, false);
  await freezeReplica(world);
  await new Client(world.other).write(`${DR}/secondary/disable`);
  world.otherRole = 'drill';
  await eventually('the drill serves', () => world.other.must('GET', 'auth/token/lookup-self'));
}

/** Issues tokens that production must reject. @param {World} world */
export async function issueDrillTokens(world, random) {
  if (!world.runsSubject(world.other)) return;
  const tenant = random.pick(world.tenants(world.other).filter(({ isLocked }) => !isLocked));
  for (const type of ['batch', 'service']) {
    const { token } = await createToken(tenant, { type, no_parent: true });
    ensure(await tokenWorks(tenant, { token }), 'granted access works', `a drill rejects its own ${type} token`);
    world.drillTokens.push({ namespace: tenant.namespace, type, token, drill: world.replica });
  }
}

/**
 * What must hold after each event.
 *
 * @typedef {import('./world.mjs').World} World
 * @typedef {import('./tenant.mjs').Tenant} Tenant
 */
import { linkRegion } from '../replication/regions.mjs';
import { DR, caughtUp } from '../harness/sites.mjs';
import { eventually } from '../harness/program.mjs';
import { ACCESS, LEAKED, tokenWorks } from './access.mjs';
import { describeResponse, isLockedResponse } from './client.mjs';
import { VALID, idOf } from './ledger.mjs';
import { restartNode, standbysFirst } from './nodes.mjs';
import { PROBE } from './tenant.mjs';
import { ensure } from './violation.mjs';
import { unlessUnconfirmed } from './work.mjs';

export const RIGHT_PRIMARY = 'the sites agree on the right primary';
const STAYS_WITHDRAWN = 'withdrawn access stays withdrawn';
const PASSWORDS_WORK = 'served passwords work in PostgreSQL';
const NOT_PRIMARY = 472;
const TAMPERING = ['altered', 'inserted', 'reordered', 'repeated'];

const describe = (tenant, entry) =>
  `${idOf(entry)} on site ${tenant.site.name}${entry.isConfirmed ? ', acknowledged under strict' : ''}`;

async function checkSecret(tenant, entry) {
  const response = await tenant.request('GET', `${tenant.mount('kv')}/data/${entry.name}`);
  const holds = entry.value === undefined ? response.status === 404 : response.body.data?.data?.value === entry.value;
  ensure(
    holds,
    'data reads',
    `${describe(tenant, entry)} should be ${entry.value ?? 'deleted'}: ${describeResponse(response)}`,
  );
}

async function checkCiphertext(tenant, entry) {
  const response = await tenant.request('POST', `${tenant.mount('transit')}/decrypt/orders`, {
    ciphertext: entry.handle.ciphertext,
  });
  ensure(
    response.body.data?.plaintext === btoa(entry.value),
    'ciphertexts decrypt',
    `${describe(tenant, entry)}: ${describeResponse(response)}`,
  );
}

async function checkAccess(tenant, entry) {
  const access = ACCESS[entry.kind] ?? LEAKED[entry.kind];
  if (!access || (entry.isExternal && !tenant.isProduction)) return;
  const works = await access.works(tenant, entry.handle, entry.name);
  if (entry.value === VALID)
    ensure(works, entry.isExternal ? PASSWORDS_WORK : 'granted access works', describe(tenant, entry));
  else ensure(!works, STAYS_WITHDRAWN, describe(tenant, entry));
}

async function checkPasswords(tenant) {
  const served = await tenant.read('db/static-creds/billing');
  ensure(await tenant.database.accepts(served), PASSWORDS_WORK, `the static role of ${served.username}`);
  // It opens a new connection, where the pool would hide a wrong password.
  await tenant.write('db/check/pg');
}

/** @param {Tenant} tenant */
export async function checkLock(tenant) {
  const response = await tenant.request('GET', PROBE);
  ensure(
    isLockedResponse(response),
    STAYS_WITHDRAWN,
    `the lock of ${tenant.namespace} on site ${tenant.site.name}: ${describeResponse(response)}`,
  );
}

/** @param {Tenant} tenant */
async function checkTenant(tenant) {
  if (tenant.isLocked) return checkLock(tenant);
  const { namespace, world } = tenant;
  for (const entry of tenant.ledger.all({ namespace })) {
    const check = { secret: checkSecret, ciphertext: checkCiphertext }[entry.kind] ?? checkAccess;
    // A strict primary withholds a mount with an unconfirmed key until the secondary is back.
    await unlessUnconfirmed(() => check(tenant, entry));
  }
  if (!tenant.isProduction) return;
  await unlessUnconfirmed(() => checkPasswords(tenant));
  for (const issued of world.drillTokens.filter((token) => token.namespace === namespace))
    ensure(
      !(await tokenWorks(tenant, issued)),
      'a drill has no authority in production',
      `site ${tenant.site.name} accepts its ${issued.type} token`,
    );
}

/** @param {World} world */
async function checkRoles(world) {
  const { primary, other } = world;
  for (const site of world.sites)
    for (const node of site.cluster.nodes) {
      ensure(node.process.alive, 'no node exits', `${node.id} of site ${site.name}`);
      await eventually(`${RIGHT_PRIMARY}: the health of ${node.id} of site ${site.name}`, async () => {
        const response = await site.request('GET', 'sys/health?standbyok=true&perfstandbyok=true', undefined, { node });
        if (response.status !== (site === primary ? 200 : NOT_PRIMARY)) throw new Error(describeResponse(response));
        return true;
      });
    }
  if (!world.isConnected) return;
  await caughtUp(primary, other);
  const { data } = await eventually('the sites compare their data', () =>
    other.must('POST', `${DR}/secondary/merkle-check`),
  );
  ensure(data.corrupted_merkle_tree === false, 'the secondary has an equal copy', JSON.stringify(data));
}

/** Restarts a standby of each site. The other nodes keep their memory, and any fault in it. */
export async function checkSeals(sites) {
  await Promise.all(sites.map(async (site) => restartNode(site, (await standbysFirst(site))[0])));
}

/** All members are intact and equal. @param {import('../harness/sites.mjs').Site} site */
export async function checkStorage(site) {
  const rule = 'members are intact and equal';
  await eventually(`${rule}: site ${site.name}`, async () => {
    const command = ['operator', 'raft', 'verify', '-format=json'];
    const { code, stdout, stderr } = await site.cluster.cli(await site.leader(), command);
    ensure(!/"status": *"failed"/.test(stdout), rule, `site ${site.name}: ${stdout}`);
    if (code !== 0) throw new Error(stdout + stderr);
    return true;
  });
}

/** Compares production, and a drill, with their ledgers. @param {World} world */
export async function checkState(world) {
  await checkRoles(world);
  await Promise.all(world.tenants().map(checkTenant));
  if (world.otherRole === 'drill') await Promise.all(world.tenants(world.other).map(checkTenant));
}

/** A performance secondary serves the state that all events have left as production does. @param {World} world */
export async function checkRegion(world) {
  if (!world.isConnected) return;
  world.region = await world.startSite('region', world.primary.program, undefined, 1);
  await linkRegion(world.primary, world.region, { id: 'region', local_logins: 'auth/approle' });
  await Promise.all(world.tenants(world.region).map(checkTenant));
}

/** Kills and restores may leave gaps in the audit logs, but no event changes a line. @param {World} world */
export async function checkAuditLogs(world) {
  let result = {};
  do result = (await world.tenant().write('sys/internal/audit/verify', { cursor: result.cursor })).data;
  while (result.cursor);
  const alarms = result.problems.filter(({ type }) => TAMPERING.includes(type));
  ensure(alarms.length === 0, 'untouched audit logs show no tampering', JSON.stringify(alarms));
  if (!(await world.tenant().read('sys/audit'))['deletions/']) return;
  const { entries } = (
    await world.tenant().write('sys/internal/audit/search', { device: 'deletions', operation: 'read' })
  ).data;
  ensure(entries.length === 0, 'an audit filter stays in effect', JSON.stringify(entries));
}

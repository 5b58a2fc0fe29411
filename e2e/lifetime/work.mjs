/**
 * Ordinary work, drawn by a seed and recorded in the ledger.
 *
 * @typedef {import('./tenant.mjs').Tenant} Tenant
 */
import { ACCESS } from './access.mjs';
import { Unconfirmed } from './client.mjs';
import { VALID, WITHDRAWN } from './ledger.mjs';

const SECRETS = ['alpha', 'beta'];
const WITHDRAWALS = { connected: 3, disconnected: 6 };

/** @param {() => Promise<unknown>} action @returns {Promise<boolean>} whether it was acknowledged */
export async function unlessUnconfirmed(action) {
  try {
    await action();
    return true;
  } catch (error) {
    if (error instanceof Unconfirmed) return false;
    throw error;
  }
}

async function writeSecret(tenant, random) {
  const [name, value] = [random.pick(SECRETS), tenant.world.newName()];
  await tenant.write(`${tenant.mount('kv')}/data/${name}`, { data: { value } });
  tenant.record({ kind: 'secret', name, value });
}

async function deleteSecret(tenant, random) {
  const name = random.pick(SECRETS);
  const path = `${tenant.mount('kv')}/${random.pick(['data', 'metadata'])}/${name}`;
  const isAcknowledged = await unlessUnconfirmed(() => tenant.must('DELETE', path));
  if (isAcknowledged || (await tenant.request('GET', `${tenant.mount('kv')}/data/${name}`)).status === 404)
    tenant.record({ kind: 'secret', name, value: undefined });
}

async function encryptWithNewKey(tenant) {
  const name = tenant.world.newName();
  await tenant.write(`${tenant.mount('transit')}/keys/orders/rotate`);
  const { data } = await tenant.write(`${tenant.mount('transit')}/encrypt/orders`, { plaintext: btoa(name) });
  tenant.record({ kind: 'ciphertext', name, value: name, handle: data, isConfirmed: tenant.confirms });
}

async function rotateRootPassword(tenant) {
  await tenant.write('db/rotate-root/pg');
  tenant.record({ kind: 'root-password', name: 'pg', value: tenant.world.newName(), isConfirmed: tenant.confirms });
}

const DATA_WORK = [writeSecret, deleteSecret, encryptWithNewKey];
const DATABASE_WORK = [rotateRootPassword, (tenant) => tenant.rotateStaticRole()];

async function grant(tenants, kind, random) {
  const { grant, isExternal, isRootOnly } = ACCESS[kind];
  const tenant = isRootOnly ? tenants[0] : random.pick(tenants);
  const name = tenant.world.newName();
  await unlessUnconfirmed(async () => {
    const handle = await grant(tenant, name);
    tenant.record({ kind, name, value: VALID, handle, isExternal, isConfirmed: isExternal && tenant.confirms });
  });
}

/** @param {Tenant} tenant @param {import('./ledger.mjs').Entry} entry */
async function withdraw(tenant, entry) {
  const { withdraw, works } = ACCESS[entry.kind];
  const isAcknowledged = await unlessUnconfirmed(() => withdraw(tenant, entry.handle, entry.name));
  if (isAcknowledged || !(await works(tenant, entry.handle, entry.name)))
    tenant.record({ ...entry, value: WITHDRAWN, isConfirmed: isAcknowledged && tenant.confirms });
}

/** Data in each namespace, and one grant of each kind for later work to withdraw. @param {Tenant[]} tenants */
export async function firstWork(tenants, random) {
  for (const tenant of tenants) for (const action of [writeSecret, encryptWithNewKey]) await action(tenant, random);
  for (const kind of Object.keys(ACCESS)) await grant(tenants, kind, random);
}

/** The work between two events, in production or in a drill. @param {import('./world.mjs').World} world */
export async function work(world, random, site = world.primary) {
  const tenants = world.tenants(site).filter(({ isLocked }) => !isLocked);
  const [{ isProduction, ledger }] = tenants;
  const actions = random.sample(isProduction ? [...DATA_WORK, ...DATABASE_WORK] : DATA_WORK, 2);
  for (const action of [...actions, writeSecret]) await unlessUnconfirmed(() => action(random.pick(tenants), random));
  for (const kind of random.sample(
    Object.keys(ACCESS),
    WITHDRAWALS[isProduction && world.isCut ? 'disconnected' : 'connected'],
  )) {
    if (ACCESS[kind].isExternal && !isProduction) continue;
    const [oldest] = ledger.all({ kind, value: VALID });
    const owner = tenants.find(({ namespace }) => namespace === oldest?.namespace);
    if (owner) await withdraw(owner, oldest);
    await grant(tenants, kind, random);
  }
}

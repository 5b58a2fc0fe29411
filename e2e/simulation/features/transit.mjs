/** Ciphertexts that clients keep, while their key is rotated and its old versions are retired. */
import { describeResponse, isSuccess } from '../client.mjs';
import { VALID, inDoubt } from '../ledger.mjs';
import { ensure } from '../violation.mjs';
import { pathOf } from './mounts.mjs';

const keyPath = (tenant) => `${pathOf(tenant, 'transit')}/keys/orders`;

/** @param {import('../tenant.mjs').Tenant} tenant */
async function checkCiphertext(tenant, { ciphertext, plaintext, version, status }) {
  if (status !== VALID) return;
  const response = await tenant.request('POST', `${pathOf(tenant, 'transit')}/decrypt/orders`, { ciphertext });
  const detail = `version ${version}: ${describeResponse(response).slice(0, 200)}`;
  if (version < tenant.get('transit-key', 'orders').oldestVersion)
    ensure(!isSuccess(response), 'ended', 'ciphertext', detail);
  else ensure(response.body.data?.plaintext === plaintext, 'durable', 'ciphertext', detail);
}

/** @type {import('./index.mjs').Feature} */
export const transit = {
  name: 'transit',
  covers: ['secret/transit'],
  isOptional: true,
  async setUp(tenant) {
    await tenant.write(keyPath(tenant), { auto_rotate_period: '40h' });
    tenant.record('transit-key', 'orders', { oldestVersion: 1 });
  },
  actions: {
    encrypt: {
      weight: 3,
      async run(tenant) {
        const plaintext = btoa(tenant.world.newSecret());
        tenant.world.secrets.add(plaintext);
        const { data } = await tenant.write(`${pathOf(tenant, 'transit')}/encrypt/orders`, { plaintext });
        const entry = { status: VALID, ciphertext: data.ciphertext, version: data.key_version, plaintext };
        tenant.record('ciphertext', tenant.world.newName('ciphertext'), entry);
      },
    },
    'rotate-transit-key': { run: async (tenant) => void (await tenant.write(`${keyPath(tenant)}/rotate`)) },
    'retire-transit-keys': {
      weight: 1,
      async run(tenant) {
        const { latest_version: oldestVersion } = await tenant.read(keyPath(tenant));
        await tenant.write(`${keyPath(tenant)}/config`, { min_decryption_version: oldestVersion });
        tenant.record('transit-key', 'orders', { oldestVersion });
      },
    },
  },
  kinds: {
    'transit-key': {},
    ciphertext: {
      check: checkCiphertext,
      afterRestore: (now, before, isComplete) => (before || isComplete ? now : inDoubt(now)),
    },
  },
};

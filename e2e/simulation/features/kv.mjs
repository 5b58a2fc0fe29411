/**
 * Secrets that an administrator writes, deletes and moves.
 *
 * @import {Tenant} from '../tenant.mjs'
 *
 * @typedef {import('../ledger.mjs').Entry & object} Secret Its name is its path in the mount.
 * @property {(object | undefined)[]} versions what a read may return. It has several after a write of unknown outcome
 * @property {boolean} hasMetadata
 * @property {string} [apiKey] a rotated key that it has a copy of
 */
import { randomUUID } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { REJECTED, describeResponse, isSuccess, tookEffect } from '../client.mjs';
import { PROBES } from '../model/probes.mjs';
import { ensure } from '../violation.mjs';

export const SECRETS = ['app/a', 'app/b'];

/** @param {Tenant} tenant @param {string} name @returns {object | undefined} its data, if that is certain */
export function dataOf(tenant, name) {
  const { versions } = tenant.get('secret', name);
  return versions.length === 1 ? versions[0] : undefined;
}

/** @param {Tenant} tenant @param {string} name @param {object} data @param {object} [fields] of its entry */
export async function writeSecret(tenant, name, data, fields = {}) {
  const headers = { 'Idempotency-Key': randomUUID() };
  const response = await tenant.attempt('POST', `secret/data/${name}`, { data }, { headers });
  if (!isSuccess(response)) return REJECTED;
  tenant.record('secret', name, { versions: [data], hasMetadata: true, ...fields });
}

/** Writes a value that nothing else has. @param {Tenant} tenant @param {string} name */
export function writeNewValue(tenant, name) {
  const password = tenant.world.newSecret();
  tenant.record('value', tenant.world.newName('value'), { value: password });
  return writeSecret(tenant, name, { password });
}

/** @param {Tenant} tenant @param {string} from @param {string} to @returns {Promise<boolean>} whether it has moved */
export async function moveSecret(tenant, from, to) {
  const response = await tenant.request('POST', 'sys/secrets/move', { from: `secret/${from}`, to: `secret/${to}` });
  if (isSuccess(response) || !tookEffect(response)) return isSuccess(response);
  return (await tenant.request('GET', `secret/metadata/${from}`)).status === 404;
}

/** @param {Tenant} tenant @param {Secret} secret */
async function checkSecret(tenant, secret) {
  const response = await tenant.request('GET', `secret/data/${secret.name}`);
  const data = response.status === 404 ? undefined : (response.body.data?.data ?? null);
  const isKnown = secret.versions.some((version) => isDeepStrictEqual(version, data));
  ensure(
    isKnown,
    'durable',
    'secret',
    `${secret.name} should be ${JSON.stringify(secret.versions)}: ${describeResponse(response)}`,
  );
  if (secret.apiKey === undefined) return;
  const { vendor } = tenant.world.tenants.get(secret.apiKeyNamespace);
  const works = vendor.accepts(secret.apiKey) || vendor.sacrificed.has(secret.apiKey);
  ensure(works, 'served', 'api-key', `${secret.name} has a copy of a revoked key`);
}

/** @type {import('./index.mjs').Feature} */
export const kv = {
  name: 'kv',
  covers: ['secret/kv', 'secrets', 'receipts'],
  async setUp(tenant) {
    for (const path of Object.values(PROBES)) await tenant.write(path, { data: { color: 'green' } });
    await writeNewValue(tenant, 'app/a');
    tenant.record('secret', 'app/b', { versions: [undefined], hasMetadata: false });
  },
  actions: {
    'write-secret': {
      args: { secret: SECRETS },
      weight: 5,
      run: (tenant, { secret }) => writeNewValue(tenant, secret),
    },
    'delete-secret': {
      args: { secret: SECRETS, part: ['data', 'metadata'] },
      async run(tenant, { secret, part }) {
        await tenant.must('DELETE', `secret/${part}/${secret}`);
        const hasMetadata = part === 'data' && tenant.get('secret', secret).hasMetadata;
        tenant.record('secret', secret, { versions: [undefined], hasMetadata });
      },
    },
    'move-secret': {
      args: { secret: SECRETS },
      async run(tenant, { secret: from }) {
        const to = SECRETS.find((name) => name !== from);
        if (!dataOf(tenant, from) || tenant.get('secret', to).hasMetadata) return false;
        if (!(await moveSecret(tenant, from, to))) return REJECTED;
        tenant.record('secret', to, tenant.get('secret', from));
        tenant.record('secret', from, { versions: [undefined], hasMetadata: false });
        for (const association of tenant.all('association', { secret: from }))
          tenant.update(association, { secret: to });
      },
    },
  },
  kinds: { secret: { check: checkSecret }, value: { afterRestore: (now) => now } },
};

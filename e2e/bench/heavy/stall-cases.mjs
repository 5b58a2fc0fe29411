// The rows of stalls.mjs. `run` returns the size that it reached; `needs` names its data in data.mjs.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { rootCertificates } from 'node:tls';
import { eventually } from '../../harness/program.mjs';
import { range, send } from './client.mjs';
import { deleteRole } from './deleted-role.mjs';
import {
  batch,
  crl,
  expiry,
  group,
  list,
  megabytes,
  mounts,
  namespaces,
  openApi,
  snapshot,
} from './large-requests.mjs';

async function largeValue(site) {
  const bytes = randomBytes(site.size(20e6));
  const plaintext = bytes.toString('base64');
  const { ciphertext } = (await site.json('POST', 'transit/encrypt/rows', { plaintext })).data;
  const { data } = await site.json('POST', 'transit/decrypt/rows', { ciphertext });
  if (data.plaintext !== plaintext) throw new Error('the decrypted value differs');
  return megabytes(bytes);
}

async function largeInput(site) {
  const bytes = randomBytes(site.size(20e6));
  for (const path of ['transit/hmac/rows', 'transit/hash', 'sys/tools/hash'])
    await site.send('POST', path, { input: bytes.toString('base64') });
  return megabytes(bytes);
}

async function fourBatches(site) {
  const [size] = await Promise.all(range(4).map(() => batch(site)));
  return `4 × ${size}`;
}

async function deleteGroup(site, entities) {
  const { id } = (await site.json('POST', 'identity/group', { member_entity_ids: entities })).data;
  await site.send('DELETE', `identity/group/id/${id}`);
  return `${entities.length} members`;
}

/** A long CRL is signed in the background. */
async function rebuildCrl(site, revoked) {
  const before = await site.send('GET', 'pki/crl/pem');
  await site.send('GET', 'pki/crl/rotate');
  const isRebuilt = async () => !before.equals(await site.send('GET', 'pki/crl/pem'));
  await eventually('the CRL is rebuilt', isRebuilt, site.root.timeoutMs, 500);
  return `${revoked.length} entries`;
}

async function largePolicy(site) {
  const name = randomBytes(6).toString('hex');
  const rules = range(site.size(6000)).map(
    (at) => `path "flat/${name}/app-${at}/*" { capabilities = ["create", "read", "update", "delete", "list"] }`,
  );
  await site.send('PUT', `sys/policies/acl/${name}`, { policy: rules.join('\n') });
  const token = (await site.json('POST', 'auth/token/create', { policies: [name] })).auth.client_token;
  await send({ ...site.root, token }, 'PUT', `flat/${name}/app-0/a`, { a: 'b' });
  await send({ ...site.root, token }, 'GET', `flat/${name}/app-0/a`);
  return `${rules.length} rules`;
}

async function importCas(site) {
  const mount = `trust-${randomBytes(6).toString('hex')}`;
  await site.send('POST', `sys/mounts/${mount}`, { type: 'pki' });
  const { data } = await site.json('POST', `${mount}/issuers/import/cert`, { pem_bundle: rootCertificates.join('\n') });
  return `${data.imported_issuers.length} CAs`;
}

/** All at once. Only the first run loads their code. */
async function mountEachType(site) {
  const prefix = randomBytes(6).toString('hex');
  const { secret, auth } = (await site.json('GET', 'sys/plugins/catalog')).data;
  const enable = (table) => (type) => site.send('POST', `sys/${table}/${prefix}-${type}`, { type });
  const mounted = await Promise.all([...secret.map(enable('mounts')), ...auth.map(enable('auth'))]);
  return `${mounted.length} types`;
}

export const CASES = {
  control: { run: () => sleep(1000, 'no requests') },
  'first-mounts': { run: mountEachType },
  openapi: { run: openApi },
  batch: { run: batch },
  'small-batch': { run: (site) => batch(site, 96) },
  'four-batches': { run: fourBatches },
  value: { run: largeValue },
  hash: { run: largeInput },
  policy: { run: largePolicy },
  'import-cas': { run: importCas },
  'resign-crls': { run: (site) => crl(site, 15_000) },
  'rebuild-crl': { run: rebuildCrl, needs: 'revoked' },
  group: { run: group, needs: 'entities' },
  'delete-group': { run: deleteGroup, needs: 'entities' },
  list: { run: list, needs: 'keys' },
  snapshot: { run: snapshot, needs: 'keys' },
  expiry: { run: (site) => expiry(site, 20) },
  'delete-role': { run: deleteRole, needs: 'role', deletesData: true },
  namespaces: { run: namespaces, needs: 'namespaces' },
  mounts: { run: mounts, needs: 'mounts' },
  'openapi-mounts': { run: openApi, needs: 'mounts' },
};

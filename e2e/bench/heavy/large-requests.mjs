// Operations whose requests, responses or commits are large. Each returns the size that it reached.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { range } from './client.mjs';

export const megabytes = (bytes) => `${(bytes.length / 1e6).toFixed(1)} MB`;

export async function openApi(site) {
  return megabytes(await site.send('GET', 'sys/internal/specs/openapi'));
}

export async function batch(site, bytes = 1024) {
  const rows = range(site.size(10_000)).map(() => ({ plaintext: randomBytes(bytes).toString('base64') }));
  const { batch_results } = (await site.json('POST', 'transit/encrypt/rows', { batch_input: rows })).data;
  await site.send('POST', 'transit/decrypt/rows', {
    batch_input: batch_results.map(({ ciphertext }) => ({ ciphertext })),
  });
  return `${rows.length} values of ${bytes === 1024 ? '1 KiB' : `${bytes} bytes`}`;
}

export async function group(site, entities) {
  const { id } = (await site.json('POST', 'identity/group', { member_entity_ids: entities })).data;
  await site.send('GET', `identity/group/id/${id}`);
  await site.send('POST', `identity/group/id/${id}`, { member_entity_ids: entities.slice(1) });
  await site.send('GET', 'identity/entity/id?list=true');
  return `${entities.length} members`;
}

/** Combines the CRLs of two clusters: issuing and revoking as many certificates would take minutes. */
export async function crl(site, entriesEach = 10_000) {
  const entry = () => ({ serial_number: `7${randomBytes(16).toString('hex').slice(1)}`, revocation_time: 1.7e9 });
  const crls = [];
  for (const crl_number of [1, 2]) {
    const body = { crl_number, revoked_certs: range(site.size(entriesEach)).map(entry) };
    crls.push((await site.json('POST', 'pki/issuer/default/sign-revocation-list', body)).data.crl);
  }
  await site.send('POST', 'pki/issuer/default/resign-crls', { crl_number: 3, crls });
  return `${2 * site.size(entriesEach)} entries`;
}

export async function list(site) {
  return `${(await site.json('GET', 'flat/?list=true')).data.keys.length} keys`;
}

export async function snapshot(site) {
  return megabytes(await site.send('GET', 'sys/storage/raft/snapshot'));
}

export async function expiry(site, seconds = 10 * site.patience) {
  await site.send('POST', 'auth/token/roles/job', { allowed_policies: ['app'], orphan: true });
  const at = Date.now() + seconds * 1000;
  const ttl = () => `${Math.max(1, Math.round((at - Date.now()) / 1000))}s`;
  const tokens = await site.create(10_000, (0.9 * seconds) / site.patience, 64, () =>
    site.send('POST', 'auth/token/create/job', { ttl: ttl() }),
  );
  const isLeft = () =>
    site
      .send('GET', 'sys/leases/lookup/auth/token/create/job?list=true')
      .then(Boolean, ({ message }) => !message.startsWith('404'));
  await sleep(Math.max(0, at - Date.now()));
  for (; await isLeft(); await sleep(1000)) {
    if (Date.now() > at + 15_000 * site.patience) return `${tokens.length} tokens, not all removed yet`;
  }
  return `${tokens.length} tokens, removed in ${Math.round((Date.now() - at) / 1000)} s`;
}

export async function mounts(site, made) {
  for (const path of ['sys/mounts', 'sys/internal/ui/mounts', 'sys/metrics?format=prometheus'])
    await site.send('GET', path);
  return `${made.length} mounts`;
}

export async function namespaces(site, made) {
  if (made.length === 0) return 'not offered';
  for (const path of ['sys/namespaces?list=true', 'sys/internal/ui/namespaces']) await site.send('GET', path);
  return `${made.length} namespaces`;
}

/** A primary with performance secondaries, and the reads that a lagging copy would get wrong. */
import { randomUUID } from 'node:crypto';
import { eventually } from '../harness/program.mjs';
import { Site, caughtUp } from '../harness/sites.mjs';

export const PERFORMANCE = 'sys/replication/performance';
export const PLAINTEXT = { plaintext: 'aGVsbG8=' };
const READER = 'path "kv/*" { capabilities = ["read", "create", "update"] }';

/** @param {Site} site */
export const serving = (site) => site.until('the secondary serves', (status) => status.serving);

/** Makes a site a performance secondary. @param {Site} primary @param {Site} secondary @param {object} fields of the token */
export async function linkRegion(primary, secondary, fields) {
  const enable = () =>
    primary.must('POST', `${PERFORMANCE}/primary/enable`, { primary_cluster_addr: primary.balancer?.address });
  // A new leader first has to learn the versions of its members.
  await eventually('performance replication is enabled', () => enable().then(() => true));
  const { token } = (await primary.must('POST', `${PERFORMANCE}/primary/secondary-token`, fields)).wrap_info;
  await eventually('the secondary is enabled', () =>
    secondary.must('POST', `${PERFORMANCE}/secondary/enable`, { token, cluster_addr: secondary.balancer?.address }),
  );
  secondary.cluster.token = primary.cluster.token;
  await caughtUp(primary, secondary);
  await serving(secondary);
}

/** A site that others reach with a round trip of 80 ms. @param {object} options as `Site.start` */
export async function startRegion(options) {
  const site = await Site.start({ balanced: true, ...options });
  site.balancer.delayMs = 40;
  return site;
}

/** Mounts KV, transit and AppRole, with the roles `service` and `batch`. @param {Site} primary */
export async function prepare(primary) {
  await primary.must('POST', 'sys/mounts/kv', { type: 'kv' });
  await primary.must('POST', 'kv/app', { value: 'first' });
  await primary.must('POST', 'sys/mounts/transit', { type: 'transit' });
  await primary.must('POST', 'transit/keys/app', {});
  await primary.must('PUT', 'sys/policies/acl/reader', { policy: READER });
  await primary.must('POST', 'sys/auth/approle', { type: 'approle' });
  for (const type of ['service', 'batch']) {
    const role = `auth/approle/role/${type}`;
    await primary.must('POST', role, { role_id: type, token_type: type, token_policies: 'reader' });
    await primary.must('POST', `${role}/custom-secret-id`, { secret_id: `secret-of-${type}` });
  }
}

/** @param {Site} site @param {'service' | 'batch'} type */
export const logIn = (site, type, options) =>
  site.request(
    'POST',
    'auth/approle/login',
    { role_id: type, secret_id: `secret-of-${type}` },
    { token: '', ...options },
  );

/** @param {Site} site */
export const read = (site, options) => site.request('GET', 'kv/app', undefined, options);

/** A token that works from each site's own copy. */
async function replicatedToken(primary, secondaries, policy) {
  const token = (await primary.must('POST', 'auth/token/create', { policies: [policy] })).auth.client_token;
  const options = { token, headers: { 'X-Vault-No-Request-Forwarding': 'true' } };
  for (const site of secondaries)
    await eventually('the token has arrived', async () => (await read(site, options)).status === 200);
  return token;
}

/** Each changes something on the primary, and returns the check of a secondary. */
const CHANGES = {
  async 'a login'(primary) {
    const token = (await logIn(primary, 'service')).body.auth.client_token;
    return async (site) => (await read(site, { token })).status === 200;
  },
  async 'deleting a policy'(primary, secondaries) {
    await primary.must('PUT', 'sys/policies/acl/brief', { policy: READER });
    const token = await replicatedToken(primary, secondaries, 'brief');
    await primary.must('DELETE', 'sys/policies/acl/brief');
    return async (site) => (await read(site, { token })).status === 403;
  },
  async 'a write, read with its X-Vault-Index'(primary) {
    const value = randomUUID();
    const written = await primary.request('POST', 'kv/app', { value });
    const headers = { 'X-Vault-Index': written.headers.get('x-vault-index') };
    return async (site) => (await read(site, { headers })).body.data?.value === value;
  },
  async 'revoking a token'(primary, secondaries) {
    const token = await replicatedToken(primary, secondaries, 'reader');
    await primary.must('POST', 'auth/token/revoke', { token });
    return async (site) => (await read(site, { token })).status === 403;
  },
  async 'rotating a transit key'(primary) {
    const { latest_version: version } = (await primary.must('POST', 'transit/keys/app/rotate')).data;
    return async (site) => (await site.must('POST', 'transit/encrypt/app', PLAINTEXT)).data.key_version === version;
  },
};

/** @returns {Promise<Record<string, number>>} how many responses of the secondaries were wrong after each change */
export async function wrongResponses(primary, secondaries, rounds) {
  const wrong = {};
  for (const [name, change] of Object.entries(CHANGES)) {
    wrong[name] = 0;
    for (let round = 0; round < rounds; round++) {
      const results = await Promise.all(secondaries.map(await change(primary, secondaries)));
      wrong[name] += results.filter((isRight) => !isRight).length;
    }
  }
  return wrong;
}

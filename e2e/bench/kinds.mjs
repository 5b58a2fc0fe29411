/** The requests of a benchmark, and what a cluster needs before it takes them. */
import { issuerKey, signedToken } from '../../libs/testing/dist/issuer/index.js';
import { eventually } from '../harness/program.mjs';
import { DATABASE_ROLE } from './services.mjs';
import { requestText } from './wrk.mjs';

const VALUE = 'x'.repeat(100);
const PLAIN = Buffer.from(VALUE).toString('base64');
const numbered = (count, make) => Array.from({ length: count }, (_, number) => make(number));
/** Reads go to the same few secrets, as those of applications do. */
const READ = 50;

/** The load beside which revocations are measured. */
export const secretReads = ({ token }) =>
  numbered(READ, (number) => requestText('GET', `kv2/data/read-${number}`, { token }));

/** What is measured: from a place (`prepare`) to the texts of its requests. */
export const KINDS = {
  'token creation': ({ token }) => [
    requestText('POST', 'auth/token/create', { token, body: { policies: ['bench'], ttl: '1h' } }),
  ],
  'jwt login': ({ jwt }) => [requestText('POST', 'auth/jwt/login', { body: { role: 'bench', jwt } })],
  'ldap login': () => [requestText('POST', 'auth/ldap/login/ann', { body: { password: 'ann-pw' } })],
  'userpass login': () => [requestText('POST', 'auth/userpass/login/bench', { body: { password: 'bench' } })],
  'PostgreSQL credentials': ({ token }) => [requestText('GET', 'database/creds/bench', { token })],
  'transit encrypt by 100': ({ token }) => [
    requestText('POST', 'transit/encrypt/aes', {
      token,
      body: { batch_input: numbered(100, () => ({ plaintext: PLAIN })) },
    }),
  ],
  'Ed25519 signature': ({ token }) => [requestText('POST', 'transit/sign/ed25519', { token, body: { input: PLAIN } })],
  'P-256 certificate': ({ token }) => [certificateText('stored', token)],
  'P-256 certificate unstored': ({ token }) => [certificateText('plain', token)],
  'RSA-2048 certificate': ({ token }) => [certificateText('rsa', token)],
};

const certificateText = (role, token) =>
  requestText('POST', `pki/issue/${role}`, { token, body: { common_name: 'www.example.com' } });

const POLICY = ['kv1/*', 'kv2/*', 'auth/token/create', 'database/creds/*', 'transit/*', 'pki/issue/*']
  .map((path) => `path "${path}" { capabilities = ["create", "update", "read"] }`)
  .join('\n');

/**
 * Mounts, fills and enables what `KINDS` use.
 *
 * @param services what it needs outside (`startServices`); left out: neither LDAP nor a database is measured
 * @returns {Promise<{token: string, jwt: string}>}
 */
export async function prepare(cluster, services) {
  const active = await cluster.active();
  const ask = async (method, path, body) => {
    const answer = await cluster.request(active, method, path, { body });
    if (answer.status >= 300) throw new Error(`${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
    return answer.body;
  };
  for (const version of ['1', '2']) await ask('POST', `sys/mounts/kv${version}`, { type: 'kv', options: { version } });
  // some servers refuse writes while they prepare version 2
  await eventually('KV 2 takes writes', () => ask('POST', 'kv2/data/read-0', { data: { a: VALUE } }));
  for (let number = 0; number < READ; number++) {
    await ask('POST', `kv2/data/read-${number}`, { data: { a: VALUE } });
  }
  await ask('PUT', 'sys/policies/acl/bench', { policy: POLICY });
  for (const type of ['jwt', 'ldap', 'userpass']) await ask('POST', `sys/auth/${type}`, { type });
  const tokens = { token_policies: 'bench', token_ttl: '1h' };
  await ask('POST', 'auth/userpass/users/bench', { password: 'bench', ...tokens });
  const key = issuerKey('bench');
  const pem = key.publicKey.export({ type: 'spki', format: 'pem' });
  await ask('POST', 'auth/jwt/config', { jwt_validation_pubkeys: [pem] });
  const machines = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'bench', ...tokens };
  await ask('POST', 'auth/jwt/role/bench', machines);
  const seconds = Math.floor(Date.now() / 1000);
  const jwt = signedToken({ sub: 'bench', aud: 'bench', iat: seconds, exp: seconds + 36_000 }, key);
  for (const type of ['transit', 'pki']) await ask('POST', `sys/mounts/${type}`, { type });
  await ask('POST', 'transit/keys/aes', {});
  await ask('POST', 'transit/keys/ed25519', { type: 'ed25519' });
  await ask('POST', 'pki/root/generate/internal', { common_name: 'Root', key_type: 'ec', key_bits: 256 });
  const names = { allow_any_name: true, ttl: '1h' };
  await ask('POST', 'pki/roles/stored', { ...names, key_type: 'ec', key_bits: 256 });
  await ask('POST', 'pki/roles/plain', { ...names, key_type: 'ec', key_bits: 256, no_store: true });
  await ask('POST', 'pki/roles/rsa', { ...names, key_type: 'rsa', key_bits: 2048 });
  if (services) {
    await ask('POST', 'auth/ldap/config', { ...services.directory, ...tokens });
    await ask('POST', 'sys/mounts/database', { type: 'database' });
    await ask('POST', 'database/config/bench', { ...services.database, allowed_roles: '*' });
    for (const role of ['bench', 'revoked'])
      await ask('POST', `database/roles/${role}`, { db_name: 'bench', ...DATABASE_ROLE });
  }
  const { auth } = await ask('POST', 'auth/token/create', { policies: ['bench'], ttl: '10h' });
  return { token: auth.client_token, jwt };
}

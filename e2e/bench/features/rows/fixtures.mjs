/** Data that the rows of several areas share. A row passes a fixture to `server.once`. */
import assert from 'node:assert/strict';
import { eventually } from '../../../harness/program.mjs';
import { createMany, range } from '../data.mjs';
import { ADMIN_POLICY } from '../server.mjs';

/** Mounts KV 2 at `kv/`, and writes `kv/small`. @returns {Promise<string>} its password */
export async function smallSecret(server, data) {
  const password = data.word('small');
  await server.mount('kv', 'kv-v2');
  // Vault rejects writes while it prepares the mount.
  await eventually('KV 2 accepts writes', () => server.write('kv/data/small', { data: { password } }));
  return password;
}

export async function readSmallSecret(server, settings) {
  const { data } = await server.read('kv/data/small', settings);
  assert.equal(data.password, await server.once(smallSecret));
}

/** Writes 10,000 secrets into `kv/wide/`. @returns {Promise<number>} their number */
export async function wideFolder(server, data) {
  await server.once(smallSecret);
  const count = data.size(10_000);
  await createMany(count, (index) =>
    server.write(`kv/data/wide/app-${data.word(index)}`, { data: data.secret(index, 3) }),
  );
  return count;
}

/** A reason for `cofferOnly`. */
export const NOT_IN_VAULT = "Vault's community edition lacks it";

/** The policy that logins get. It need not exist. */
export const LOGIN_POLICY = 'logged-in';

export function assertLoggedIn(auth) {
  assert.ok(auth.client_token);
  assert.ok(auth.policies.includes(LOGIN_POLICY));
}

/** The `sub` claim of a JWT, whose signature is not verified. */
export const subjectOf = (jwt) => JSON.parse(Buffer.from(jwt.split('.')[1], 'base64url')).sub;

/** Enables `userpass` with one user. */
export async function passwordUser(server, data) {
  const user = { username: 'ann', password: data.word('ann') };
  await server.enableAuth('userpass');
  await server.write('auth/userpass/users/ann', { password: user.password, token_policies: [LOGIN_POLICY] });
  return user;
}

/** Writes 200 policies of ten rules. Each allows to read `kv/small`. @returns {Promise<string[]>} their names */
export async function teamPolicies(server, data) {
  await server.once(smallSecret);
  return createMany(data.size(200), async (team) => {
    const name = `team-${team}`;
    const folders = range(9).map((index) => `kv/data/${name}/${data.word(index)}/*`);
    await writePolicy(server, name, [...folders, 'kv/data/small']);
    return name;
  });
}

/** @param {string[]} paths @returns {string} a policy with a rule for each path */
export const policyFor = (paths, capabilities = ['list', 'read']) =>
  paths.map((path) => `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }`).join('\n');

export const writePolicy = (server, name, paths, capabilities) =>
  server.write(`sys/policies/acl/${name}`, { policy: policyFor(paths, capabilities) });

async function appRoleMount(server) {
  await server.enableAuth('approle');
}

/** Creates an AppRole, whose logins share an entity. @returns {Promise<{role_id: string, secret_id: string}>} */
export async function createAppRole(server, name) {
  await server.once(appRoleMount);
  const path = `auth/approle/role/${name}`;
  await server.write(path, { token_policies: [ADMIN_POLICY, LOGIN_POLICY], token_ttl: '4h' });
  const { role_id } = await server.read(`${path}/role-id`);
  const { secret_id } = await server.write(`${path}/secret-id`);
  return { role_id, secret_id };
}

/** A login with an entity of its own. @returns {Promise<{client_token: string, entity_id: string}>} */
export const logInAs = async (server, name) => server.login('approle/login', await createAppRole(server, name));

/** Mounts PKI with a P-256 root, and the roles `ec` and `rsa`. @returns {Promise<string>} the root's certificate */
export async function mountAuthority(server, path) {
  await server.mount(path, 'pki', { max_lease_ttl: '8760h' });
  const root = { common_name: `Root of ${path}`, key_type: 'ec', ttl: '8760h' };
  const { certificate } = await server.write(`${path}/root/generate/internal`, root);
  const names = { allowed_domains: ['example.com'], allow_subdomains: true, ttl: '24h' };
  for (const type of ['ec', 'rsa']) await server.write(`${path}/roles/${type}`, { ...names, key_type: type });
  return certificate;
}

/** The most common logins. */
import assert from 'node:assert/strict';
import { SLAPD_ADMIN, runSlapd } from '../../../../libs/testing/dist/databases/index.js';
import { createMany, inTurn, range } from '../data.mjs';
import { service } from '../services.mjs';
import { LOGIN_POLICY, assertLoggedIn, createAppRole, passwordUser, teamPolicies } from './fixtures.mjs';
import { HASHING_CLIENTS } from './floors.mjs';

/** The number of identities that log in by turns. */
const IDENTITIES = 20;
const BASE_DN = 'dc=example,dc=com';
const LDAP_USERS = 100;
const LDAP_GROUPS = 10;

const userDn = (user) => `cn=user-${user},${BASE_DN}`;

function directoryLdif() {
  const organization = [`dn: ${BASE_DN}`, 'objectClass: dcObject', 'objectClass: organization', 'o: Example'];
  const userEntry = (user) => [`dn: ${userDn(user)}`, 'objectClass: person', 'sn: User', `userPassword: pw-${user}`];
  const groupEntry = (group) => {
    const members = range(LDAP_USERS).filter((user) => user % LDAP_GROUPS === group);
    const lines = members.map((user) => `member: ${userDn(user)}`);
    return [`dn: cn=group-${group},${BASE_DN}`, 'objectClass: groupOfNames', ...lines];
  };
  const entries = [organization, ...range(LDAP_USERS).map(userEntry), ...range(LDAP_GROUPS).map(groupEntry)];
  return entries.map((lines) => `${lines.join('\n')}\n\n`).join('');
}

/** @returns {Promise<object>} the configuration of the auth method */
async function startDirectory(cleanups) {
  const { port, program } = await runSlapd({ ldif: directoryLdif() });
  cleanups.defer(() => program.remove());
  const account = { url: `ldap://127.0.0.1:${port}`, binddn: SLAPD_ADMIN.dn, bindpass: SLAPD_ADMIN.password };
  return { ...account, userdn: BASE_DN, groupdn: BASE_DN, groupfilter: '(member={{.UserDN}})' };
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'login-approle',
    covers: 'auth/approle',
    async prepare(server) {
      const credentials = await createMany(IDENTITIES, (index) => createAppRole(server, `app-${index}`));
      return async (count) => assertLoggedIn(await server.login('approle/login', inTurn(credentials, count)));
    },
  },
  {
    name: 'login-userpass',
    covers: 'auth/userpass',
    clients: HASHING_CLIENTS,
    floor: 'floor-password-hash',
    async prepare(server) {
      const { username, password } = await server.once(passwordUser);
      return async () => assertLoggedIn(await server.login(`userpass/login/${username}`, { password }));
    },
  },
  {
    name: 'login-jwt',
    covers: 'auth/jwt',
    async prepare(server, data) {
      const { issuerKey, signedToken } = await import('../../../../libs/testing/dist/issuer/test-issuer.js');
      const key = issuerKey('bench');
      await server.enableAuth('jwt');
      const pem = key.publicKey.export({ type: 'spki', format: 'pem' });
      await server.write('auth/jwt/config', { jwt_validation_pubkeys: [pem] });
      const role = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'bench', token_policies: LOGIN_POLICY };
      await server.write('auth/jwt/role/jobs', role);
      const nowSeconds = Math.floor(Date.now() / 1000);
      const claims = { aud: 'bench', iat: nowSeconds, exp: nowSeconds + 3600 };
      const jwts = range(IDENTITIES).map((index) => signedToken({ ...claims, sub: data.word(index) }, key));
      return async (count) =>
        assertLoggedIn(await server.login('jwt/login', { role: 'jobs', jwt: inTurn(jwts, count) }));
    },
  },
  {
    name: 'login-ldap',
    covers: 'auth/ldap',
    async prepare(server) {
      await server.enableAuth('ldap');
      await server.write('auth/ldap/config', await service(startDirectory));
      for (const group of range(LDAP_GROUPS))
        await server.write(`auth/ldap/groups/group-${group}`, { policies: [`group-${group}`] });
      return async (count) => {
        const user = count % IDENTITIES;
        const { policies } = await server.login(`ldap/login/user-${user}`, { password: `pw-${user}` });
        assert.deepEqual(policies, ['default', `group-${user % LDAP_GROUPS}`]);
      };
    },
  },
  {
    name: 'login-in-100-groups',
    async prepare(server, data) {
      const teams = (await server.once(teamPolicies)).slice(0, data.size(100));
      const credentials = await createAppRole(server, 'member');
      const logIn = () => server.login('approle/login', credentials);
      const { entity_id } = await logIn();
      for (const name of teams)
        await server.write('identity/group', { name, policies: name, member_entity_ids: entity_id });
      return async () => assert.equal((await logIn()).identity_policies.length, teams.length);
    },
  },
];

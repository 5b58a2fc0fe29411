/**
 * How to set up each auth method, and to log in with it. Each function gets a `Trial`.
 *
 * - `grant`: whether `folder` holds users, roles or mappings of groups.
 * - `name`: of the grant, where the provider decides it. With `isNameExact`, it decides the capitals too.
 * - `config` and `record`: what is written to `config` and to the grant, beside the policies.
 * - `prepare`: runs after the grant has been created.
 * - `logIn`: returns the response's body.
 */
import { signedLogin } from '../../../libs/plugins/auth/aws/dist/aws-world.fixture.js';
import { KEYTAB, SERVICE, ticketFor } from '../../../libs/plugins/auth/kerberos/dist/realm.fixture.js';
import { negotiateHeader } from '../../../libs/plugins/auth/kerberos/dist/write-request.js';
import { REVIEWER } from '../../../libs/plugins/auth/kubernetes/dist/api-server.fixture.js';
import { Authenticator } from '../../../libs/plugins/auth/passkey/dist/authenticator.fixture.js';
import { SLAPD_ADMIN } from '../../../libs/testing/dist/databases/index.js';
import { Browser, CLIENT } from '../../../libs/testing/dist/issuer/index.js';
import { USER_ARN, postAs } from '../../vault/import-auth/servers.mjs';
import { CALLBACK } from './providers.mjs';

const PASSWORD = { password: 'secret' };
const ORIGIN = 'https://coffer.example';
const BASE_DN = 'dc=example,dc=com';

const ROLE = { grant: 'role', folder: 'role' };
const USER = { grant: 'user', folder: 'users', name: 'ann' };
const MAPPED_USER = { ...USER, policiesField: 'policies' };

const logInWithPassword = (trial) => trial.send(`login/${trial.spelling()}`, PASSWORD);
const logInWithJwt = (trial, jwt) => trial.send('login', { role: trial.spelling(), jwt });
const directoryOf = ({ ldapPort }) => ({ url: `ldap://127.0.0.1:${ldapPort}`, userdn: BASE_DN, groupdn: BASE_DN });

function postWithCertificate({ providers, node, namespace }, path, token) {
  return postAs(node, providers.ca, providers.clientCertificate, namespace + path, token);
}

/** Kerberos rejects a second request with the same time. */
let microseconds = 0;

export const METHODS = {
  token: {
    grant: 'role',
    folder: 'roles',
    policiesField: 'allowed_policies',
    isAlwaysEnabled: true,
    record: () => ({ allowed_entity_aliases: '*', orphan: true }),
    logIn: (trial, type) => trial.write(`auth/token/create/${trial.spelling()}`, { entity_alias: trial.id, type }),
  },
  userpass: { ...USER, record: () => PASSWORD, logIn: logInWithPassword },
  approle: {
    ...ROLE,
    record: ({ id }) => ({ role_id: id }),
    async logIn(trial) {
      const { data } = await trial.write(`${trial.grantPath()}/secret-id`);
      return trial.send('login', { role_id: trial.id, secret_id: data.secret_id });
    },
  },
  jwt: {
    ...ROLE,
    config: ({ providers }) => ({ jwks_url: providers.issuer.keysUrl }),
    record: () => ({ role_type: 'jwt', user_claim: 'sub', bound_audiences: 'coffer' }),
    logIn: (trial) => logInWithJwt(trial, trial.providers.issuer.token({ sub: 'ann', aud: 'coffer' }, Date.now())),
  },
  oidc: {
    ...ROLE,
    config: ({ providers }) => ({
      oidc_discovery_url: providers.openId.url,
      oidc_client_id: CLIENT.id,
      oidc_client_secret: CLIENT.secret,
    }),
    record: () => ({ user_claim: 'sub', allowed_redirect_uris: CALLBACK }),
    async logIn(trial) {
      const { data } = await trial.send('oidc/auth_url', { role: trial.spelling(), redirect_uri: CALLBACK });
      const { url } = await new Browser('ann').visit(data.auth_url, CALLBACK);
      return trial.must('GET', `${trial.mount}/oidc/callback${new URL(url).search}`, { token: '' });
    },
  },
  ldap: { ...MAPPED_USER, config: ({ providers }) => directoryOf(providers), logIn: logInWithPassword },
  radius: {
    ...MAPPED_USER,
    config: ({ providers }) => ({ host: '127.0.0.1', port: providers.radiusPort, secret: 'shared' }),
    // The RADIUS server knows only this spelling.
    logIn: (trial) => trial.send('login/ann', PASSWORD),
  },
  okta: {
    ...MAPPED_USER,
    config: () => ({ org_name: '127', base_url: '0.0.1', api_token: 'okta' }),
    logIn: logInWithPassword,
  },
  github: {
    ...USER,
    folder: 'map/users',
    policiesField: 'value',
    config: ({ providers }) => ({ organization: 'acme', base_url: `https://127.0.0.1:${providers.webPort}/` }),
    logIn: (trial) => trial.send('login', { token: 'personal' }),
  },
  kubernetes: {
    ...ROLE,
    config: ({ providers }) => ({
      kubernetes_host: providers.kubernetesUrl,
      token_reviewer_jwt: REVIEWER,
      disable_local_ca_jwt: true,
    }),
    record: () => ({ bound_service_account_names: 'web', bound_service_account_namespaces: 'shop' }),
    logIn: async (trial) => logInWithJwt(trial, await trial.providers.kubernetes.token('shop', 'web')),
  },
  cert: {
    ...ROLE,
    folder: 'certs',
    record: ({ providers }) => ({ certificate: providers.ca.certPem }),
    logIn: async (trial) => (await postWithCertificate(trial, `${trial.mount}/login`)).body,
    renew: (trial, token) => postWithCertificate(trial, 'auth/token/renew-self', token),
  },
  aws: {
    ...ROLE,
    configPath: 'config/client',
    config({ providers }) {
      const url = `http://127.0.0.1:${providers.plainPort}`;
      return { access_key: 'a', secret_key: 's', iam_endpoint: url, sts_endpoint: url };
    },
    record: () => ({ auth_type: 'iam', bound_iam_principal_arn: USER_ARN }),
    async logIn(trial) {
      const signed = await signedLogin({ aws_access_key_id: 'a', aws_secret_access_key: 's' });
      return trial.send('login', { ...signed, role: trial.spelling() });
    },
  },
  azure: {
    ...ROLE,
    config: ({ providers }) => providers.azure.config,
    record: () => ({ bound_service_principal_ids: 'oid-web' }),
    logIn: (trial) => logInWithJwt(trial, trial.providers.azure.token({ oid: 'oid-web', appid: 'app-web' })),
  },
  gcp: {
    ...ROLE,
    config: ({ providers }) => ({ credentials: providers.google.credentials(providers.googleAccount) }),
    record: ({ providers }) => ({ type: 'iam', bound_service_accounts: providers.googleAccount.email }),
    logIn(trial) {
      const { google, googleAccount } = trial.providers;
      const role = trial.spelling();
      return trial.send('login', { role, jwt: google.accountToken(googleAccount, { aud: `vault/${role}` }) });
    },
  },
  passkey: {
    ...USER,
    config: () => ({ origins: ORIGIN }),
    async prepare(trial) {
      trial.passkey = new Authenticator(ORIGIN);
      const { code } = (await trial.write(`${trial.grantPath()}/enrolment`)).data;
      const { data: options } = await trial.send('registration/options', { code });
      await trial.send('registration', { code, credential: trial.passkey.create(options) });
    },
    async logIn(trial) {
      const { data: options } = await trial.send('login/options');
      return trial.send('login', { credential: trial.passkey.get(options) });
    },
  },
  spiffe: {
    ...ROLE,
    async config({ providers }) {
      const bundle = await (await fetch(providers.issuer.keysUrl)).text();
      return { trust_domain: 'example.org', profile: 'static', bundle, audience: 'coffer' };
    },
    record: () => ({ workload_id_patterns: 'shop/*' }),
    logIn(trial) {
      const claims = { sub: 'spiffe://example.org/shop/web', aud: ['coffer'] };
      return logInWithJwt(trial, trial.providers.issuer.token(claims, Date.now()));
    },
  },
  kerberos: {
    grant: 'group',
    folder: 'groups',
    name: 'staff',
    isNameExact: true,
    isRenewable: false,
    policiesField: 'policies',
    config: () => ({ keytab: KEYTAB.toString('base64'), service_account: SERVICE.join('/') }),
    prepare(trial) {
      const account = { binddn: SLAPD_ADMIN.dn, bindpass: SLAPD_ADMIN.password };
      return trial.write(`${trial.mount}/config/ldap`, { ...directoryOf(trial.providers), ...account });
    },
    logIn(trial) {
      const nowMs = Date.now();
      return trial.send('login', { authorization: negotiateHeader(ticketFor(nowMs), nowMs, microseconds++) });
    },
  },
};

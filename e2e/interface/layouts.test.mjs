/** The UI's layouts against the server: their fields exist, and an edit changes nothing but what was edited. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { textsOf, writeOf } from '../../apps/ui/src/engines/draft.ts';
import { AUTH_METHODS } from '../../apps/ui/src/engines/layouts/auth-methods.ts';
import { SECRETS_ENGINES } from '../../apps/ui/src/engines/layouts/secrets-engines.ts';
import { KEEP_SECRETS, declaredFields, groupsOf } from '../../apps/ui/src/engines/setting.ts';
import { AzureDirectory, GoogleIam } from '../../libs/testing/dist/clouds/index.js';
import { SLAPD_ADMIN, runSlapd } from '../../libs/testing/dist/databases/index.js';
import { warningsFrom } from '../harness/call.mjs';
import { must, startDevServer } from '../harness/cluster.mjs';
import { root } from '../harness/program.mjs';
import { startClouds } from '../vault/cloud-logins/clouds.mjs';

const azure = new AzureDirectory();
const google = new GoogleIam();
google.policies.set('projects/shop', {});
const GOOGLE_APP = { service_account_email: google.createAccount('app').email, token_scopes: 'a' };
const bindings = 'resource "projects/shop" { roles = ["roles/viewer"] }';

/** A closed local port. */
const URL = 'http://127.0.0.1:1';
const TTL = { token_ttl: '2h' };
const ROLE = { token_policies: 'a,b', token_max_ttl: '9h' };
const DIRECTORY = { url: 'ldap://127.0.0.1:1', binddn: 'cn=a', bindpass: 'pw', userdn: 'ou=b', userattr: 'uid' };
const MAPPING = [{ policies: 'a' }, { policies: 'b' }];
const USER = [{ policies: 'a', groups: 'g,h' }, { policies: 'b' }];
const JWT_CONFIG = [
  { oidc_discovery_url: URL, oidc_client_id: 'a', oidc_client_secret: 'b', skip_jwks_validation: true },
  { default_role: 'a', skip_jwks_validation: 'true' },
];
const JWT_ROLE = [
  { ...ROLE, role_type: 'jwt', user_claim: 'sub', bound_claims_type: 'glob', bound_claims: { a: 'b*' } },
  TTL,
];

/** For each kind: an object with values other than the defaults, and texts that a user types. */
const samples = (certificate, ldapUrl) => ({
  'auth/approle/role/': [{ ...ROLE, secret_id_num_uses: 3 }, TTL],
  'auth/aws/config/client': [
    { access_key: 'a', secret_key: 'b', sts_endpoint: URL, sts_region: 'eu-west-1' },
    { max_retries: '2' },
  ],
  'auth/aws/role/': [
    {
      ...ROLE,
      auth_type: 'iam',
      bound_iam_principal_arn: 'arn:aws:iam::123456789012:role/a',
      resolve_aws_unique_ids: false,
    },
    TTL,
  ],
  'auth/azure/config': [{ tenant_id: 'a', resource: URL, client_id: 'b', client_secret: 'c' }, { max_retries: '2' }],
  'auth/azure/role/': [{ ...ROLE, bound_group_ids: 'a' }, TTL],
  'auth/cert/certs/': [{ ...ROLE, certificate, allowed_common_names: 'a', ocsp_fail_open: true }, TTL],
  'auth/gcp/config': [{ iam_alias: 'unique_id' }, { gce_alias: 'instance_id' }],
  'auth/gcp/role/': [{ ...ROLE, type: 'iam', bound_service_accounts: 'a@b.example', max_jwt_exp: 600 }, TTL],
  'auth/github/config': [{ ...ROLE, organization: 'a', organization_id: 1, base_url: URL }, TTL],
  'auth/github/map/teams/': [{ value: 'a' }, { value: 'b\nc' }],
  'auth/github/map/users/': [{ value: 'a' }, { value: 'b' }],
  'auth/jwt/config': JWT_CONFIG,
  'auth/jwt/role/': JWT_ROLE,
  'auth/kubernetes/config': [
    { kubernetes_host: URL, token_reviewer_jwt: 'a', issuer: 'b', disable_iss_validation: false },
    { use_annotations_as_alias_metadata: 'true' },
  ],
  'auth/kubernetes/role/': [
    {
      ...ROLE,
      bound_service_account_names: 'a',
      bound_service_account_namespaces: 'b',
      audience: 'c',
      alias_name_source: 'serviceaccount_name',
    },
    TTL,
  ],
  'auth/ldap/config': [{ ...ROLE, ...DIRECTORY }, TTL],
  'auth/ldap/groups/': MAPPING,
  'auth/ldap/users/': USER,
  'auth/oidc/config': JWT_CONFIG,
  'auth/oidc/role/': JWT_ROLE,
  'auth/okta/config': [
    { ...ROLE, org_name: 'a', base_url: 'okta.invalid', api_token: 'b', bypass_okta_mfa: true },
    TTL,
  ],
  'auth/okta/groups/': MAPPING,
  'auth/okta/users/': USER,
  'auth/radius/config': [
    { ...ROLE, host: '127.0.0.1', port: 1, secret: 'a', unregistered_user_policies: 'b', nas_port: 3 },
    TTL,
  ],
  'auth/radius/users/': MAPPING,
  'auth/scep/role/': [{ auth_type: 'static-challenge', challenge: 'wonderland', token_policies: 'a' }, TTL],
  'auth/userpass/users/': [{ ...ROLE, password: 'wonderland' }, TTL],
  'aws/config/root': [
    { access_key: 'a', secret_key: 'b', iam_endpoint: URL, sts_endpoint: URL, username_template: 'u-{{random 8}}' },
    { max_retries: '2' },
  ],
  'aws/roles/': [
    { credential_type: 'assumed_role', role_arns: 'arn:aws:iam::123456789012:role/a', external_id: 'ab' },
    { default_sts_ttl: '1h' },
  ],
  'azure/config': [azure.engineConfig, { root_password_ttl: '9h' }],
  'azure/roles/': [{ azure_groups: '[{"group_name":"staff"}]', permanently_delete: true, tags: 'a' }, { ttl: '1h' }],
  'consul/config/access': [
    { address: '127.0.0.1:1', scheme: 'https', token: 'a', ca_cert: certificate },
    { address: '127.0.0.1:2', token: 'b' },
  ],
  'consul/roles/': [
    { consul_policies: 'a', service_identities: ['b:dc1,dc2'], local: true, ttl: '1h' },
    { max_ttl: '2h' },
  ],
  'database/config/': [
    {
      plugin_name: 'postgresql-database-plugin',
      connection_url: 'postgresql://{{username}}:{{password}}@127.0.0.1:1/a',
      username: 'a',
      password: 'b',
      verify_connection: false,
      allowed_roles: '*',
    },
    { max_open_connections: '2' },
  ],
  'database/roles/': [{ db_name: 'one', creation_statements: ['a, b', 'c'] }, { default_ttl: '1h' }],
  'database/static-roles/': [
    { db_name: 'one', username: 'b', rotation_period: '24h', skip_import_rotation: true },
    { rotation_statements: 'a {{password}}' },
  ],
  'kubernetes/config': [{ kubernetes_host: URL, service_account_jwt: 'a' }, { disable_local_ca_jwt: 'true' }],
  'kubernetes/roles/': [
    { allowed_kubernetes_namespaces: 'a', kubernetes_role_name: 'b', kubernetes_role_type: 'ClusterRole' },
    { token_max_ttl: '2h' },
  ],
  'ldap/config': [
    { ...DIRECTORY, url: ldapUrl, binddn: SLAPD_ADMIN.dn, bindpass: SLAPD_ADMIN.password },
    { userdn: 'ou=c' },
  ],
  'ldap/role/': [
    { creation_ldif: 'dn: cn=a\nobjectClass: person', deletion_ldif: 'dn: cn=a\nchangetype: delete', max_ttl: '9h' },
    { default_ttl: '1h' },
  ],
  'ldap/static-role/': [
    { username: 'ann', dn: 'uid=ann,ou=people,dc=example,dc=com', rotation_period: '24h', skip_import_rotation: true },
    { rotation_period: '48h' },
  ],
  'gcp/config': [{ credentials: google.createKey(google.createAccount('root')), max_ttl: '9h' }, { ttl: '1h' }],
  'gcp/roleset/': [{ project: 'shop', token_scopes: 'a', bindings }, { token_scopes: 'b' }],
  'gcp/static-account/': [{ ...GOOGLE_APP, bindings }, { bindings: bindings.replace('viewer', 'editor') }],
  'gcp/impersonated-account/': [GOOGLE_APP, { ttl: '1h' }],
  'nomad/config/access': [{ address: URL, token: 'a' }, { max_token_name_length: '99' }],
  'nomad/role/': [{ type: 'management' }, { global: 'true' }],
  'pki/roles/': [
    { allowed_domains: 'a', key_type: 'ec', allow_localhost: false, ou: ['b'], policy_identifiers: '1.2.3' },
    { ttl: '1h' },
  ],
  'pki/config/urls': [{ ocsp_servers: URL, enable_templating: true }, { issuing_certificates: URL }],
  'rabbitmq/roles/': [{ vhosts: '{"/":{"configure":"a","write":"b","read":"c"}}' }, { tags: 'management' }],
  'ssh/roles/': [
    { key_type: 'ca', allow_host_certificates: true, allowed_user_key_lengths: { rsa: 4096 } },
    { ttl: '1h' },
  ],
});

const mounts = [
  ...[...AUTH_METHODS].map(([type, kinds]) => [`auth/${type}/`, type, kinds]),
  ...[...SECRETS_ENGINES].map(([type, kinds]) => [`${type}/`, type, kinds]),
];

describe('the layouts of the web UI', () => {
  let server;
  let slapd;
  let clouds;
  let document;
  let certificate;

  before(async () => {
    slapd = await runSlapd({ ldif: readFileSync(join(root, 'e2e/conformance/services/ldap.ldif'), 'utf8') });
    clouds = await startClouds({ azure, google });
    server = await startDevServer({ env: clouds.env });
    for (const [mount, type] of mounts)
      await must(server, 'POST', `sys/${mount.startsWith('auth/') ? '' : 'mounts/'}${mount.slice(0, -1)}`, { type });
    document = await must(server, 'GET', 'sys/internal/specs/openapi');
    ({ certificate } = (
      await must(server, 'POST', 'pki/root/generate/internal', { common_name: 'CA', key_type: 'ec' })
    ).data);
  });
  after(async () => {
    await server?.stop();
    await clouds?.stop();
    await slapd?.program.remove();
  });

  for (const [mount, , kinds] of mounts)
    for (const kind of kinds)
      it(mount + kind.path, async () => {
        const fields = declaredFields(document, mount, kind);
        const settings = groupsOf(fields, kind).flatMap((group) => group.settings);
        const declared = settings.map(({ name }) => name);
        const named = [...Object.values(kind.groups).flat(), ...(kind.required ?? [])];
        assert.deepEqual(
          named.filter((name) => !declared.includes(name)),
          [],
        );
        assert.equal(new Set(settings.map(({ label }) => label)).size, settings.length, 'two fields share a label');

        const path = mount + kind.path.replace(/\/$/, kind.path.startsWith('static') ? '/two' : '/one');
        const read = async () => {
          const { data } = await must(server, 'GET', path);
          return kind.flatten?.(data) ?? data;
        };
        const [sample, texts] = samples(certificate, `ldap://127.0.0.1:${slapd.port}`)[mount + kind.path];
        await must(server, 'POST', path, sample);
        const stored = await read();
        const draft = { stored, texts: new Map(Object.entries({ ...textsOf(stored, settings, kind), ...texts })) };
        const warnings = await warningsFrom(
          server,
          'POST',
          path,
          writeOf(
            draft,
            settings,
            kind,
            fields.some(({ name }) => name === KEEP_SECRETS),
          ),
        );
        assert.doesNotMatch(warnings.join(), /unrecognized|(?<!does not exist, so it has )no effect/);
        const now = await read();
        const differs = (name) => JSON.stringify(now[name]) !== JSON.stringify(stored[name]);
        assert.deepEqual(
          [...new Set([...declared, ...Object.keys(sample)])].filter(differs),
          Object.keys(texts).slice(0, 1),
        );
      });
});

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { TestServer } from './test-server.fixture.ts';
import type { Reply } from './test-server.fixture.ts';

process.env.COFFER_DATABASE_HOSTS_WITHOUT_TLS = 'listed.invalid';
const server = await TestServer.start();
afterAll(() => server.stop());
for (const type of ['kv-v1', 'kv-v2', 'transit', 'pki', 'ssh', 'ldap', 'consul', 'database', 'aws', 'gcp'])
  await server.write(`sys/mounts/${type}`, { type });
for (const type of ['userpass', 'approle', 'okta', 'gcp', 'aws', 'oidc', 'kubernetes'])
  await server.write(`sys/auth/${type}`, { type });
await server.write('sys/namespaces/team');
await server.write('auth/token/roles/limited', { allowed_policies: 'default' });
await server.write('kv-v1/app', { value: 'a' });
await server.write('kv-v2/data/app', { data: { value: 'a' } });
await server.write('transit/keys/app');
const { certificate } = (await server.write('pki/root/generate/internal', { common_name: 'ca' })).data;
const { csr } = (await server.write('pki/intermediate/generate/exported', { common_name: 'a.test', key_type: 'ec' }))
  .data;
await server.write('pki/roles/app', { allow_any_name: true, key_type: 'ec', ttl: '1h' });

const READ = 'path "x" { capabilities = ["read"] }';
const SECRET = { data: { value: 'b' } };
const NOWHERE = 'https://127.0.0.1:1';
const POSTGRESQL = { plugin_name: 'postgresql-database-plugin', connection_url: 'postgres://127.0.0.1:1/a' };
const SSH_CA = { key_type: 'ca', allow_user_certificates: true };
const USER = 'POST auth/userpass/users/ann';

function send(line: string, body?: unknown, token?: string): Promise<Reply> {
  const [method = '', path = ''] = line.split(' ');
  const text = typeof body === 'string' ? body : (JSON.stringify(body) ?? '');
  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  const headers = { 'content-length': String(Buffer.byteLength(text)), 'content-type': type };
  return server.call({ method, path, body: text, headers, ...(token !== undefined && { token }) });
}

const read = async (path: string): Promise<Readonly<Record<string, unknown>>> => (await server.must({ path })).data;

function warningsOf({ headers, text }: Reply): string {
  const { warnings } = JSON.parse(text || '{}') as { readonly warnings?: unknown };
  return [headers['x-coffer-warning'], warnings].flat().join('');
}

async function expectSuccess(line: string, body?: unknown): Promise<Reply> {
  const reply = await send(line, body);
  expect(reply.status < 300 ? 'success' : reply.text).toBe('success');
  return reply;
}

/** What the rejected requests would have changed. */
async function state(): Promise<readonly string[]> {
  const paths = [
    'auth/token/accessors?list=true',
    'auth/userpass/users?list=true',
    'auth/token/roles?list=true',
    'sys/policies/acl?list=true',
    'sys/mounts',
    'sys/auth/userpass/tune',
    'kv-v1/app',
    'kv-v2/metadata/app',
    'transit/keys/app',
  ];
  const replies = await Promise.all(paths.map((path) => server.call({ path })));
  return replies.map(({ text }) => JSON.stringify((JSON.parse(text) as { readonly data?: unknown }).data));
}

describe('a protection that would be ignored', () => {
  it.each<[string, unknown, string]>([
    // Misplaced.
    ['POST auth/token/create?policies=default&ttl=1m', {}, 'policies must be sent in the top level of the body'],
    ['POST team/auth/token/create?num_uses=1', {}, 'num_uses must be sent in'],
    ['POST auth/token/create?renewable=false', {}, 'renewable must be sent in'],
    ['POST auth/token/create', { data: { policies: ['default'] } }, 'policies must be sent in'],
    ['POST auth/token/create', { wrap_ttl: '1m' }, 'wrap_ttl must be sent in the header X-Vault-Wrap-TTL'],
    ['GET kv-v1/app?wrap_ttl=1m', undefined, 'wrap_ttl must be sent in the header'],
    ['POST kv-v2/data/app?cas=0', SECRET, 'cas must be sent in the map options'],
    ['POST kv-v2/data/app', { ...SECRET, cas: 0 }, 'cas must be sent in the map options'],
    ['POST sys/policies/acl/p?cas=1', { policy: READ }, 'cas must be sent in'],
    ['POST sys/mounts/new', { type: 'kv', max_lease_ttl: '1h' }, 'max_lease_ttl must be sent in the map config'],
    ['POST sys/auth/userpass/tune', { config: { max_lease_ttl: '1h' } }, 'max_lease_ttl must be sent in the top'],
    ['POST sys/auth/userpass/tune', { lockout_threshold: 3 }, 'must be sent in the map user_lockout_config'],
    // Contradicted.
    ['POST auth/token/create?ttl=1m', { ttl: '1h' }, 'ttl was sent twice'],
    ['POST auth/token/create', '{"policies":["default"],"policies":[]}', 'policies was sent twice'],
    ['POST auth/token/create/limited', { role_name: 'other' }, 'role_name was sent twice'],
    // Misspelt.
    ['POST auth/token/create', { policy: 'default' }, 'unknown parameter policy: did you mean policies?'],
    ['POST auth/token/create', { token_policies: 'default' }, 'did you mean policies?'],
    ['POST auth/token/create', { numUses: 1 }, 'did you mean num_uses?'],
    ['POST auth/token/create', { tll: '1m' }, 'did you mean ttl?'],
    [USER, { password: 'p', token_bound_cidr: '10.0.0.0/8' }, 'did you mean token_bound_cidrs?'],
    [USER, { password: 'p', token_polices: 'a' }, 'did you mean token_policies?'],
    ['POST transit/keys/app/config', { deletion_alowed: false }, 'did you mean deletion_allowed?'],
    ['POST pki/roles/other', { allow_local_host: false }, 'did you mean allow_localhost?'],
    ['POST pki/root/generate/internal', { max_path_lenght: 0 }, 'did you mean max_path_length?'],
    ['PATCH pki/roles/app', { allow_subdomain: false }, 'did you mean allow_subdomains?'],
    ['POST kv-v2/data/app', { ...SECRET, options: { CAS: 0 } }, 'did you mean cas?'],
    ['POST sys/mounts/new', { type: 'kv', config: { max_lease_tll: '1h' } }, 'did you mean max_lease_ttl?'],
    ['POST sys/auth/userpass/tune', { user_lockout_config: { lockout_treshold: 3 } }, 'mean lockout_threshold?'],
    ['POST transit/encrypt/app', { batch_input: [{ plaintext: '', asociated_data: 'YQ==' }] }, 'associated_data?'],
    // Misspelt, so that a change would reach further.
    ['POST sys/quotas/rate-limit/q', { rate: 10_000, paths: 'kv-v1/' }, 'did you mean path?'],
    ['POST sys/quotas/rate-limit/q', { rate: 10_000, intervall: '1h' }, 'did you mean interval?'],
    ['POST sys/quotas/lease-count/q', { max_leases: 10_000, path: 'auth/approle/', roles: 'a' }, 'did you mean role?'],
    ['POST pki/tidy', { tidy_cert_store: true, safety_bufer: '10000h' }, 'did you mean safety_buffer?'],
    ['POST pki/config/auto-tidy', { issuer_safety_bufer: '10000h' }, 'did you mean issuer_safety_buffer?'],
    ['POST auth/aws/tidy/identity-accesslist?safety_buffer=10000h', {}, 'safety_buffer must be sent in'],
    ['POST auth/aws/role/app/tag', { instanceId: 'i-1' }, 'did you mean instance_id?'],
    ['POST sys/internal/counters/config', { retention_month: 60 }, 'did you mean retention_months?'],
    ['POST sys/events/webhooks/w', { event_type: 'kv*' }, 'did you mean event_types?'],
    ['POST sys/events/webhooks/w', { filters: 'data_path == "a"' }, 'did you mean filter?'],
    // Unsupported.
    ['DELETE kv-v2/metadata/app?dry_run=true', undefined, 'dry_run is not supported by this operation: remove it'],
    ['DELETE kv-v2/metadata/app?version=1', undefined, 'version is not supported'],
    ['DELETE kv-v2/data/app', { versions: [7] }, 'versions is not supported'],
    ['DELETE kv-v1/app?dry_run', undefined, 'dry_run is not supported'],
    ['DELETE sys/mounts/kv-v1', { dryRun: true }, 'dryRun is not supported'],
    ['DELETE sys/policies/acl/p?cas=0', undefined, 'cas is not supported'],
    ['POST kv-v1/app?cas=0', { value: 'b' }, 'cas is not supported'],
    ['POST kv-v2/data/app', { ...SECRET, delete_version_after: '1h' }, 'delete_version_after is not supported'],
    ['POST kv-v2/destroy/app', { versions: [1], dry_run: true }, 'dry_run is not supported'],
    ['POST auth/token/create', { bound_cidrs: '10.0.0.0/8' }, 'bound_cidrs is not supported'],
    ['POST auth/token/create', { max_ttl: '1h' }, 'max_ttl is not supported'],
    [USER, { password: 'p', disabled: true }, 'disabled is not supported'],
    [USER, { password: 'p', enabled: false }, 'enabled is not supported'],
    ['POST auth/token/roles/new', { token_policies: 'a' }, 'use allowed_policies'],
    ['POST pki/issue/app', { common_name: 'a.test', key_usage: 'DigitalSignature' }, 'key_usage is not supported'],
    ['POST pki/sign/app', { csr, ext_key_usage: ['ClientAuth'] }, 'ext_key_usage is not supported'],
    ['POST pki/sign/app', { csr, ext_key_usage_oids: '1.2.3' }, 'ext_key_usage_oids is not supported'],
    ['POST pki/sign/app', { csr, server_flag: false }, 'server_flag is not supported'],
    ['POST pki/roles/app', { key_usage: 'Signature' }, 'key_usage has no known usage'],
    ['POST pki/sign-verbatim', { csr, ext_key_usage: 'Client' }, 'ext_key_usage has no known usage'],
    ['POST ssh/roles/a', { ...SSH_CA, valid_principals: 'ann' }, 'valid_principals is not supported'],
    ['POST ssh/roles/a', { ...SSH_CA, critical_options: { 'force-command': 'a' } }, 'critical_options is not'],
    ['POST ssh/roles/a', { ...SSH_CA, cidr_list: '10.0.0.0/8' }, 'set source-address in default_critical_options'],
    ['POST ssh/roles/a', { key_type: 'otp', default_user: 'a', ttl: '1m' }, 'ttl is not supported'],
    ['POST pki/intermediate/generate/internal', { permitted_dns_domains: 'a.test' }, 'send it to the CA that signs'],
    // In the options that a handler parses, or without effect beside another field.
    ['POST sys/mounts/new', { type: 'kv-v2', options: { cas_requried: 'true' } }, 'did you mean cas_required?'],
    ['POST sys/mounts/kv-v2/tune', { options: { max_versions: '3' } }, 'max_versions is not supported'],
    ['POST sys/audit/new', { type: 'file', options: { file_path: 'discard', exlude: '[]' } }, 'mean exclude?'],
    [
      'POST sys/policies/password/p',
      { policy: 'length = 8 rule "charset" { charset = "ab" min_chars = 2 }' },
      'min_chars',
    ],
    ['POST database/config/db', { ...POSTGRESQL, sslmode: 'verify-full' }, 'sslmode is not supported'],
    ['POST database/config/db', { ...POSTGRESQL, allowed_role: 'a' }, 'did you mean allowed_roles?'],
    ['POST database/config/db', { ...POSTGRESQL, tls: true }, 'tls is not supported by postgresql'],
    ['POST auth/oidc/config', { oidc_discovery_url: NOWHERE, jwks_ca_pem: certificate }, 'oidc_discovery_ca_pem'],
    ['POST auth/oidc/config', { jwks_pairs: [{ jwks_url: NOWHERE, jwks_ca_pen: certificate }] }, 'jwks_ca_pem?'],
    ['POST transit/encrypt/app', { associated_data: 'YQ==', batch_input: [{ plaintext: '' }] }, 'in each item'],
    // As hvac's `create_orphan(role_name=…)` sends it.
    ['POST auth/token/create-orphan', { role_name: 'limited' }, 'write to auth/token/create/ROLE'],
  ])('stops %s (%#)', async (line, body, error) => {
    const before = await state();
    expect(await send(line, body)).toMatchObject({ status: 400, text: expect.stringContaining(error) });
    expect(await state()).toEqual(before);
  });

  it('tells nothing to a token that may not use the route', async () => {
    const { client_token: token } = (await server.write('auth/token/create', { policies: 'default' })).auth;
    expect((await send(USER, { token_bound_cidr: '10.0.0.0/8' }, token)).status).toBe(403);
  });

  it('shows no value, and no name that may be one', async () => {
    const { status, text } = await send('POST auth/token/create', { 'my ttl is hidden': 'hidden' });
    expect([status, text.includes('hidden')]).toEqual([400, false]);
  });
});

const KUBERNETES_ROLE = { bound_service_account_names: 'a', bound_service_account_namespaces: 'a' };
const DATABASE_ROLE = { db_name: 'db', creation_statements: 'SELECT 1' };
const JWT_ROLE = { role_type: 'jwt', user_claim: 'sub', bound_subject: 'a' };

async function errorsOf(line: string, body?: unknown): Promise<readonly string[]> {
  const { status, text } = await send(line, body);
  expect(status).toBe(400);
  return (JSON.parse(text) as { readonly errors: readonly string[] }).errors;
}

describe('the error for an ignored limit', () => {
  it.each<[string, unknown, string]>([
    ['POST auth/kubernetes/role/vault', { ...KUBERNETES_ROLE, bound_audiences: 'vault' }, 'use audience'],
    ['POST auth/kubernetes/role/a', { bound_namespaces: 'a' }, 'use bound_service_account_namespaces'],
    ['POST auth/kubernetes/config', { token_ttl: '1h' }, 'set token_ttl in auth/kubernetes/role/NAME'],
    ['POST database/roles/a', { ...DATABASE_ROLE, ttl: '1h' }, 'use default_ttl'],
    ['POST auth/oidc/role/a', { ...JWT_ROLE, bound_issuer: NOWHERE }, 'set bound_issuer in auth/oidc/config'],
    ['POST auth/oidc/role/a', { ...JWT_ROLE, bound_repository: 'a/b' }, 'bound_claims'],
    ['POST auth/token/create', { max_ttl: '1h' }, 'use explicit_max_ttl'],
    ['POST auth/token/create', { bound_cidrs: '10.0.0.0/8' }, 'set token_bound_cidrs in auth/token/roles/ROLE_NAME'],
    ['POST auth/token/renew-self', { ttl: '1h' }, 'use increment'],
    ['POST pki/issue/app', { common_name: 'a.test', key_usage: 'CertSign' }, 'set key_usage in pki/roles/NAME'],
    ['POST ssh/roles/a', { ...SSH_CA, valid_principals: 'ann' }, 'use allowed_users'],
    ['POST kv-v2/data/app', { ...SECRET, ttl: '1h' }, 'delete_version_after in kv-v2/metadata/PATH'],
    ['DELETE kv-v2/data/app?version=1', undefined, 'set versions in kv-v2/delete/PATH or versions in kv-v2/destroy/'],
    ['POST kv-v1/app?cas=0', { value: 'b' }, 'X-Coffer-If-Match'],
    ['POST transit/keys/app', { max_lease_ttl: '1h' }, 'set max_lease_ttl in sys/mounts/transit/tune'],
    [USER, { password: 'p', disabled: true }, 'set disabled in identity/entity/id/ID'],
    [USER, { password: 'p', lockout_threshold: 3 }, 'set user_lockout_config in sys/auth/userpass/tune'],
    ['POST database/config/db', { ...POSTGRESQL, sslmode: 'verify-full' }, 'in connection_url'],
    ['POST pki/config/urls', { issuing_certificates: 'ca.test:8200/v1/pki/ca' }, 'the scheme is missing'],
    ['POST transit/keys/app', { max_uses: 3 }, 'remove it'],
  ])('of %s with %j says: %s', async (line, body, remedy) => {
    expect(await errorsOf(line, body)).toEqual([expect.stringContaining(remedy)]);
  });

  it('names the parameter that was sent', async () => {
    expect(await errorsOf('POST auth/token/roles/new', { policies: 'ci' })).toEqual([
      'policies is not supported by this operation: use allowed_policies; nothing was changed',
    ]);
  });

  it('names all faults at once', async () => {
    const role = { secretid_ttl: '1h', token_max_tll: '1h', token_ttl: 'soon', token_num_uses: 'few' };
    expect(await errorsOf('POST auth/approle/role/faulty', role)).toEqual([
      expect.stringContaining('"token_num_uses"'),
      expect.stringContaining('"token_ttl"'),
      'unknown parameter secretid_ttl: did you mean secret_id_ttl?',
      'unknown parameter token_max_tll: did you mean token_max_ttl?; nothing was changed',
    ]);
  });

  // Public scripts send these, and Vault drops the limit.
  it.each<[string, unknown, string]>([
    ['POST auth/token/roles/new', { ttl: '1h' }, 'did you mean token_ttl?'],
    ['POST auth/token/roles/new', { max_ttl: '1h' }, 'did you mean token_max_ttl?'],
    ['POST auth/token/roles/new', { max_ttl: '768h', period: '1h' }, 'did you mean token_max_ttl?'],
    [USER, { password: 'p', token_policy: 'ann' }, 'did you mean token_policies?'],
    ['POST auth/userpass/users/carl', { pasword: 'carl' }, 'did you mean password?'],
  ])('still stops %s with %j', async (line, body, error) => {
    expect(await errorsOf(line, body)).toEqual([expect.stringContaining(error)]);
  });
});

describe('a public script that is unsafe on Vault', () => {
  it('cannot admit every user of GitHub Actions', async () => {
    await server.write('sys/auth/actions', { type: 'jwt' });
    const bound_issuer = 'https://token.actions.githubusercontent.com';
    await server.write('auth/actions/config', { jwt_validation_pubkeys: certificate, bound_issuer });
    const role = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'a', bound_issuer };
    expect(await errorsOf('POST auth/actions/role/a', role)).toEqual([expect.stringContaining('would admit anyone')]);
  });

  it("cannot make a static role of the connection's own user", async () => {
    const connection_url = 'postgres://{{username}}:{{password}}@127.0.0.1:1/a';
    const login = { username: 'own', password: 'p', verify_connection: false, allowed_roles: '*' };
    await server.write('database/config/own', { ...POSTGRESQL, connection_url, ...login });
    const role = { db_name: 'own', username: 'own', rotation_period: '1h', skip_import_rotation: true };
    expect(await errorsOf('POST database/static-roles/own', role)).toEqual([expect.stringContaining('connection')]);
  });

  it('keeps no token of a recreated AppRole, and is told so', async () => {
    const role = { role_id: 'reset', bind_secret_id: false, token_bound_cidrs: '127.0.0.0/8' };
    await server.write('auth/approle/role/reset', role);
    const { client_token: token } = (await server.write('auth/approle/login', { role_id: 'reset' })).auth;
    expect(warningsOf(await expectSuccess('DELETE auth/approle/role/reset'))).toContain('ends tokens');
    await server.write('auth/approle/role/reset', role);
    expect((await send('GET auth/token/lookup-self', undefined, token)).status).toBe(403);
  });

  it('needs a TLS mode for a database, unless the server lists its host', async () => {
    const to = (host: string) => ({ ...POSTGRESQL, connection_url: `postgres://${host}/a`, verify_connection: false });
    const errors = await errorsOf('POST database/config/remote', to('other.invalid'));
    expect(errors).toEqual([expect.stringContaining('database_hosts_without_tls')]);
    await expectSuccess('POST database/config/remote', to('listed.invalid'));
  });
});

describe('a limit that already holds', () => {
  const ISSUER = 'https://ci.example.com';
  beforeAll(async () => {
    await server.write('sys/auth/ci', { type: 'jwt' });
    await server.write('auth/ci/config', { jwt_validation_pubkeys: certificate, bound_issuer: ISSUER });
    await server.write('sys/mounts/brief', { type: 'database', config: { default_lease_ttl: '1h' } });
    await server.write('brief/roles/long', { ...DATABASE_ROLE, default_ttl: '8h' });
    await server.write('pki/roles/client', { allow_any_name: true, key_type: 'ec', max_ttl: '1h', server_flag: false });
  });

  it.each<[string, unknown, string]>([
    ['POST auth/ci/role/a', { ...JWT_ROLE, bound_issuer: ISSUER }, '[bound_issuer]'],
    ['POST auth/kubernetes/role/b', { ...KUBERNETES_ROLE, audience: 'a', bound_audiences: 'a' }, '[bound_audiences]'],
    ['POST database/roles/b', { ...DATABASE_ROLE, ttl: '1h', max_ttl: '1h' }, '[ttl]'],
    ['POST brief/roles/b', { ...DATABASE_ROLE, ttl: '2h' }, '[ttl]'],
    ['POST auth/token/roles/yearly', { orphan: true, max_ttl: '8760h' }, '[max_ttl]'],
    ['POST pki/issue/client', { common_name: 'a.test', server_flag: false, max_ttl: '2h' }, '[max_ttl server_flag]'],
    ['POST ssh/roles/otp', { key_type: 'otp', default_user: 'a', ttl: '768h' }, 'ttl'],
  ])('only warns, also the second time: %s with %j', async (line, body, warning) => {
    for (let round = 0; round < 2; round++) expect(warningsOf(await expectSuccess(line, body))).toContain(warning);
  });

  it.each<[string, unknown, string]>([
    ['POST auth/ci/role/b', { ...JWT_ROLE, bound_issuer: NOWHERE }, 'bound_issuer'],
    ['POST brief/roles/c', { ...DATABASE_ROLE, ttl: '30m' }, 'ttl'],
    ['POST brief/roles/long', { ...DATABASE_ROLE, ttl: '2h' }, 'ttl'],
    ['POST brief/roles/c', { ...DATABASE_ROLE, ttl: '2h', default_ttl: '8h' }, 'ttl'],
    ['POST pki/issue/client', { common_name: 'a.test', server_flag: false, max_ttl: '1m' }, 'max_ttl'],
    ['POST pki/sign-verbatim/client', { csr, server_flag: false }, 'server_flag'],
  ])('is not a stricter one: %s with %j', async (line, body, name) => {
    expect(await errorsOf(line, body)).toEqual([expect.stringMatching(`^${name} is not supported`)]);
  });

  it('is not one that only resembles it', async () => {
    await server.write('auth/approle/role/hourly', { token_max_ttl: '1h', secret_id_num_uses: 1 });
    await server.write('sys/mounts/brief-ldap', { type: 'ldap', config: { default_lease_ttl: '1h' } });
    const periodic = { token_period: '1h', token_max_ttl: '24h' };
    const errors = [
      await errorsOf('POST auth/approle/role/hourly/secret-id', { max_ttl: '1h' }),
      await errorsOf('POST auth/approle/role/hourly/secret-id', { ttl: '30m', token_ttl: '1h' }),
      await errorsOf('POST auth/approle/role/periodic', { ...periodic, explicit_max_ttl: '24h' }),
      await errorsOf('POST brief-ldap/library/a', { service_account_names: 'a', default_ttl: '1h' }),
    ];
    const names = ['max_ttl', 'token_ttl', 'explicit_max_ttl', 'default_ttl'];
    expect(errors).toEqual(names.map((name) => [expect.stringContaining(name)]));
    await expectSuccess('POST auth/approle/role/hourly/secret-id', { secret_id_num_uses: 1, token_max_ttl: '1h' });
  });

  it('does not let a token that may only create a role replace one', async () => {
    await server.write('sys/policies/acl/creator', { policy: 'path "auth/ci/role/*" { capabilities = ["create"] }' });
    const { client_token: token } = (await server.write('auth/token/create', { policies: 'creator' })).auth;
    const write = async () => (await send('POST auth/ci/role/c', { ...JWT_ROLE, bound_issuer: ISSUER }, token)).status;
    expect([(await write()) < 300, await write()]).toEqual([true, 403]);
  });
});

describe('a limit that only seems to hold', () => {
  const FAR = '2099-01-01T00:00:00Z';
  const NETWORK = '10.0.0.0/8';
  const ANY = { allow_any_name: true, key_type: 'ec' };
  const NAME = { common_name: 'a.test' };
  const DAILY = { token_period: '24h', token_ttl: '1h', token_max_ttl: '48h' };
  const IMPERSONATED = { service_account_email: 'a@b.invalid', token_scopes: 'a' };
  const ACCOUNT = { allowed_kubernetes_namespaces: 'a', service_account_name: 'a' };
  beforeAll(async () => {
    for (const type of ['gcp', 'kubernetes'])
      await server.write(`sys/mounts/short-${type}`, { type, config: { default_lease_ttl: '10m' } });
    await server.write('sys/auth/short', { type: 'userpass', config: { default_lease_ttl: '10m' } });
    await server.write('sys/auth/daily', { type: 'radius' });
    await server.write('auth/daily/config', { host: '127.0.0.1', secret: 's', ...DAILY });
    await server.write('auth/approle/role/daily', DAILY);
    await server.write('pki/roles/hourly', {
      ...ANY,
      max_ttl: '1h',
      ext_key_usage: 'ClientAuth',
      not_after_bound: 'permit',
    });
    await server.write('pki/roles/dated', { ...ANY, max_ttl: '1h', not_after: new Date(Date.now() + 864e5) });
    await server.write('pki/roles/server', { ...ANY, ttl: '1h', server_flag: false, ext_key_usage: 'ServerAuth' });
  });

  it.each<[string, string, object]>([
    // A period or a date overrides the TTLs.
    ['token_ttl', 'auth/daily/users/a', { policies: 'a', token_ttl: '1h' }],
    ['token_max_ttl', 'auth/approle/role/daily/secret-id', { token_max_ttl: '48h' }],
    ['max_ttl', 'pki/issue/dated', { ...NAME, max_ttl: '1h' }],
    ['max_ttl', 'pki/issue/hourly', { ...NAME, max_ttl: '1h', not_after: new Date(Date.now() + 864e5) }],
    ['maximum_ttl', 'pki/roles/a', { ...ANY, maximum_ttl: '768h', not_after: FAR }],
    // A role's flags and its list of usages add up.
    ['ext_key_usage', 'pki/issue/hourly', { ...NAME, ext_key_usage: 'ClientAuth' }],
    ['server_flag', 'pki/issue/server', { ...NAME, server_flag: false }],
    // The mount's TTLs do not apply.
    ['max_lease_ttl', 'pki/roles/b', { ...ANY, max_lease_ttl: '768h', max_ttl: '8760h' }],
    ['max_lease_ttl', 'pki/config/acme', { enabled: false, max_lease_ttl: '768h' }],
    ['lifetime', 'short-gcp/impersonated-account/a', { ...IMPERSONATED, lifetime: '10m' }],
    ['default_ttl', 'auth/short/users/a', { password: 'p', default_ttl: '10m', ttl: '8h' }],
    // The other field restricts something else, or nothing.
    ['bound_cidrs', 'auth/approle/role/a', { bound_cidrs: NETWORK, secret_id_bound_cidrs: NETWORK }],
    [
      'allowed_audiences',
      'short-kubernetes/roles/a',
      { ...ACCOUNT, allowed_audiences: 'a', token_default_audiences: 'a' },
    ],
    // A new object does not have 0.
    ['max_tll', 'ldap/library/a', { service_account_names: 'a', max_tll: '0' }],
  ])('is rejected: %s for %s', async (name, path, body) => {
    expect(await errorsOf(`POST ${path}`, body)).toEqual([expect.stringMatching(`${name}\\b.*nothing was changed`)]);
  });

  it('holds through a maximum that caps a stored period', async () => {
    await server.write('auth/token/roles/daily', { token_period: '24h', allowed_policies: 'a' });
    await expectSuccess('POST auth/token/roles/daily', { default_ttl: '1h', token_max_ttl: '1h' });
    expect((await server.write('auth/token/create/daily')).auth).toMatchObject({ lease_duration: 3600 });
  });
});

describe('a login with a lifetime', () => {
  const logIn = (user: string, more: object): Promise<Reply> =>
    send(`POST auth/timed/login/${user}`, { password: 'p', ...more });
  beforeAll(async () => {
    await server.write('sys/auth/timed', { type: 'userpass' });
    await server.write('auth/timed/users/hourly', { password: 'p', token_ttl: '1h', token_max_ttl: '2h' });
    await server.write('auth/timed/users/periodic', { password: 'p', token_period: '1h', token_max_ttl: '2h' });
    await server.write('auth/timed/users/far', { password: 'p', token_bound_cidrs: '10.0.0.0/8' });
  });

  it.each<[string, object, number]>([
    ['hourly', { ttl: '1h' }, 200],
    ['hourly', { ttl: '24h', max_ttl: '2h' }, 200],
    ['periodic', { ttl: '1h' }, 200],
    ['hourly', { ttl: '59m' }, 400],
    ['hourly', { ttl: '1h', max_ttl: '1h' }, 400],
    ['hourly', { ttl: '1h', num_uses: 1 }, 400],
    ['periodic', { max_ttl: '2h' }, 400],
  ])('of %s with %j gets %i', async (user, limits, status) => {
    const reply = await logIn(user, limits);
    expect([reply.status, reply.text]).toEqual([
      status,
      expect.stringMatching(/ignored these.*ttl|nothing was changed/),
    ]);
  });

  it('tells nothing about a user to a client that may not log in', async () => {
    for (const [user, password] of Object.entries({ hourly: 'wrong', nobody: 'p', far: 'p' })) {
      const plain = await logIn(user, { password });
      expect(await logIn(user, { password, ttl: '1m' })).toMatchObject({ status: plain.status, text: plain.text });
    }
  });

  it('leaves no token and spends no secret ID when it is rejected', async () => {
    await server.write('auth/approle/role/once', { role_id: 'once', secret_id_num_uses: 1, token_ttl: '1h' });
    const { secret_id } = (await server.write('auth/approle/role/once/secret-id')).data;
    const before = await state();
    expect(await errorsOf('POST auth/approle/login', { role_id: 'once', secret_id, ttl: '1m' })).toEqual([
      expect.stringContaining('set token_ttl in auth/approle/role/ROLE_NAME'),
    ]);
    expect(await state()).toEqual(before);
    await expectSuccess('POST auth/approle/login', { role_id: 'once', secret_id, ttl: '1h' });
  });
});

describe('a misspelt setting with the text 0', () => {
  it('only warns where the object has that value anyway', async () => {
    for (const zero of ['0', '0s']) {
      const reply = await expectSuccess('POST auth/approle/role/zero', { token_ttl: '0', token_max_tll: zero });
      expect(warningsOf(reply)).toContain('token_max_tll');
    }
  });

  it('is rejected where it would change the object', async () => {
    await server.write('auth/approle/role/capped', { token_max_ttl: '1h' });
    expect(await errorsOf('POST auth/approle/role/capped', { token_ttl: '0', token_max_tll: '0' })).toEqual([
      expect.stringContaining('did you mean token_max_ttl?'),
    ]);
  });
});

describe('a write to an object that would ignore what it asks for', () => {
  const CARL = 'POST auth/userpass/users/carl';
  const login = async (password: string) => (await send('POST auth/userpass/login/carl', { password })).status;
  beforeAll(() => expectSuccess(CARL, { password: 'former' }));

  it.each<[string, unknown, string]>([
    [CARL, { pasword: 'new' }, 'unknown parameter pasword: did you mean password?'],
    [CARL, { pasword: 'new', token_ttl: '1h' }, 'did you mean password?'],
    [CARL, { Password: 'new', username: 'carl' }, 'did you mean password?'],
    [CARL, { pwd: 'new' }, 'unknown parameter pwd: the write has no known parameter'],
    [CARL, { pwd: 'new', username: 'carl' }, 'unknown parameter pwd'],
    ['POST transit/keys/misspelt', { algorithm: 'rsa-4096' }, 'unknown parameter algorithm'],
    ['PATCH pki/roles/app', { colour: 'red' }, 'unknown parameter colour'],
  ])('is rejected: %s with %j', async (line, body, error) => {
    expect(await send(line, body)).toMatchObject({ status: 400, text: expect.stringContaining(error) });
  });

  it('changes nothing, and succeeds once it is corrected', async () => {
    expect([await login('former'), (await read('auth/userpass/users/carl')).token_ttl]).toEqual([200, 0]);
    await expectSuccess(CARL, { password: 'new' });
    expect(await login('new')).toBe(200);
  });

  it.each<[string, unknown]>([
    ['POST transit/keys/empty', undefined],
    ['POST transit/keys/blank', { colour: '' }],
    ['POST transit/keys/app/rotate', { force: true }],
    ['POST auth/token/create', { dummy: 'a' }],
    ['POST auth/okta/users/copy', { username: 'copy' }],
    ['POST auth/okta/users/Ann@example.com', { username: 'Ann@example.com' }],
  ])('does not include %s with %j', (line, body) => expectSuccess(line, body));
});

describe('harmless input of public scripts', () => {
  const authorizations: (string | undefined)[] = [];
  const outside = createServer(({ headers }, response) => {
    authorizations.push(headers.authorization);
    response.end('{"AccessorID":"a","SecretID":"s"}');
  });
  const address = (): string => `127.0.0.1:${String((outside.address() as AddressInfo).port)}`;
  beforeAll(() => once(outside.listen(0, '127.0.0.1'), 'listening'));
  afterAll(() => outside.close().closeAllConnections());

  it('gives tokens a path suffix with slashes, by which they are revoked', async () => {
    await server.write('auth/token/roles/node', { path_suffix: 'eu/worker/', allowed_policies: 'default' });
    const { client_token: token } = (await server.write('auth/token/create/node')).auth;
    expect((await server.write('auth/token/lookup', { token })).data.path).toBe('auth/token/create/node/eu/worker');
    await server.write('sys/leases/revoke-prefix/auth/token/create/node/eu/worker');
    expect((await send('GET auth/token/lookup-self', undefined, token)).status).toBe(403);
  });

  it('compares only the sent fields with an existing transit key', async () => {
    await server.write('transit/keys/jwt', { type: 'ed25519' });
    expect((await server.write('transit/keys/jwt')).data.type).toBe('ed25519');
    expect(await errorsOf('POST transit/keys/jwt', { type: 'aes256-gcm96' })).toEqual([
      expect.stringContaining('type'),
    ]);
    expect(await errorsOf('POST transit/keys/jwt', { exportable: true })).toEqual([
      expect.stringContaining('exportable'),
    ]);
  });

  it("finds a namespace's token that ends with a newline", async () => {
    const { client_token: token, accessor } = (await server.write('team/auth/token/create', { policies: 'a' })).auth;
    expect((await server.write('auth/token/lookup', { token: `${token}\n` })).data.accessor).toBe(accessor);
  });

  it('revokes a token by the file that its ID came from', async () => {
    await server.write('auth/token/create', { id: 'from-file\n', policies: 'a' });
    const lookUp = async () => (await send('GET auth/token/lookup-self', undefined, 'from-file')).status;
    expect(await lookUp()).toBe(200);
    await server.write('auth/token/revoke', { token: 'from-file\n' });
    expect(await lookUp()).toBe(403);
  });

  it('audits the hash of the token that it uses', async () => {
    const headers = { 'x-vault-wrap-ttl': '1m' };
    const { token } = (await server.must({ path: 'kv-v1/app', headers })).wrap_info;
    const unwrap = { method: 'POST', path: 'sys/wrapping/unwrap', body: { token: `${token}\n` } };
    await server.must({ ...unwrap, headers: { 'x-test-label': 'unwrap' } });
    const { hash } = (await server.write('sys/audit-hash/file', { input: token })).data;
    expect(server.audited('unwrap')).toMatchObject(Array(2).fill({ request: { data: { token: hash } } }));
  });

  it('applies parameter rules and lockouts to an ID without its newline', async () => {
    const rule = 'capabilities = ["update"]\n denied_parameters = { role_id = ["taken"] }';
    await server.write('sys/policies/acl/ids', { policy: `path "auth/approle/role/ids/role-id" { ${rule} }` });
    await server.write('auth/approle/role/ids', { role_id: 'locked' });
    const { client_token: token } = (await server.write('auth/token/create', { policies: 'ids' })).auth;
    expect((await send('POST auth/approle/role/ids/role-id', { role_id: 'taken\n' }, token)).status).toBe(403);
    await server.write('sys/auth/approle/tune', { user_lockout_config: { lockout_threshold: '2' } });
    const { secret_id } = (await server.write('auth/approle/role/ids/secret-id')).data;
    for (const role_id of ['locked\n', 'locked\r\n'])
      await send('POST auth/approle/login', { role_id, secret_id: 'a' });
    expect((await send('POST auth/approle/login', { role_id: 'locked', secret_id })).status).toBe(403);
  });

  it('leaves the newline of a password', async () => {
    await server.write('auth/userpass/users/lines', { password: 'p\n' });
    const login = async (password: string) => (await send('POST auth/userpass/login/lines', { password })).status;
    expect([await login('p'), await login('p\n')]).toEqual([400, 200]);
  });

  it('lets no newline past a denied value', async () => {
    const policy = 'path "auth/approle/*" { capabilities = ["update"] denied_parameters = { role_id = ["x"] } }';
    await server.write('sys/policies/acl/ids', { policy });
    await server.write('auth/approle/role/ids', { token_ttl: '1h' });
    const { client_token: token } = (await server.write('auth/token/create', { policies: 'ids' })).auth;
    const write = async (id: string) =>
      (await send('POST auth/approle/role/ids/role-id', { role_id: id }, token)).status;
    expect([await write('x\n'), await write('y\n')]).toEqual([403, 204]);
    expect((await read('auth/approle/role/ids/role-id')).role_id).toBe('y');
  });

  it('sends a reviewer token without its newline', async () => {
    const kubernetes_host = `http://${address()}`;
    await server.write('auth/kubernetes/config', {
      kubernetes_host,
      token_reviewer_jwt: 'a.b.c\n',
      disable_local_ca_jwt: true,
    });
    await send('POST auth/kubernetes/check');
    expect(authorizations).toContain('Bearer a.b.c');
  });

  it('shortens a lease to the ttl of its read, and never extends it', async () => {
    await server.write('consul/config/access', { address: address(), token: 't' });
    await server.write('consul/roles/brief', { consul_policies: 'a', ttl: '1h' });
    const leaseOf = async (ttl: string): Promise<unknown> => {
      const reply = await expectSuccess(`GET consul/creds/brief?ttl=${ttl}`);
      return [(JSON.parse(reply.text) as { readonly lease_duration: number }).lease_duration, warningsOf(reply)];
    };
    expect([await leaseOf('5m'), await leaseOf('1h'), await leaseOf('2h')]).toEqual([
      [300, ''],
      [3600, ''],
      [3600, expect.stringContaining('can only shorten')],
    ]);
  });
});

describe('other ignored input', () => {
  it.each<[string, unknown, string]>([
    ['POST auth/token/create', { colour: 'red', display_nmae: 'a' }, '[colour display_nmae]'],
    ['POST auth/token/create?ttl=60s&policies=a,b', { ttl: '1m', policies: ['a', 'b'] }, '[policies ttl]'],
    ['POST auth/token/create', { policy: 'a', policies: ['a'] }, '[policy]'],
    ['POST auth/token/create', { max_ttl: 0, bound_cidrs: [], dry_run: false }, 'max_ttl'],
    ['POST auth/token/create', { metadata: { ttl: '1h' } }, '[metadata]'],
    ['POST auth/userpass/users/bob?ttl=1h', { password: 'p', token_ttl: 3600 }, '[ttl]'],
    // Tutorials for Vault write such roles.
    [
      'POST aws/roles/a',
      { credential_type: 'iam_user', iam_groups: 'a', max_sts_ttl: '1h' },
      'max_sts_ttl has no effect',
    ],
    ['POST transit/keys/other', { type: 'ed25519', deletion_allowed: true }, '[deletion_allowed]'],
    ['GET kv-v1/app?ttl=1m&dry_run=true', undefined, '[dry_run ttl]'],
    ['POST pki/intermediate/generate/exported', { common_name: 'a', key_type: 'ec', ttl: '1h' }, '"ttl" has no effect'],
  ])('%s with %j only warns', async (line, body, warning) => {
    expect(warningsOf(await expectSuccess(line, body))).toContain(warning);
  });

  it("leaves a mount's option cas_required, which takes effect", async () => {
    await expectSuccess('POST sys/mounts/checked', { type: 'kv-v2', options: { cas_required: 'true' } });
    expect((await read('checked/config')).cas_required).toBe(true);
  });

  it('leaves the keys of a secret alone', async () => {
    const secret = { ttl: '1h', cas: 0, dry_run: true, options: { cas: 1 } };
    await expectSuccess('POST kv-v1/keys', secret);
    await expectSuccess('POST kv-v2/data/keys', { data: secret });
    expect([await read('kv-v1/keys'), (await read('kv-v2/data/keys')).data]).toEqual([secret, secret]);
  });
});

describe("Terraform's provider", () => {
  it('writes and updates a secret with a top-level cas, which only warns', async () => {
    for (const cas of [7, 0, 0]) {
      const reply = await expectSuccess('POST kv-v2/data/terraform', { ...SECRET, cas, options: {} });
      expect(warningsOf(reply)).toContain('[cas]');
    }
    expect((await read('kv-v2/metadata/terraform')).current_version).toBe(3);
  });

  it('audits a header that is written with value=true', async () => {
    const path = 'sys/config/auditing/request-headers/x-real-ip';
    await expectSuccess(`POST ${path}`, { value: 'true' });
    expect(await read(path)).toEqual({ 'x-real-ip': { hmac: false } });
  });

  it.each([0, 1])('sets min_encryption_version to %i by its misspelling', async (version) => {
    await server.write('transit/keys/terraform');
    const reply = await expectSuccess('POST transit/keys/terraform/config', { min_encryption_versoin: version });
    expect([warningsOf(reply), (await read('transit/keys/terraform')).min_encryption_version]).toEqual(['', version]);
  });

  it.each(['entity', 'group'])('updates an identity %s with external_policies', async (kind) => {
    const { id = '' } = (await server.write(`identity/${kind}`, { name: 'terraform' })).data;
    for (const external of [true, false])
      await expectSuccess(`POST identity/${kind}/id/${id}`, { name: 'terraform', external_policies: external });
  });

  it('updates a TOTP method with its uuid', async () => {
    const { method_id: id = '' } = (await server.write('identity/mfa/method/totp', { issuer: 'a' })).data;
    await expectSuccess(`POST identity/mfa/method/totp/${id}`, { issuer: 'b', uuid: id });
  });

  it.each<[string, unknown]>([
    ['POST pki/issuer/default/sign-intermediate', { csr, common_name: 'a.test', ttl: '1h', issuer_ref: 'default' }],
    ['POST pki/sign/app', { csr, common_name: 'b.test' }],
    ['PATCH pki/issuer/default', { disable_name_checks: true, disable_path_length_checks: true }],
    ['PATCH pki/issuer/default', { disable_name_checks: false, disable_path_length_checks: false }],
    ['POST pki/config/auto-tidy', { tidy_cmpv2_nonce_store: true }],
  ])('sends %s', (line, body) => expectSuccess(line, body));
});

describe('hvac', () => {
  it.each<[string, unknown]>([
    ['POST auth/okta/users/ann', { username: 'ann', policies: 'a' }],
    ['GET auth/okta/users/ann', { username: 'ann' }],
    ['DELETE auth/okta/users/ann', { username: 'ann' }],
    ['DELETE auth/gcp/role/app', { role: 'app' }],
    ['POST auth/token/create/limited', { role_name: 'limited', no_parent: false, num_uses: 0, renewable: true }],
    [
      'POST ssh/roles/app',
      { key_type: 'otp', default_user: 'a', key: '', admin_user: '', install_script: '', key_option_specs: '' },
    ],
    ['POST auth/approle/role/app', { enable_local_secret_ids: true }],
    ['POST auth/aws/config/certificate/a', { cert_name: 'a', aws_public_cert: certificate, document_type: 'pkcs7' }],
  ])('sends %s', (line, body) => expectSuccess(line, body));
});

describe('requests that need an outside service', () => {
  it.each<[string, object, object]>([
    [
      'POST gcp/impersonated-account/app',
      { service_account_email: '' },
      { service_account_project: 'project' }, // From Terraform's provider.
    ],
    [
      'GET auth/oidc/oidc/callback?state=s&code=c&nonce=n',
      {},
      { state: 's', code: 'c', nonce: 'n' }, // From hvac.
    ],
  ])('%s gets as far with the fields that a client adds', async (line, body, added) => {
    const plain = await send(line, body);
    expect(plain.text).not.toContain('nothing was changed');
    expect(await send(line, { ...body, ...added })).toMatchObject({ status: plain.status, text: plain.text });
  });
});

describe("an object's read response", () => {
  it.each<[string, object, string?]>([
    ['auth/token/roles/echo', { token_period: '1h', token_bound_cidrs: '10.0.0.0/8', allowed_policies: 'a' }],
    ['auth/userpass/users/echo', { password: 'p', policies: 'a', ttl: '1h', bound_cidrs: '10.0.0.0/8' }],
    ['auth/approle/role/echo', { policies: 'a', period: '1h', secret_id_ttl: '1h' }],
    ['auth/aws/role/echo', { auth_type: 'ec2', bound_ami_id: 'ami-1', max_ttl: '1h' }],
    ['sys/auth/userpass/tune', { user_lockout_config: { lockout_threshold: 3, lockout_duration: '1m' } }],
    ['sys/policies/acl/echo', { policy: READ }],
    ['sys/quotas/rate-limit/echo', { rate: 1000, path: 'consul/' }],
    ['identity/entity/name/echo', { policies: 'a', disabled: true }],
    ['identity/group/name/echo', { policies: 'a' }],
    ['kv-v2/data/echo', SECRET],
    ['kv-v2/metadata/echo', { max_versions: 3, delete_version_after: '1h' }],
    ['transit/keys/echo', { auto_rotate_period: '24h' }],
    ['pki/roles/echo', { max_ttl: '1h', allowed_domains: 'a.test' }],
    ['ssh/roles/echo', { key_type: 'ca', allow_user_certificates: true, max_ttl: '1h' }],
    ['consul/roles/echo', { consul_policies: 'a', ttl: '1h' }],
    ['ldap/config', { binddn: 'cn=a', bindpass: 'p', url: 'ldaps://127.0.0.1:1' }],
  ])('can be written back to %s', async (path, body) => {
    await server.write(path, body);
    await expectSuccess(`POST ${path}`, await read(path));
  });

  it("can be written to a trimmed transit key's config", async () => {
    await server.write('transit/keys/trimmed');
    await server.write('transit/keys/trimmed/rotate');
    await server.write('transit/keys/trimmed/config', { min_decryption_version: 2, min_encryption_version: 2 });
    await server.write('transit/keys/trimmed/trim', { min_available_version: 2 });
    await expectSuccess('POST transit/keys/trimmed/config', await read('transit/keys/trimmed'));
    expect((await send('POST transit/keys/trimmed/config', { min_available_version: 2 })).status).toBe(400);
  });
});

describe('more ignored parameters than are checked', () => {
  const padding = (length: number) => Object.fromEntries(Array.from({ length }, (_, at) => [`x${String(at)}`, 'a']));

  it.each([
    ['POST auth/token/create', { ...padding(200), num_use: 1 }],
    ['POST kv-v2/data/app', { ...SECRET, options: { ...padding(200), dry_run: true } }],
    ['POST transit/encrypt/app', { batch_input: [{ plaintext: '', ...padding(200), dry_run: true }] }],
  ])('get 400 from %s', async (line, body) => {
    const reply = await send(line, body);
    expect(reply.status).toBe(400);
    expect(reply.text).toContain('more than 200 parameters');
  });

  it('are not the 200 that are checked, nor the keys of a secret', async () => {
    await expectSuccess('POST auth/token/create', padding(200));
    await expectSuccess('POST kv-v1/wide', padding(300));
    await expectSuccess('POST kv-v2/data/wide', { data: padding(300) });
  });
});

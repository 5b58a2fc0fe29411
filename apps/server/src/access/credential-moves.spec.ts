import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { parseWarningHeader } from '@coffer/kernel';
import { ROOT_TOKEN, TestServer } from './test-server.fixture.ts';

const SETTING = 'sys/config/credential-moves';
const FEDERATED = { identity_token_audience: 'aws', role_arn: 'arn:aws:iam::123456789012:role/r' };
const BIND = { binddn: 'cn=a', bindpass: 'pw' };
const SCHEDULE = { interval: '24h', path_prefix: 'p' };
const SNAPSHOTS = 'sys/storage/raft/snapshot-auto/config';

/** The path, its credential, and the fields that name the server at a port. */
const CASES: readonly (readonly [string, object, (port: string) => object])[] = [
  [
    'database/config/pg',
    { plugin_name: 'postgresql-database-plugin', username: 'u', password: 'pw', verify_connection: false },
    (port) => ({ connection_url: `postgres://{{username}}:{{password}}@127.0.0.1:${port}/d` }),
  ],
  ['ldap/config', BIND, (port) => ({ url: `ldap://127.0.0.1:${port}` })],
  ['nomad/config/access', { token: 't' }, (port) => ({ address: `http://127.0.0.1:${port}` })],
  ['kubernetes/config', { service_account_jwt: 't' }, (port) => ({ kubernetes_host: `http://127.0.0.1:${port}` })],
  ['aws/config/root', FEDERATED, (port) => ({ sts_endpoint: `http://127.0.0.1:${port}` })],
  [
    'aws/config/root',
    FEDERATED,
    (port) => ({ sts_fallback_endpoints: `http://127.0.0.1:${port}/b`, sts_fallback_regions: 'us-east-1' }),
  ],
  ['auth/aws/config/client', FEDERATED, (port) => ({ sts_endpoint: `http://127.0.0.1:${port}` })],
  ['auth/ldap/config', BIND, (port) => ({ url: `ldap://127.0.0.1:${port}` })],
  ['auth/ldap/config', BIND, (port) => ({ rotation_url: `ldaps://127.0.0.1:${port}` })],
  ['auth/kerberos/config/ldap', BIND, (port) => ({ url: `ldap://127.0.0.1:${port}` })],
  ['auth/radius/config', { host: '127.0.0.1', secret: 's' }, (port) => ({ port })],
  ['auth/okta/config', { api_token: 't', base_url: 'okta.invalid' }, (port) => ({ org_name: `org-${port}` })],
  [
    'auth/kubernetes/config',
    { token_reviewer_jwt: 't' },
    (port) => ({ kubernetes_host: `http://127.0.0.1:${port}`, keep_stored_secrets: true }),
  ],
  [
    'auth/oidc/config',
    { oidc_client_secret: 's' },
    (port) => ({
      oidc_discovery_url: `http://127.0.0.1:${port}`,
      oidc_client_id: 'c',
      skip_jwks_validation: true,
      keep_stored_secrets: true,
    }),
  ],
  [
    'auth/gcp/config',
    { identity_token_audience: 'pool', service_account_email: 'a@example.com' },
    (port) => ({ custom_endpoint: { iam: `http://127.0.0.1:${port}` } }),
  ],
  [
    'sys/sync/destinations/gh/ci',
    { access_token: 't', repository_owner: 'acme', repository_name: 'app', disable_strict_networking: true },
    (port) => ({ enterprise_url: `http://127.0.0.1:${port}` }),
  ],
  [
    'sys/sync/destinations/azure-kv/prod',
    { tenant_id: 't', client_id: 'c', client_secret: 's', disable_strict_networking: true },
    (port) => ({ key_vault_uri: `https://127.0.0.1:${port}` }),
  ],
  [
    'sys/sync/github-apps/ci',
    {
      app_id: 1,
      private_key: generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({
        type: 'pkcs1',
        format: 'pem',
      }),
    },
    (port) => ({ enterprise_url: `http://127.0.0.1:${port}` }),
  ],
  [
    `${SNAPSHOTS}/s3`,
    {
      ...SCHEDULE,
      storage_type: 'aws-s3',
      aws_s3_bucket: 'backups',
      aws_s3_region: 'us-east-1',
      aws_access_key_id: 'a',
      aws_secret_access_key: 's',
    },
    (port) => ({ aws_s3_endpoint: `http://127.0.0.1:${port}` }),
  ],
  [
    `${SNAPSHOTS}/azure`,
    {
      ...SCHEDULE,
      storage_type: 'azure-blob',
      azure_container_name: 'backups',
      azure_account_name: 'bank',
      azure_account_key: 'a2V5',
    },
    (port) => ({ azure_endpoint: `http://127.0.0.1:${port}` }),
  ],
];

describe('sending a stored credential to a new address', () => {
  const mocks = [0, 1].map(() => createServer((_, response) => response.writeHead(404).end()));
  let server: TestServer;
  let first: string, second: string, writer: string, sudo: string;
  let initial: unknown;

  const write = async (path: string, body: object, token = ROOT_TOKEN): Promise<string> => {
    const { status, text, headers } = await server.call({ method: 'POST', path, body, token });
    return `${String(status)} ${text || parseWarningHeader(headers['x-coffer-warning']).join()}`;
  };
  const tokenWith = async (name: string, capabilities: readonly string[]): Promise<string> => {
    await server.write(`sys/policies/acl/${name}`, { policy: JSON.stringify({ path: { '*': { capabilities } } }) });
    return (await server.write('auth/token/create', { policies: [name] })).auth.client_token;
  };
  const REJECTED = /^400 .*use a root token, or sudo on this path if sys\/config\/credential-moves/;
  const MOVED = /^20[04] .*is now used with the new server settings/;

  beforeAll(async () => {
    for (const mock of mocks) await once(mock.listen(0, '127.0.0.1'), 'listening');
    [first = '', second = ''] = mocks.map((mock) => String((mock.address() as AddressInfo).port));
    server = await TestServer.start();
    for (const type of ['database', 'ldap', 'nomad', 'kubernetes', 'aws'])
      await server.write(`sys/mounts/${type}`, { type });
    for (const type of ['aws', 'ldap', 'kerberos', 'radius', 'okta', 'kubernetes', 'oidc', 'gcp'])
      await server.write(`sys/auth/${type}`, { type });
    writer = await tokenWith('writer', ['create', 'update']);
    sudo = await tokenWith('admin', ['create', 'update', 'sudo']);
    initial = (await server.must({ path: SETTING })).data;
  }, 120_000);

  afterAll(async () => {
    await server.stop();
    for (const mock of mocks) mock.close().closeAllConnections();
  });

  it('is open to sudo in a new cluster', () => expect(initial).toEqual({ allow_sudo: true }));

  it.each(CASES)('at %s needs a root token, or sudo if the cluster allows that', async (path, credential, at) => {
    // Moving a sync destination changes its owner.
    const stored = async (): Promise<string> => JSON.stringify({ ...(await server.must({ path })).data, owner: null });
    await server.write(path, { ...credential, ...at(first) });
    const before = await stored();
    await server.write(SETTING, { allow_sudo: false });
    expect(await write(path, at(second), sudo)).toMatch(REJECTED);
    expect(await stored()).toBe(before);
    expect(await write(path, at(second))).toMatch(MOVED);
    expect(await stored()).toContain(second);
    expect(await write(path, at(second), sudo)).toMatch(/^20\d (?!.*new server settings)/);
    await server.write(SETTING, { allow_sudo: true });
    expect(await write(path, at(first), writer)).toMatch(path.startsWith(SNAPSHOTS) ? /^403/ : REJECTED);
    expect(await write(path, at(first), sudo)).toMatch(MOVED);
    expect(await stored()).toBe(before);
  });

  it.each(['ldap', 'kubernetes', 'oidc'])('is rejected in the connection test of %s, also for root', async (type) => {
    const [path = '', credential, at] = CASES.find(([each]) => each === `auth/${type}/config`) ?? [];
    await server.write(path, { ...credential, ...at?.(first) });
    expect(await write(`auth/${type}/check`, { ...at?.(second) })).toMatch(/^400 .*a connection test never sends/);
  });

  it('is closed to sudo in the data of an earlier release, until a root token opens it', async () => {
    await server.must({ method: 'DELETE', path: `sys/raw/${SETTING}` });
    expect((await server.must({ path: SETTING })).data).toEqual({ allow_sudo: false });
    expect(await write(SETTING, { allow_sudo: true }, sudo)).toMatch(/^400 .*only root tokens/);
    await server.write(SETTING, { allow_sudo: true });
    for (const allow_sudo of [true, false]) expect(await write(SETTING, { allow_sudo }, sudo)).toMatch(/^204/);
  });

  it('lets any writer choose among the STS endpoints of AWS, and no other', async () => {
    await server.write('sys/mounts/fresh', { type: 'aws' });
    const configure = (body: object): Promise<string> => write('fresh/config/root', body, writer);
    expect(await configure({ sts_endpoint: `http://127.0.0.1:${first}` })).toMatch(/^204/);
    expect(await configure(FEDERATED)).toMatch(REJECTED);
    // Nothing connects: the mount has no role.
    for (const sts_endpoint of ['sts.eu-west-1.amazonaws.com', 'https://vpce-1-a.sts.us-east-1.vpce.amazonaws.com', ''])
      expect(await configure({ ...FEDERATED, sts_endpoint })).toMatch(/^204/);
    for (const sts_endpoint of ['http://sts.amazonaws.com', 'sts.s3.amazonaws.com', 'sts.amazonaws.com.invalid'])
      expect(await configure({ sts_endpoint })).toMatch(REJECTED);
  });
});

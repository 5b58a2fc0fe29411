import { readFileSync } from 'node:fs';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Operation } from '@coffer/sdk';
import { InmemBackend } from '@coffer/storage';
import { OffsetClock } from '@coffer/testing';
import { CONDITION_TYPES } from '../condition-types.ts';
import { InProcessServer } from '../in-process-server.fixture.ts';
import { wholeNode } from '../whole-node.fixture.ts';
import type { Data } from '../whole-node.fixture.ts';
import { processFindings } from './deployment.ts';

interface Check {
  readonly code: string;
  readonly result: string;
  readonly findings: readonly Readonly<Record<'message' | 'path' | 'namespace' | 'command', string>>[];
  readonly acknowledgement: object | null;
}

interface Body {
  readonly data: { readonly checks: readonly Check[]; readonly issuer_id: string; readonly method_id: string };
  readonly auth: { readonly client_token: string; readonly accessor: string };
}

const clock = new OffsetClock();
const server = await wholeNode(new InmemBackend(), 1 << 24, clock);
afterAll(server.close);

async function send(operation: Operation, path: string, data: Data = {}, token = 'root'): Promise<Body> {
  const { status, body } = await server.handle(await server.node.namespaces.resolve('', path), token, operation, data);
  const text = Buffer.from((body ?? '') as string).toString();
  if (status >= 300) throw new Error(`${String(status)} ${text}`);
  return JSON.parse(text || '{}') as Body;
}

const write = (path: string, data?: Data): Promise<Body> => send('update', path, data);

async function read(code: string, namespace = '', token?: string): Promise<Check | undefined> {
  return (await send('read', `${namespace}sys/checks`, {}, token)).data.checks.find((one) => one.code === code);
}

async function tokenWith(rules: Readonly<Record<string, readonly string[]>>): Promise<string> {
  const path = Object.fromEntries(Object.entries(rules).map(([name, capabilities]) => [name, { capabilities }]));
  await write('sys/policy/checker', { policy: JSON.stringify({ path }) });
  return (await write('auth/token/create', { policies: ['checker'] })).auth.client_token;
}

const newCa = (mount: string, name: string, ttl: string): Promise<Body> =>
  write(`${mount}/root/generate/internal`, { common_name: name, issuer_name: name, key_type: 'ec', ttl });

const mountPki = (path: string): Promise<Body> => write(path, { type: 'pki', config: { max_lease_ttl: '8760h' } });

/** @param run causes the failure, calls `fails`, and follows the remedy */
function checkTest(code: string, run: (fails: (...paths: string[]) => Promise<void>) => Promise<void>): void {
  it(`${code} fails, and passes after its remedy`, async () => {
    await run(async (...paths) => {
      const check = await read(code);
      expect(check?.result).toBe('failed');
      expect(check?.findings.map(({ namespace, path }) => namespace + path).sort()).toEqual(paths);
    });
    expect(await read(code)).toMatchObject({ result: 'passed', findings: [] });
  });
}

await write('sys/namespaces/team');
await write('sys/namespaces/other');

it('has a test and a row in the hardening guide for every check', () => {
  const textOf = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');
  const tests = textOf('production-checks.spec.ts') + textOf('../../../../e2e/conditions/checks.test.mjs');
  const guide = textOf('../../../../docs/security/hardening.md');
  const codes = CONDITION_TYPES.filter(({ severity }) => severity === 'advice').map(({ code }) => code);
  expect(codes.filter((code) => !new RegExp(`(checkTest\\(\\s*'${code}'|it\\('${code} fails)`).test(tests))).toEqual(
    [],
  );
  expect(codes.filter((code) => !guide.includes(`\`${code}\``))).toEqual([]);
});

it('production-mode fails for a dev server and for in-memory storage', async () => {
  expect(await read('production-mode')).toMatchObject({ findings: [{ message: 'The node is a dev server.' }] });
  const other = await InProcessServer.start({ isDev: false });
  const { conditions } = await other.node.conditions.evaluate({ kind: 'checks', within: ROOT_NAMESPACE });
  await other.close();
  expect(conditions.map(({ message }) => message)).toContain('The storage is in memory.');
});

it('process-hardening fails for root, swap and core dumps, and passes as the systemd unit runs it', () => {
  const files = new Map([
    ['/proc/self/coredump_filter', '00000033\n'],
    ['/proc/swaps', 'Filename Type\n/swap file\n'],
    ['/proc/self/cgroup', '0::/coffer\n'],
  ]);
  const messages = (uid: number): string => JSON.stringify(processFindings(uid, (path) => files.get(path)));
  expect(messages(0)).toMatch(/root.*core dump would.*to swap/);
  files.set('/proc/self/coredump_filter', '00000000\n').set('/sys/fs/cgroup/coffer/memory.swap.max', '0\n');
  expect(messages(100)).toBe('[]');
  expect(processFindings(100, () => undefined)).toMatchObject([{ isUnknown: true }]);
});

checkTest('password-mfa', async (fails) => {
  const types = ['ldap', 'okta', 'radius', 'userpass'];
  for (const type of [...types, 'approle']) await write(`team/sys/auth/${type}`, { type });
  await fails(...types.map((type) => `team/auth/${type}/`));
  const { data } = await write('team/identity/mfa/method/totp', { issuer: 'bank' });
  await write('team/identity/mfa/login-enforcement/all', {
    mfa_method_ids: [data.method_id],
    auth_method_types: types,
  });
});

checkTest('policy-protection', async (fails) => {
  const deny = (path: string): string => `path "kv/data/${path}" { capabilities = ["deny"] }\n`;
  await write('other/sys/policy/guard', { policy: deny('prod/*') });
  await write('other/sys/policy/wide', { policy: 'path "kv/*" { capabilities = ["read"] }' });
  expect((await read('policy-protection'))?.result).toBe('passed');
  await write('other/identity/group/name/dev', { policies: ['guard', 'wide'] });
  await fails('other/identity/group/name/dev');
  await write('other/sys/policy/guard', { policy: deny('prod/*') + deny('prod') });
});

checkTest('policy-references', async (fails) => {
  const policy = 'path "a" { policy = "read" control_group { factor "f" { identity { group_names = ["leads"] } } } }';
  await write('team/auth/approle/role/ci', { token_policies: ['held'] });
  await fails('team/auth/approle/role/ci');
  await write('team/sys/policy/held', { policy });
  await write('identity/group/name/leads');
  await fails('team/sys/policies/acl/held');
  await write('team/identity/group/name/leads');
  await write('team/auth/token/roles/job', { allowed_policies: ['hled'] });
  await fails('team/auth/token/roles/job');
  await write('team/auth/token/roles/job', { allowed_policies: ['held'] });
});

checkTest('ca-expiry', async (fails) => {
  await mountPki('sys/mounts/pki');
  const old = `pki/issuer/${(await newCa('pki', 'old', '719h')).data.issuer_id}`;
  await fails(old);
  await write('pki/roles/web', { issuer_ref: 'old' });
  await newCa('pki', 'new', '744h');
  await write('pki/config/issuers', { default: 'new' });
  await fails(old);
  await write('pki/roles/web', { issuer_ref: 'new' });
});

checkTest('root-rotation', async (fails) => {
  const ldap = { url: 'ldap://ldap.invalid', binddn: 'cn=a', bindpass: 'b' };
  const database = {
    plugin_name: 'postgresql-database-plugin',
    connection_url: 'postgresql://{{username}}:{{password}}@db.invalid/a?sslmode=verify-full',
    username: 'a',
    password: 'b',
    verify_connection: false,
  };
  await write('sys/mounts/db', { type: 'database' });
  await write('db/config/main', database);
  await write('team/auth/ldap/config', ldap);
  await fails('db/config/main', 'team/auth/ldap/');
  await write('db/config/main', { ...database, rotation_period: '720h' });
  await write('team/auth/ldap/config', { ...ldap, rotation_period: '720h' });
});

checkTest('database-tls', async (fails) => {
  const url = '{{username}}:{{password}}@tcp(db.invalid)/';
  const connection = { plugin_name: 'mysql-database-plugin', connection_url: url, verify_connection: false };
  await write('team/sys/mounts/sql', { type: 'database' });
  await write('team/sql/config/new', { ...connection, connection_url: `${url}?tls=true` });
  await write('team/sql/import/config/old', connection);
  await fails('team/sql/config/old');
  await write('team/sql/config/old', { connection_url: `${url}?tls=true` });
});

it('needs sudo, and shows accessors only to a caller who may list them', async () => {
  const reader = await tokenWith({ 'sys/checks*': ['read', 'update'] });
  await expect(read('tls', '', reader)).rejects.toThrow('403');
  await expect(send('update', 'sys/checks/acknowledgements/tls', { reason: 'a' }, reader)).rejects.toThrow('403');
  const findings = async (accessors: readonly string[]): Promise<unknown> => {
    const token = await tokenWith({ 'sys/checks': ['read', 'sudo'], 'auth/token/accessors': accessors });
    return (await read('root-tokens', '', token))?.findings;
  };
  expect(await findings(['list'])).toMatchObject([{ message: 'Your token may not see the details.', command: '' }]);
  expect(await findings(['list', 'sudo'])).toMatchObject([{ path: 'auth/token/accessors/' }]);
});

it("keeps a tenant's findings and acknowledgements to its namespace", async () => {
  await mountPki('team/sys/mounts/pki');
  await newCa('team/pki', 'old', '24h');
  await write('team/sys/checks/acknowledgements/ca-expiry', { reason: 'retired' });
  expect(await read('ca-expiry', 'team/')).toMatchObject({ result: 'failed', acknowledgement: { reason: 'retired' } });
  expect(await read('ca-expiry')).toMatchObject({ result: 'failed', acknowledgement: null });
  expect(await read('ca-expiry', 'other/')).toMatchObject({ result: 'passed' });
  expect(await read('root-tokens', 'team/')).toBeUndefined();
  const withoutTeam = await tokenWith({ 'sys/checks': ['read', 'sudo'], 'team/sys/checks': ['read'] });
  expect(await read('ca-expiry', '', withoutTeam)).toMatchObject({ findings: [{ namespace: '', path: '' }] });
});

it('ends an acknowledgement at a new finding, and at its TTL', async () => {
  await write('sys/checks/acknowledgements/root-tokens', { reason: 'setup', ttl: '20s' });
  const { accessor } = (await write('auth/token/create')).auth;
  expect((await read('root-tokens'))?.acknowledgement).toBeNull();
  await write('auth/token/revoke-accessor', { accessor });
  expect((await read('root-tokens'))?.acknowledgement).toMatchObject({ reason: 'setup', acknowledged_by: 'token' });
  clock.offsetMs += 20_000;
  expect((await read('root-tokens'))?.acknowledgement).toBeNull();
});

it('ends an acknowledgement once its check has passed, so that it hides no regression', async () => {
  await write('sys/quotas/lease-count/all', { max_leases: 1000 });
  await write('sys/checks/acknowledgements/quotas', { reason: 'setup' });
  await write('sys/quotas/rate-limit/all', { rate: 1e6, inheritable: false });
  expect(await read('quotas')).toMatchObject({ result: 'failed', acknowledgement: { reason: 'setup' } });
  await write('sys/quotas/rate-limit/all', { rate: 1e6, inheritable: true });
  expect((await read('quotas'))?.result).toBe('passed');
  await send('delete', 'sys/quotas/rate-limit/all');
  expect(await read('quotas')).toMatchObject({ result: 'failed', acknowledgement: null });
});

it.each([
  ['', 'audit', { reason: 'a', ttl: '' }, 'ttl'],
  ['', 'audit', { reason: 'a', ttl: '500ms' }, 'ttl'],
  ['', 'audit', { reason: 'a', tll: '1h' }, 'ttl'],
  ['', 'nothing', { reason: 'a' }, 'code'],
  ['', 'node-sealed', { reason: 'a' }, 'code'],
  ['team/', 'tls', { reason: 'a' }, 'code'],
  ['', 'audit', { reason: ' ' }, 'reason'],
  ['', 'audit', { reason: 'a', ttl: -1 }, 'ttl'],
  ['', 'audit', { reason: 'a', ttl: 9e15 }, 'ttl'],
])('rejects an acknowledgement of %s%s with %j', async (namespace, code, data, name) => {
  await expect(write(`${namespace}sys/checks/acknowledgements/${code}`, data)).rejects.toThrow(
    new RegExp(`^400.*${name}`),
  );
});

checkTest('barrier-rotation', async (fails) => {
  await write('sys/rotate/config', { interval: '24h', enabled: false });
  expect((await read('barrier-rotation'))?.result).toBe('passed');
  clock.offsetMs += 26 * 3_600_000;
  await fails('');
  await write('sys/rotate');
});

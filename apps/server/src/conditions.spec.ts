import { execFileSync } from 'node:child_process';
import { jest } from '@jest/globals';
import type { ConditionType, Finding } from '@coffer/core-api';
import { PART_CONDITIONS } from '@coffer/core-parts';
import { ManualClock, until } from '@coffer/testing';
import { InmemBackend } from '@coffer/storage';
import { wholeNode } from './whole-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

const clock = new ManualClock();
const { node, handle, close, unseal } = await wholeNode(new InmemBackend(), 1 << 20, clock);
const types = PART_CONDITIONS as unknown as ConditionType<never>[];
const builtIn = types.length;
afterEach(() => void (types.length = builtIn));
afterAll(close);

function declare(code: string, detect: ConditionType<never>['detect'], more: Partial<ConditionType<never>> = {}) {
  types.push({ code, severity: 'warning', scope: 'namespace', effect: 'e', remedy: 'r', runbook: '', detect, ...more });
}

async function ask(operation: 'read' | 'update', path: string, data: Data = {}, token = 'root') {
  const { status, body } = await handle(await node.namespaces.resolve('', path), token, operation, data);
  const parsed = JSON.parse(String(body ?? '') || '{}') as Data;
  const result: Data = { http: status, ...((parsed.auth ?? parsed.data ?? parsed) as Data) };
  return result as Data & { conditions: Data[] };
}

const list = (namespace = '', token = 'root') => ask('read', `${namespace}sys/conditions`, {}, token);
const READ = 'path "sys/conditions" { capabilities = ["read"] }';

async function tokenWith(namespace: string, policy: string, more: Data = {}) {
  await ask('update', `${namespace}sys/policies/acl/p`, { policy });
  return String((await ask('update', `${namespace}auth/token/create`, { policies: ['p'], ...more })).client_token);
}

async function namespaceAt(parent: string, name: string) {
  await ask('update', `${parent}sys/namespaces/${name}`);
  return (await node.namespaces.resolve(parent + name, '')).namespace;
}

const red = await namespaceAt('', 'red');
const dark = await namespaceAt('red/', 'dark');
const redder = await namespaceAt('', 'redder');
const everywhere = (): Finding[] =>
  [undefined, red, dark, redder].map((namespace) => ({ namespace, path: 'db/', message: namespace?.path ?? 'root' }));
const messages = async (namespace: string, token: string) =>
  (await list(namespace, token)).conditions.map(({ message }) => message);

it('lists nothing on a healthy node, and nothing to a caller without the right', async () => {
  expect(await list()).toMatchObject({ status: 'ok', conditions: [], nodes: [{ responded: true }] });
  expect((await list('', '')).http).toBe(403);
  expect((await list('', await tokenWith('', '# nothing'))).http).toBe(403);
});

it('puts the most urgent first, and leaves advice out', async () => {
  declare('a', () => [{ message: '', isUnknown: true }], { severity: 'critical' });
  declare('b', () => [{ message: '' }]);
  declare('c', () => [{ message: '' }], { severity: 'critical' });
  declare('d', () => [{ message: '' }], { severity: 'advice' });
  expect(await list()).toMatchObject({ status: 'critical', conditions: [{ code: 'c' }, { code: 'b' }, { code: 'a' }] });
});

it('reports a detector that throws as unknown, also to tenants, without its error', async () => {
  declare('throws', () => {
    throw new Error('hush');
  });
  for (const namespace of ['', 'red/']) {
    const listed = await list(namespace);
    expect(listed).toMatchObject({ status: 'unknown', conditions: [{ code: 'throws', status: 'unknown', namespace }] });
    expect(JSON.stringify(listed)).not.toContain('hush');
  }
});

it('reports a detector that hangs as unknown', async () => {
  const detect = jest.fn(() => new Promise<never>(() => undefined));
  declare('hangs', detect);
  const listed = list();
  await until(() => detect.mock.calls.length > 0);
  await new Promise(setImmediate);
  await clock.advance(2000);
  expect((await listed).conditions).toContainEqual(expect.objectContaining({ code: 'hangs', status: 'unknown' }));
});

it('shows a tenant its namespace, and details of descendants only with the right there', async () => {
  declare('own', everywhere);
  declare('whole', () => [{ message: 'cluster' }, { message: 'unknown', isUnknown: true }], { scope: 'cluster' });
  const token = await tokenWith('red/', READ);
  expect(await messages('red/', token)).toEqual(['red/', 'Your token may not see the details.']);
  expect(JSON.stringify(await list('red/', token))).not.toContain('dark');
  expect((await list('red/', token)).nodes).toEqual([]);
  expect((await list('', token)).http).toBe(403);
  expect(await messages('red/', await tokenWith('red/', READ + READ.replace('sys', '+/sys')))).toEqual([
    'red/',
    'red/dark/',
  ]);
});

it('hides an object that the caller is denied', async () => {
  declare('own', () => [{ path: 'sys/sync/hush', message: 'hush', remedy: 'hush', command: ['coffer read', 'hush'] }]);
  const listed = await list('', await tokenWith('', `${READ} path "sys/sync/*" { capabilities = ["deny"] }`));
  expect(listed).toMatchObject({ status: 'warning', conditions: [{ code: 'own' }] });
  expect(JSON.stringify(listed)).not.toContain('hush');
});

it('shows a command with a lease ID only to a caller who may list the leases', async () => {
  declare('own', () => [{ message: 'm', command: ['coffer', 'ID'], commandNeedsList: 'sys/leases/lookup/db/' }]);
  expect((await list('', await tokenWith('', READ))).conditions).toMatchObject([{ message: 'm', command: '' }]);
  expect((await list()).conditions).toMatchObject([{ command: 'coffer ID' }]);
});

it('keeps a name one word in the command, which gets the namespace', async () => {
  const name = `a b'; echo "$HOME" \`id\` *`;
  declare('own', () => [{ namespace: red, message: '', command: ['coffer write', name] }]);
  const script = `coffer() { printf '%s\\n' "$@"; }; ${String((await list()).conditions[0]?.command)}`;
  expect(execFileSync('sh', ['-c', script], { encoding: 'utf8' })).toBe(`write\n-namespace=red/\n${name}\n`);
});

it('limits each code, and counts the rest', async () => {
  declare('many', () => Array.from({ length: 250 }, (_, at) => ({ path: String(at), message: '' })));
  declare('other', () => [{ message: 'other' }]);
  expect((await messages('', 'root')).slice(100)).toEqual(['150 more with this code are not listed.', 'other']);
});

it('follows a condition in the metric without a request, and keeps its start', async () => {
  let findings = everywhere();
  declare('own', () => findings);
  const series = () => /^vault_core_conditions\{.*"own".*/m.exec(node.introspection.metrics('prometheus'))?.[0];
  await clock.advance(5000);
  await until(series);
  expect(series()).toBe('vault_core_conditions{code="own",severity="warning",status="active"} 4');
  const seenMs = clock.nowMs();
  await clock.advance(1000);
  expect(Date.parse(String((await list()).conditions[0]?.since))).toBeLessThanOrEqual(seenMs);
  findings = [];
  await clock.advance(5000);
  await until(() => series() === undefined);
});

it('spends no use of a token, granted or denied', async () => {
  for (const policy of [READ, '# nothing']) {
    const token = await tokenWith('', policy, { num_uses: 1 });
    await list('', token);
    expect(await ask('update', 'auth/token/lookup', { token })).toMatchObject({ num_uses: 1 });
  }
});

it('explains sys/health on request, with nothing that it does not tell', async () => {
  declare('private', () => [{ message: '' }], { scope: 'node' });
  expect(await ask('read', 'sys/health', { conditions: 'true' }, '')).toMatchObject({ http: 200, conditions: [] });
  await node.seal();
  expect(await ask('read', 'sys/health', {}, '')).not.toHaveProperty('conditions');
  expect(await ask('read', 'sys/health', { conditions: 'true' }, '')).toMatchObject({
    http: 503,
    conditions: [{ code: 'node-sealed', node: '', since: null }],
  });
  await unseal();
});

it('reports a tenant quota that rejects requests, until there is room', async () => {
  const create = () => ask('update', 'redder/auth/token/create', { policies: ['default'] });
  await ask('update', 'sys/quotas/tenant/redder', { max_tokens: 1 });
  await create();
  expect(await create()).toMatchObject({ http: 429, errors: [expect.stringContaining('tenant-quota-full')] });
  expect((await list('redder/')).conditions).toMatchObject([{ code: 'tenant-quota-full', namespace: 'redder/' }]);
  expect((await list('red/')).conditions).toEqual([]);
  await ask('update', 'sys/quotas/tenant/redder', { max_tokens: 2 });
  expect((await list()).conditions).toEqual([]);
});

it('tells a tenant of a hold on its own mounts, and no other tenant', async () => {
  await ask('update', 'red/dark/sys/mounts/imported', { type: 'ssh', import_hold: 'vault' });
  expect((await list('red/')).conditions).toMatchObject([{ code: 'import-hold', namespace: 'red/', command: '' }]);
  expect((await list('redder/')).conditions).toEqual([]);
  expect((await list()).conditions).toMatchObject([{ code: 'import-hold', scope: 'cluster' }]);
});

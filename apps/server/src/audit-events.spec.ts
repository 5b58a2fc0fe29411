import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LABEL_HEADER, ROOT_TOKEN, TestServer } from './access/test-server.fixture.ts';
import type { AuditEntry } from './access/test-server.fixture.ts';

const UNWRAP = 'sys/wrapping/unwrap';
const WRAP = { 'x-vault-wrap-ttl': '24h' };
const POLICY = `path "sys/control-group/authorize" { capabilities = ["update"] }
path "pay/kv/*" {
  capabilities = ["read"]
  control_group = { factor "f" { identity { group_names = ["managers"] } } }
}`;
const FILTERS = { pay: 'namespace == "pay/"', moved: 'mount_point == "pay/moved/"' };

const folder = mkdtempSync(join(tmpdir(), 'coffer-audit-events-'));
let server: TestServer;
let manager: string;
let count = 0;

const unique = (): string => `n${String(count++)}`;
const person = async () =>
  (await server.write('auth/token/create/person', { policies: ['guarded'], entity_alias: unique() })).auth;
const approve = (accessor: string) => server.write('sys/control-group/authorize', { accessor }, manager);
const report = async (token: string) => (await server.write('sys/incidents/report', { token })).data;
const logOf = (device: string): string => readFileSync(join(folder, `${device}.log`), 'utf8');

/** A read, or a write if there is a body, with the events of its response entries. */
async function send(path: string, body?: object, more = {}, token = ROOT_TOKEN) {
  const label = unique();
  const headers = { ...more, [LABEL_HEADER]: label };
  const response = await server.must({ method: body ? 'POST' : 'GET', path, body, headers, token });
  const entries: readonly (AuditEntry & { events?: string[] })[] = server.audited(label);
  return { ...response, events: entries.flatMap(({ events }) => events?.join() ?? []) };
}

async function heldRead(headers = {}) {
  const [path, { client_token: token }] = [`kv/${unique()}`, await person()];
  await server.write(`pay/${path}`, { key: 'value' });
  return { path, token, ...(await send(`pay/${path}`, undefined, headers, token)) };
}

/** Expects that a write reaches the device of `pay`, and its audit search. @returns the lines of that device */
async function expectInPay(path: string, body: object, token?: string): Promise<string> {
  const start = logOf('pay').length;
  await server.write(path, body, token);
  const text = logOf('pay').slice(start).trim();
  const request = { path: path.replace(/^shop\//, ''), namespace: { path: 'pay/' } };
  const entries = text.split('\n').map((line) => JSON.parse(line) as { request: { id: string } });
  expect(entries).toMatchObject(['request', 'response'].map((type) => ({ type, request })));
  const { data } = await server.write('pay/sys/internal/audit/search', { request_id: entries[0]?.request.id });
  expect(data.entries).toMatchObject([{ entry: { request } }]);
  return text;
}

beforeAll(async () => {
  server = await TestServer.start();
  for (const name of ['pay', 'shop']) await server.write(`sys/namespaces/${name}`);
  for (const name of ['kv', 'moved']) await server.write(`pay/sys/mounts/${name}`, { type: 'kv' });
  await server.write('sys/policies/acl/guarded', { policy: POLICY });
  await server.write('auth/token/roles/person', { allowed_entity_aliases: '*' });
  const auth = await person();
  manager = auth.client_token;
  await server.write('identity/group/name/managers', { member_entity_ids: [auth.entity_id] });
  for (const [name, filter] of Object.entries(FILTERS))
    await server.write(`sys/audit/${name}`, {
      type: 'file',
      options: { file_path: join(folder, `${name}.log`), filter },
    });
});
afterAll(async () => {
  await server.stop();
  rmSync(folder, { recursive: true });
});

describe('a held read', () => {
  it.each([{}, WRAP])('is a read only once it is released, with the headers %j', async (headers) => {
    const { path, token, events, wrap_info: info } = await heldRead(headers);
    const reads = async () => [
      (await server.write('pay/sys/internal/audit/secret-readers', { path })).data.readers,
      (await report(token)).secrets,
    ];
    expect(await reads()).toEqual([[], []]);
    expect(events).toEqual(['held']);
    await approve(info.accessor);
    const released = await send(`pay/${UNWRAP}`, {}, {}, info.token);
    expect(released.events).toEqual(['unwrapped', headers === WRAP ? 'released,wrapped' : 'released']);
    expect(await reads()).toMatchObject([[{ reads: 1 }], [{ path }]]);
  });

  it('exposes the secret to another client that unwraps it', async () => {
    const [{ path, wrap_info: info }, { client_token: thief }] = [await heldRead(), await person()];
    await approve(info.accessor);
    expect((await report(info.token)).secrets).toEqual([]);
    await server.write(UNWRAP, { token: info.token }, thief);
    expect(await report(thief)).toMatchObject({ complete: false, secrets: [{ path }], requests: [{ path: UNWRAP }] });
  });
});

it('states what happened to a token', async () => {
  const created = await send('auth/token/create', { ttl: '1h' }, WRAP);
  const rewrapped = await send('sys/wrapping/rewrap', { token: created.wrap_info.token });
  const unwrapped = await send(UNWRAP, { token: rewrapped.wrap_info.token });
  const renewed = await send('auth/token/renew', { token: unwrapped.auth.client_token }, WRAP);
  const read = await send('cubbyhole/response', undefined, {}, renewed.wrap_info.token);
  const plain = await send('auth/token/lookup-self');
  expect([created, rewrapped, unwrapped, renewed, read, plain].flatMap(({ events }) => events)).toEqual([
    'token-issued,child-token,wrapped',
    'unwrapped,contains-token,wrapped',
    'unwrapped,contains-token',
    'token-renewed,wrapped',
    'unwrapped,contains-renewal',
    '',
  ]);
});

describe("a tenant's filter and search", () => {
  const link = async () => ({ token: (await send('pay/sys/wrapping/wrap', { a: 1 }, WRAP)).wrap_info.token });

  it.each(['unwrap', 'rewrap', 'lookup'])('see %s of its wrapping token at the root', async (action) => {
    expect(await expectInPay(`sys/wrapping/${action}`, await link())).toContain('"origin_namespace_id":"root"');
  });

  it('learn no name of another tenant that unwraps it', async () => {
    const { auth } = await server.write('shop/auth/token/create', { policies: ['shop-app'], display_name: 'shop-app' });
    expect(await expectInPay(`shop/${UNWRAP}`, await link(), auth.client_token)).not.toMatch(/shop[/-]/);
  });

  it.each(['authorize', 'reject'])('see %s of its held request', async (action) => {
    await expectInPay(`sys/control-group/${action}`, { accessor: (await heldRead()).wrap_info.accessor }, manager);
  });

  it('see changes of its quotas, its metadata and its lock', async () => {
    await expectInPay('sys/quotas/tenant/pay', { max_mounts: 100 });
    await expectInPay('sys/quotas/rate-limit/q', { path: 'pay/', rate: 10_000 });
    await expectInPay('sys/quotas/lease-count/q', { path: 'pay/', max_leases: 10_000 });
    await expectInPay('sys/namespaces/pay', {});
    await server.write('sys/namespaces/api-lock/lock/pay');
    await expectInPay('sys/namespaces/api-lock/unlock/pay', {});
    expect(logOf('pay')).toContain('api-lock/lock/pay');
  });

  it('see its mount move away, but not where to', async () => {
    expect(await expectInPay('sys/remount', { from: 'pay/moved', to: 'shop/moved' })).not.toContain('"to"');
    expect(logOf('moved')).toContain('sys/remount');
  });
});

import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { systemClock } from '@coffer/kernel';
import { badRequest, connectOutside, defineIntent, definePath, defineSecretType, defineTask } from '@coffer/sdk';
import type { EngineType, MountContext, RequestContext } from '@coffer/sdk';
import { until } from '@coffer/testing';
import { PROBED_LOGIN, probedNode } from './probes/probed-node.fixture.ts';
import type { ProbedNode } from './probes/probed-node.fixture.ts';

/** What the mounts did outside, each as `<mount path><effect>`. */
let effects: string[] = [];
const note = (mount: MountContext, effect: string): void => void effects.push(mount.path() + effect);
const external = createServer((socket) => socket.end());

const user = defineSecretType('user', {
  renew: (mount: MountContext, { name }: { readonly name: string }) => {
    note(mount, `renew ${name}`);
    return { ttlSeconds: 60 };
  },
  revoke: (mount, { name }) => note(mount, `revoke ${name}`),
});
const creating = defineIntent('user', { undo: () => undefined });
const rotation = defineTask('rotation', { run: (mount: MountContext) => note(mount, 'rotate') });
const signing = defineTask('signing', { work: 'derived-data', run: (mount: MountContext) => note(mount, 'sign') });

const path = (name: string, handler: (mount: MountContext, context: RequestContext) => Promise<object | undefined>) =>
  definePath(name, {
    fields: {},
    help: { synopsis: 'x' },
    ...(name === 'login' && { unauthenticated: true }),
    update: { summary: 'x', runs: 'active', handler: (mount: MountContext, _, context) => handler(mount, context) },
  });

const engine: EngineType<MountContext> = {
  help: { synopsis: 'x', description: 'x' },
  create: (mount) => mount,
  secretTypes: [user],
  intentTypes: [creating],
  taskTypes: [rotation, signing],
  periodic: (mount) => note(mount, 'periodic'),
  cleanUp: (mount) => note(mount, 'clean up'),
  paths: [
    path('creds', async (mount, { outside }) => {
      await outside(creating, () => Promise.resolve(note(mount, 'create')));
      return { data: {} };
    }),
    path('login', async (mount, { outside }) => {
      await outside(creating, () => Promise.resolve(note(mount, 'login')));
      return { auth: PROBED_LOGIN };
    }),
    path('schedule', async (mount, { view, nowMs }) => {
      for (const task of [rotation, signing]) await task.at(mount, view, 'x', nowMs);
      return undefined;
    }),
    path('connect', async () => {
      const socket = connectOutside({ host: '127.0.0.1', port: (external.address() as AddressInfo).port });
      await once(socket, 'connect').catch((error: Error) => Promise.reject(badRequest(error.message)));
      socket.destroy();
      return undefined;
    }),
  ],
};

let server: ProbedNode;
const post = (to: string, data: object = {}) => server.ask('POST', to, data);
const inMs = (ms: number): string => new Date(systemClock.nowMs() + ms).toISOString();
const exists = async (id: string) => (await post('sys/leases/lookup', { lease_id: id })).status === 200;

async function importLease(mount: string, name: string, endMs: number, token = ''): Promise<string> {
  const id = `${mount}/creds/${name}`;
  const lease = { lease_id: id, type: 'user', internal: { name }, renewable: true, token };
  expect((await post('sys/leases/import', { ...lease, issue_time: inMs(-9000), expire_time: inMs(endMs) })).text).toBe(
    '',
  );
  return id;
}

async function importToken(id: string, endMs: number, parent = ''): Promise<void> {
  const token = { id, accessor: `accessor-${id}`, parent, policies: ['default'], path: 'auth/token/create' };
  expect((await post('auth/token/import', { ...token, expire_time: inMs(endMs) })).text).toBe('');
}

/** Waits until everything that is due now has had its turn. */
async function dueWorkDone(): Promise<void> {
  const id = await importLease('own', 'marker', 20);
  await until(async () => !(await exists(id)));
  effects = effects.filter((effect) => effect !== 'own/revoke marker');
}

beforeAll(() => once(external.listen(0, '127.0.0.1'), 'listening'));
afterAll(() => void external.close());
beforeEach(async () => {
  effects = [];
  const type = engine as EngineType;
  server = await probedNode(
    { info: { kind: 'secret', names: ['probe'] }, type },
    { info: { kind: 'auth', names: ['probe'] }, type },
  );
  await post('sys/mounts/own', { type: 'probe' });
  await post('sys/mounts/copy', { type: 'probe', import_hold: 'vault-1' });
});
afterEach(() => server.close());

describe('a mount that an import holds', () => {
  it('keeps expired leases, also after a restart, and revokes them at the cut-over', async () => {
    const id = await importLease('copy', 'ann', -1000);
    await dueWorkDone();
    await post('sys/seal');
    await post('sys/unseal', { key: server.unsealKey });
    await dueWorkDone();
    expect([effects, await exists(id)]).toEqual([[], true]);
    await post('sys/import-cut-over');
    await until(async () => !(await exists(id)));
    expect(effects).toEqual(['copy/revoke ann']);
  });

  it('takes the newer expiry of a lease that the source has renewed', async () => {
    await importLease('copy', 'ann', -1000);
    const id = await importLease('copy', 'ann', 60_000);
    await post('sys/import-cut-over');
    await dueWorkDone();
    expect((await post('sys/leases/renew', { lease_id: id })).status).toBe(200);
    expect(effects).toEqual(['copy/renew ann']);
  });

  it('rejects renewal, revocation and new credentials, and changes nothing', async () => {
    const lease_id = await importLease('copy', 'ann', 60_000);
    for (const [to, data] of [
      ['sys/leases/renew', { lease_id }],
      ['sys/leases/revoke', { lease_id }],
      ['sys/leases/revoke', { lease_id, sync: false }],
      ['sys/leases/revoke-prefix/copy', {}],
      ['sys/leases/revoke-prefix/copy', { sync: false }],
      ['copy/creds', {}],
      ['copy/connect', {}],
    ] as const) {
      const { status, text } = await post(to, data);
      expect([to, status, text]).toEqual([to, 400, expect.stringContaining('operator import cut-over')]);
    }
    await post('sys/import-cut-over');
    await dueWorkDone();
    expect([effects, await exists(lease_id)]).toEqual([[], true]);
    expect([(await post('copy/creds')).status, (await post('copy/connect')).status]).toEqual([200, 204]);
  });

  it.each([
    ['revoke-force', () => post('sys/leases/revoke-force/copy/creds/ann')],
    ['disabling', () => server.ask('DELETE', 'sys/mounts/copy')],
    ['a remount', () => post('sys/remount', { from: 'copy', to: 'moved' })],
  ])('removes a lease by %s without revoking it', async (_, remove) => {
    const id = await importLease('copy', 'ann', 60_000);
    expect((await remove()).status).toBeLessThan(300);
    await until(async () => !(await exists(id)));
    expect(effects).toEqual([]);
  });

  it('denies an expired token and its children, and revokes their leases only at the cut-over', async () => {
    await importToken('child', 60_000, 'parent');
    const id = await importLease('copy', 'ann', 60_000, 'child');
    await importToken('parent', 50);
    await until(
      async () => (await server.ask('GET', 'auth/token/lookup-self', undefined, { token: 'child' })).status === 403,
    );
    await dueWorkDone();
    expect([effects, await exists(id)]).toEqual([[], true]);
    await post('sys/import-cut-over');
    await until(async () => !(await exists(id)));
    expect(effects).toEqual(['copy/revoke ann']);
  });

  it('keeps the lease of a token that a catch-up imports again', async () => {
    await importToken('app', 60_000);
    const id = await importLease('copy', 'ann', 60_000, 'app');
    await post('auth/token/revoke', { token: 'app' });
    await importToken('app', 60_000);
    await post('sys/import-cut-over');
    await dueWorkDone();
    expect([effects, await exists(id)]).toEqual([[], true]);
    await post('auth/token/revoke', { token: 'app' });
    await until(async () => !(await exists(id)));
  });

  it('postpones tasks and periodic work, unlike other mounts', async () => {
    for (const mount of ['copy', 'own']) await post(`${mount}/schedule`);
    server.minute();
    await until(() => effects.includes('own/rotate') && effects.includes('copy/sign'));
    await dueWorkDone();
    expect(effects.sort()).toEqual(['copy/sign', 'own/periodic', 'own/rotate', 'own/sign']);
    await post('sys/import-cut-over');
    server.minute();
    await until(() => effects.includes('copy/rotate') && effects.includes('copy/periodic'));
  });

  it('serves logins, but changes no credentials of an auth method', async () => {
    await post('sys/auth/copy', { type: 'probe', import_hold: 'vault-1' });
    const statuses = ['login', 'connect', 'creds'].map(async (name) => (await post(`auth/copy/${name}`)).status);
    expect(await Promise.all(statuses)).toEqual([200, 204, 400]);
    expect(effects).toEqual(['auth/copy/login']);
  });
});

describe('the cut-over', () => {
  const status = async () => (await server.ask('GET', 'sys/import-hold')).data;

  it('releases the mounts of one source, in all namespaces, and is recorded', async () => {
    await post('sys/namespaces/shop');
    await post('shop/sys/mounts/db', { type: 'probe', import_hold: 'vault-1' });
    await post('sys/mounts/other', { type: 'probe', import_hold: 'vault-2' });
    await post('sys/mounts/gone', { type: 'probe', import_hold: 'vault-2' });
    await server.ask('DELETE', 'sys/mounts/gone');
    const other = { path: 'other/', type: 'probe', source: 'vault-2' };
    expect(await status()).toMatchObject({ held: true, mounts: [{ path: 'copy/' }, other, { path: 'shop/db/' }] });
    const { data } = await post('sys/import-cut-over', { source: 'vault-1' });
    expect(data).toMatchObject({ mounts: [{ path: 'copy/' }, { path: 'shop/db/' }] });
    expect((await post('shop/db/creds')).status).toBe(200);
    expect(await status()).toMatchObject({ mounts: [other], cut_overs: { 'vault-1': expect.any(String) as string } });
    await post('sys/import-cut-over');
    expect(await status()).toMatchObject({ held: false, mounts: [] });
  });

  it('needs a root token, as the hold does, and a valid source', async () => {
    const token = await server.tokenWith('path "sys/*" { capabilities = ["update", "sudo"] }');
    const held = await server.ask('POST', 'sys/mounts/x', { type: 'probe', import_hold: 'vault-1' }, { token });
    expect(held.text).toContain('root token');
    expect((await server.ask('POST', 'sys/import-cut-over', {}, { token })).text).toContain('root token');
    expect((await post('sys/mounts/x', { type: 'probe', import_hold: 'a/b' })).text).toContain('import_hold');
    expect((await post('sys/import-cut-over', { source: 'a/b' })).text).toContain('source');
    expect(await status()).toMatchObject({ held: true, cut_overs: {} });
  });
});

describe('the writes of an import', () => {
  const append = (page: number, writer: string) =>
    post(`sys/import/vault-1/log/${String(page)}`, { events: '[]', writer });
  const mountAs = (run: string, to: string) =>
    server.ask('POST', `sys/mounts/${to}`, { type: 'probe' }, { headers: { 'x-coffer-import-run': run } });
  const mounts = async () => Object.keys((await server.ask('GET', 'sys/mounts')).data as object);

  it('are accepted only from the run that wrote to the log last, and not after the cut-over', async () => {
    await append(0, 'a');
    expect((await mountAs('vault-1/a', 'first')).text).toBe('');
    await append(1, 'b');
    expect((await mountAs('vault-1/a', 'late')).text).toContain('another import');
    expect((await mountAs('vault-1/b', 'second')).text).toBe('');
    await post('sys/import-cut-over', { force: true });
    for (const run of ['vault-1/b', 'vault-1/']) expect((await mountAs(run, 'late')).text).toContain('was cut over');
    expect((await append(2, 'b')).text).toContain('was cut over');
    expect((await mountAs('../x', 'late')).text).toContain('X-Coffer-Import-Run');
    expect(await mounts()).not.toContain('late/');
  });
});

describe('what stays behind', () => {
  const PATH = 'sys/import-left-behind/vault-1';
  const LEASES = { component: 'db/', what: 'leases', count: 2, why: 'no plugin' };
  const problems = async () => (await server.ask('GET', 'sys/import-check')).data;

  it('is unknown until it is recorded, and stays accepted unless it grows', async () => {
    await post('sys/import/vault-1/log/0', { events: '[]', writer: 'a', finished: true });
    expect(await problems()).toEqual({ problems: [expect.stringContaining('unknown')] });
    for (const body of [{ items: [LEASES] }, { accept: 'db/' }, { items: [LEASES] }]) await post(PATH, body);
    expect(await problems()).toEqual({ problems: [] });
    await post(PATH, { items: [{ ...LEASES, count: 3 }] });
    const { text } = await post('sys/import-cut-over', { force: true });
    expect(text).toContain('Stays behind in db/: leases (3): no plugin');
  });

  it('is predicted by a dry run, which records nothing', async () => {
    for (const body of [{ items: [LEASES] }, { accept: 'db/' }]) await post(PATH, body);
    const predicted = async (count: number) =>
      (await post(PATH, { items: [{ ...LEASES, count }], dry_run: true })).data;
    expect(await predicted(3)).toMatchObject({ left_behind: [{ component: 'db/', count: 3 }] });
    expect(await predicted(2)).toEqual({ left_behind: [] });
    expect((await post(PATH, { accept: 'db/', dry_run: true })).status).toBe(400);
  });

  it('blocks the cut-over until it is known, and resolved or accepted', async () => {
    const refusal = async () => {
      const { status, text } = await post('sys/import-cut-over');
      expect([status, (await server.ask('GET', 'sys/import-hold')).data]).toMatchObject([400, { held: true }]);
      return text;
    };
    await post('sys/import/vault-1/log/0', { events: '[]', writer: 'a', finished: true });
    expect(await refusal()).toContain('it is unknown what stays behind');
    await post(PATH, { items: [LEASES, { ...LEASES, component: 'audit devices', what: 'audit device file/' }] });
    expect(await refusal()).toContain('in: db/, audit devices.');
    await post(PATH, { accept: 'db/' });
    expect(await refusal()).toContain('in: audit devices.');
    await post('sys/audit/file', { type: 'memory' });
    expect((await post('sys/import-cut-over')).status).toBe(200);
  });

  it('needs valid input, and a root token for changes, checks and audit options', async () => {
    await post(PATH, { items: [{ ...LEASES, what: 'audit device file/', remedy: 'file_path=/private' }] });
    for (const field of ['items', 'plugins'])
      expect((await post(PATH, { [field]: ['x'] })).text).toContain(`${field}: `);
    expect((await post(PATH, { accept: 'other/' })).text).toContain('accept: ');
    const token = await server.tokenWith('path "sys/*" { capabilities = ["read", "update", "sudo"] }');
    expect((await server.ask('POST', PATH, { accept: 'db/' }, { token })).text).toContain('root token');
    expect((await server.ask('GET', 'sys/import-check', undefined, { token })).text).toContain('root token');
    const { text } = await server.ask('GET', 'sys/import-hold', undefined, { token });
    expect([text.includes('audit device'), text.includes('/private')]).toEqual([true, false]);
  });
});

/* A copy changes nothing of its original's, also with an engine whose author has not thought of copies. */
import { buffer } from 'node:stream/consumers';
import { jest } from '@jest/globals';
import type { RaftNode } from '@coffer/cluster';
import { defineIntent, definePath, defineSecretType, defineSharedSecret, defineTask } from '@coffer/sdk';
import type { EngineType, MountContext, RequestContext, Response } from '@coffer/sdk';
import { PluginRegistry } from '@coffer/sdk-nest';
import { eventually } from '@coffer/testing';
import { TestServer } from '../access/test-server.fixture.ts';
import { STORE } from '../storage/store.ts';
import type { Store } from '../storage/store.ts';

type Engine = { readonly mount: MountContext };
type User = { readonly name: string };

/** What the engine has done in the other system, apart from creating users. */
const changes: string[] = [];
const note = (change: string): undefined => void changes.push(change);

const creating = defineIntent('user', { onlyCreates: true, undo: () => undefined });
const rotating = defineIntent('password', { undo: () => undefined });
const deleting = defineTask('delete', { run: () => note('delete') });
const tidying = defineTask('tidy', { runsInCopy: true, run: () => note('tidy') });
const user = defineSecretType('user', {
  renew: (_: Engine, { name }: User) => note(`renew ${name}`) ?? { ttlSeconds: 60 },
  revoke: (_: Engine, { name }: User) => note(`drop ${name}`),
});
const sharedUser = defineSharedSecret(user);

async function createUser({ mount }: Engine, { outside }: RequestContext): Promise<Response> {
  const name = await outside(creating, () => Promise.resolve(mount.random.uuid()));
  return { data: { name }, secret: user.grant({ name }, { ttlSeconds: 3600 }) };
}

const help = { synopsis: 'Acts on another system.', description: '' };
const path = (name: string, handler: (engine: Engine, context: RequestContext) => Promise<Response | undefined>) =>
  definePath(name, {
    fields: {},
    help,
    update: { summary: name, handler: (engine: Engine, _, context) => handler(engine, context) },
  });
const engine: EngineType<Engine> = {
  help,
  create: (mount) => ({ mount }),
  cleanUp: () => note('clean up'),
  intentTypes: [creating, rotating],
  taskTypes: [deleting, tidying],
  secretTypes: [user, sharedUser.secretType],
  paths: [
    path('creds', createUser),
    path('shared', (own, context) =>
      sharedUser.answer(own, { name: 'app', role: {}, isShared: true }, context, (inner) => createUser(own, inner)),
    ),
    path('check-out', () => Promise.resolve({ secret: user.grant({ name: 'lent' }) })),
    path('rotate', (_, { outside }) => outside(rotating, () => Promise.resolve(note('rotate')))),
    path('delete', async ({ mount }, { view, nowMs }) => {
      await deleting.at(mount, view, 'x', nowMs);
      await tidying.at(mount, view, 'x', nowMs + 50);
      return undefined;
    }),
  ],
};

const server = await TestServer.start();
afterAll(() => server.stop());

const post = (path: string, body: object = {}, token?: string) =>
  server.call({ method: 'POST', path, body, ...(token && { token }) });
const remove = (path: string) => server.call({ method: 'DELETE', path });
const takeOver = () => server.must({ method: 'DELETE', path: 'sys/storage/raft/restore-hold' });
const login = async (): Promise<string> =>
  (await server.write('auth/approle/login', { role_id: 'app', secret_id: 'secret' })).auth.client_token;
const REJECTED = { status: 400, text: expect.stringMatching(/release-hold.*\(condition: takeover-pending\)/) };

async function issue(path: string, token?: string): Promise<{ id: string; name: string }> {
  const { lease_id: id, data } = JSON.parse((await post(path, {}, token)).text);
  return { id, name: data.name };
}

/** Restores a snapshot that names another cluster as its source. */
async function becomeCopy(): Promise<void> {
  const raft = server.application.get<Store>(STORE).backend as RaftNode;
  jest.spyOn(raft, 'snapshot').mockResolvedValueOnce(Object.assign(await raft.snapshot(), { clusterId: 'original' }));
  const body = await buffer(await server.begin({ path: 'sys/storage/raft/snapshot' }));
  await server.must({ method: 'POST', path: 'sys/storage/raft/snapshot', body });
  changes.length = 0;
}

/** Returns once the queue has revoked a new lease, which became due after all others. */
async function settleLeases(): Promise<void> {
  const { id, name } = await issue('db/creds');
  await server.write('sys/leases/revoke', { lease_id: id, sync: false });
  await eventually('the new user is dropped', () => changes.includes(`drop ${name}`));
  changes.splice(changes.indexOf(`drop ${name}`), 1);
}

beforeAll(async () => {
  const builtIn = Object.getOwnPropertyDescriptors(PluginRegistry.prototype).engine.value;
  jest.spyOn(PluginRegistry.prototype, 'engine').mockImplementation(function (this: PluginRegistry, kind, name) {
    return name === 'totp' ? (engine as EngineType) : builtIn?.call(this, kind, name);
  });
  await server.write('sys/policies/acl/app', { policy: 'path "*" { capabilities = ["read", "update"] }' });
  await server.write('sys/auth/approle', { type: 'approle' });
  await server.write('auth/approle/role/app', { role_id: 'app', token_policies: 'app' });
  await server.write('auth/approle/role/app/custom-secret-id', { secret_id: 'secret' });
  await server.write('sys/namespaces/team');
  for (const mount of ['sys/mounts/db', 'sys/mounts/spare', 'team/sys/mounts/db'])
    await server.write(mount, { type: 'totp' });
});

describe('a copy', () => {
  let token: string;
  let restored: Record<'ofToken' | 'ofRoot' | 'shared' | 'inTeam' | 'spare', { id: string; name: string }>;

  beforeAll(async () => {
    token = await login();
    restored = {
      ofToken: await issue('db/creds', token),
      ofRoot: await issue('db/creds'),
      shared: await issue('db/shared', await login()),
      inTeam: await issue('team/db/creds'),
      spare: await issue('spare/creds'),
    };
    await becomeCopy();
  });

  afterEach(async () => {
    await settleLeases();
    expect(changes.splice(0)).toEqual([]);
  });

  it('neither renews nor revokes a restored lease on request', async () => {
    const own = await issue('db/creds');
    const lease = { lease_id: restored.ofRoot.id };
    expect(await post('sys/leases/renew', lease)).toMatchObject(REJECTED);
    for (const sync of [true, false]) {
      expect(await post('sys/leases/revoke', { ...lease, sync })).toMatchObject(REJECTED);
      expect(await post('sys/leases/revoke-prefix/db', { sync })).toMatchObject(REJECTED);
    }
    for (const { id } of [own, restored.ofRoot])
      expect((await server.write('sys/leases/lookup', { lease_id: id })).data.ttl).toBeGreaterThan(60);
  });

  it('renews and revokes its own leases', async () => {
    const { id, name } = await issue('db/creds');
    await server.write('sys/leases/renew', { lease_id: id });
    await server.write('sys/leases/revoke', { lease_id: id });
    expect(changes.splice(0)).toEqual([`renew ${name}`, `drop ${name}`]);
  });

  it('ends a token, and lets its restored leases wait', async () => {
    await server.write('auth/token/revoke-self', {}, token);
    expect((await server.call({ path: 'auth/token/lookup-self', token })).status).toBe(403);
  });

  it('rejects a change that does not only create, and a lease on what exists', async () => {
    expect(await post('db/rotate')).toMatchObject(REJECTED);
    expect(await post('db/check-out')).toMatchObject(REJECTED);
  });

  it("shares no user of the original's", async () => {
    expect((await issue('db/shared', await login())).name).not.toBe(restored.shared.name);
  });

  it('runs a task that it has scheduled only if the engine declares it harmless', async () => {
    await server.write('db/delete');
    await eventually('the later task has run', () => changes.includes('tidy'));
    expect(changes.splice(0)).toEqual(['tidy']);
  });

  it('keeps mounts and namespaces with restored leases, and they still serve', async () => {
    expect(await remove('sys/mounts/db')).toMatchObject(REJECTED);
    expect(await post('sys/remount', { from: 'db', to: 'moved' })).toMatchObject(REJECTED);
    expect(await remove('sys/namespaces/team')).toMatchObject(REJECTED);
    for (const path of ['db/creds', 'team/db/creds']) expect((await post(path)).status).toBe(200);
  });

  it('disables a mount whose restored leases were discarded', async () => {
    const reply = await post('sys/leases/revoke-force/spare');
    expect(reply.headers['x-coffer-warning']).toContain('stay valid');
    expect((await remove('sys/mounts/spare')).status).toBe(204);
  });

  it('does not resume secrets sync', async () => {
    expect(await post('sys/sync/resume')).toMatchObject(REJECTED);
  });

  it('does all that has waited when it takes over, and accepts the requests', async () => {
    await takeOver();
    await eventually('both have happened', () => changes.length === 2);
    expect(changes.splice(0).sort()).toEqual(['delete', `drop ${restored.ofToken.name}`]);
    await server.write('db/rotate');
    await server.write('sys/leases/revoke', { lease_id: restored.ofRoot.id });
    await server.must({ method: 'DELETE', path: 'team/sys/mounts/db' });
    expect(changes.splice(0)).toEqual(
      expect.arrayContaining(['rotate', `drop ${restored.ofRoot.name}`, `drop ${restored.inTeam.name}`, 'clean up']),
    );
  });
});

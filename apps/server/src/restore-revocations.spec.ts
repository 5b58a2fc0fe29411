/* What a restore does about the access that was withdrawn after its snapshot. */
import { buffer } from 'node:stream/consumers';
import { jest } from '@jest/globals';
import { AesGcmBarrier } from '@coffer/barrier';
import type { RaftNode } from '@coffer/cluster';
import { WARNING_HEADER } from '@coffer/kernel';
import type { WriteOp } from '@coffer/storage';
import { eventually } from '@coffer/testing';
import { TestServer } from './access/test-server.fixture.ts';
import { STORE } from './storage/store.ts';
import type { Store } from './storage/store.ts';

const server = await TestServer.start();
afterAll(() => server.stop());

const SNAPSHOT = 'sys/storage/raft/snapshot';
const POLICY = { policy: 'path "a" { capabilities = ["read"] }' };
const save = async () => buffer(await server.begin({ path: SNAPSHOT }));
const restore = (body: Buffer, query = '', token?: string) =>
  server.call({ method: 'POST', path: SNAPSHOT + query, body, ...(token && { token }) });
const reportOf = async (body: Buffer, path = SNAPSHOT) => {
  const headers = { prefer: 'return=representation' };
  return JSON.parse((await server.call({ method: 'POST', path, body, headers })).text).data;
};
/** For a restore that may give access back, and so is rejected unless it is forced. */
const forcedReportOf = async (body: Buffer) => {
  expect(await restore(body)).toMatchObject({ status: 400, text: expect.stringContaining('add -force') });
  return reportOf(body, `${SNAPSHOT}-force`);
};
const remove = (path: string) => server.must({ method: 'DELETE', path });
const statusOf = async (path: string) => (await server.call({ path })).status;
const isValid = async (token: string) => (await server.call({ path: 'auth/token/lookup-self', token })).status === 200;
const newToken = async (body = {}, parent?: string) =>
  (await server.write('auth/token/create', body, parent)).auth.client_token;

it('repeats each revocation, keeps the other access, and brings data back', async () => {
  await server.write('sys/mounts/kv', { type: 'kv' });
  await server.write('kv/a', { value: 1 });
  await server.write('sys/namespaces/team');
  await server.write('team/sys/auth/approle', { type: 'approle' });
  await server.write('team/auth/approle/role/app', { role_id: 'app' });
  await server.write('team/auth/approle/role/old');
  const { secret_id } = (await server.write('team/auth/approle/role/app/secret-id')).data;
  await server.write('sys/policies/acl/reader', POLICY);
  await server.write('identity/entity/name/eve');
  const [kept, revoked, parent] = [await newToken(), await newToken(), await newToken()];
  const [child, orphan] = [await newToken({}, revoked), await newToken({}, parent)];
  const batch = await newToken({ type: 'batch', policies: ['default'] });
  const snapshot = await save();

  await server.write('auth/token/revoke', { token: revoked });
  await server.write('auth/token/revoke-orphan', { token: parent });
  await server.write('auth/token/revoke', { token: batch, batch: true });
  await server.write('team/auth/approle/role/app/secret-id/destroy', { secret_id });
  await server.write('identity/entity/name/eve', { disabled: true });
  const deleted = ['team/auth/approle/role/old', 'sys/policies/acl/reader'];
  for (const path of [...deleted, 'kv/a']) await remove(path);

  for (let round = 0; round < 2; round++) {
    expect(await restore(snapshot)).toMatchObject({ status: 204 });
    const tokens = [kept, orphan, revoked, child, parent, batch];
    expect(await Promise.all(tokens.map(isValid))).toEqual([true, true, false, false, false, false]);
    expect(await Promise.all([...deleted, 'kv/a'].map(statusOf))).toEqual([200, 200, 200]);
    expect((await server.must({ path: 'identity/entity/name/eve' })).data.disabled).toBe(true);
    await expect(server.write('team/auth/approle/login', { role_id: 'app', secret_id })).rejects.toThrow('400');
  }
});

it.each([
  ['sys/activity/last-use/id', true],
  [`sys/token/cleanup/${'1'.padStart(15, '0')}/id`, true],
  ['sys/policy/root/late', false],
])('reports complete after a write of %s during the restore: %s', async (key, complete) => {
  const snapshot = await save();
  const raft = server.application.get<Store>(STORE).backend as RaftNode;
  const install = raft.restore.bind(raft);
  jest.spyOn(raft, 'restore').mockImplementationOnce(async (...args) => {
    const state = raft.state();
    if (state.role === 'active') await raft.write({ ops: [{ kind: 'delete', key }], epoch: state.epoch });
    return install(...args);
  });
  expect(await reportOf(snapshot)).toMatchObject({ complete });
});

it('gives a secret ID no uses back', async () => {
  await server.write('sys/auth/machines', { type: 'approle' });
  await server.write('auth/machines/role/app', { role_id: 'app', secret_id_num_uses: 2 });
  const { secret_id } = (await server.write('auth/machines/role/app/secret-id')).data;
  const logIn = () => server.write('auth/machines/login', { role_id: 'app', secret_id });
  const snapshot = await save();
  await logIn();
  await restore(snapshot);
  await logIn();
  await expect(logIn()).rejects.toThrow('400');
});

it('brings back a deleted user and auth method, but not their tokens', async () => {
  const logIn = async (mount: string) =>
    (await server.write(`auth/${mount}/login/ann`, { password: 'password' })).auth.client_token;
  const tokens = [];
  for (const mount of ['people', 'guests']) {
    await server.write(`sys/auth/${mount}`, { type: 'userpass' });
    await server.write(`auth/${mount}/users/ann`, { password: 'password' });
    tokens.push(await logIn(mount));
  }
  const snapshot = await save();
  await remove('auth/people/users/ann');
  await remove('sys/auth/guests');
  await restore(snapshot);
  tokens.push(await logIn('people'), await logIn('guests'));
  expect(await Promise.all(tokens.map(isValid))).toEqual([false, false, true, true]);
});

it("keeps the caller's newer token, which still ends with its parent", async () => {
  await server.write('sys/policies/acl/admin', { policy: 'path "*" { capabilities = ["update", "sudo"] }' });
  const terms = { policies: ['admin'], ttl: '1h' };
  const former = await newToken(terms);
  const snapshot = await save();
  const [parent, bystander] = [await newToken(terms), await newToken(terms)];
  const caller = await newToken(terms, parent);
  await server.write('auth/token/revoke', { token: former });
  await restore(snapshot, '', caller);
  expect(await Promise.all([caller, former, bystander].map(isValid))).toEqual([true, false, false]);
  await server.write('auth/token/revoke', { token: parent });
  expect(await isValid(caller)).toBe(false);
});

it.each(['service', 'batch'])('brings back a deleted entity, but not its %s tokens', async (type) => {
  await server.write(`sys/auth/${type}`, { type: 'userpass' });
  await server.write(`auth/${type}/users/ann`, { password: 'password', token_type: type });
  const logIn = async () => (await server.write(`auth/${type}/login/ann`, { password: 'password' })).auth;
  const { client_token: older, entity_id: id } = await logIn();
  const snapshot = await save();
  const { client_token: newer } = await logIn();
  await remove(`identity/entity/id/${id}`);
  for (let round = 0; round < 2; round++) {
    expect((await reportOf(snapshot)).not_repeated).toEqual({});
    const fresh = await logIn();
    expect(fresh.entity_id).toBe(id);
    expect(await Promise.all([older, newer, fresh.client_token].map(isValid))).toEqual([false, false, true]);
  }
});

it('brings back an entity disabled that was disabled before its deletion', async () => {
  const logIn = () => server.write('auth/leavers/login/ann', { password: 'password' });
  await server.write('sys/auth/leavers', { type: 'userpass' });
  await server.write('auth/leavers/users/ann', { password: 'password' });
  const { client_token: token, entity_id: id } = (await logIn()).auth;
  const snapshot = await save();
  await server.write(`identity/entity/id/${id}`, { disabled: true });
  await remove(`identity/entity/id/${id}`);
  for (let round = 0; round < 2; round++) {
    expect(await reportOf(snapshot)).toMatchObject({ repeated: { 'disabled entity': 1 } });
    await expect(logIn()).rejects.toThrow('400');
  }
  await server.write(`identity/entity/id/${id}`, { disabled: false });
  expect([await isValid(token), await isValid((await logIn()).auth.client_token)]).toEqual([false, true]);
});

it('brings back a deleted namespace without its batch tokens', async () => {
  const logIn = async () => (await server.write('gone/auth/people/login/ann', { password: 'p' })).auth.client_token;
  await server.write('sys/namespaces/gone');
  await server.write('gone/sys/auth/people', { type: 'userpass' });
  await server.write('gone/auth/people/users/ann', { password: 'p', token_type: 'batch' });
  const withoutEntity = async () =>
    (await server.write('gone/auth/token/create-orphan', { type: 'batch', policies: 'default' })).auth.client_token;
  const [token, revoked] = [await logIn(), await withoutEntity()];
  const snapshot = await save();
  await server.write('gone/auth/token/revoke-batch', { issued_after: '2020-01-01T00:00:00Z' });
  await remove('sys/namespaces/gone');
  await eventually('the namespace is gone', async () => (await statusOf('sys/namespaces/gone')) === 404);
  await restore(snapshot);
  const status = async (sent: string) =>
    (await server.call({ path: 'gone/auth/token/lookup-self', token: sent })).status;
  expect([await status(token), await status(await logIn())]).toEqual([403, 200]);
  expect([await status(revoked), await status(await withoutEntity())]).toEqual([403, 200]);
});

it.each(['entity', 'user', 'role', 'auth method'])(
  "ends the caller's token if the snapshot lacks its %s",
  async (lacking) => {
    const name = lacking.replace(' ', '-');
    const logIn = async () => (await server.write(`auth/${name}/login/op`, { password: 'password' })).auth;
    const addMount = () => server.write(`sys/auth/${name}`, { type: 'userpass' });
    const addUser = () => server.write(`auth/${name}/users/op`, { password: 'password', token_policies: 'operator' });
    await server.write('sys/policies/acl/operator', { policy: 'path "*" { capabilities = ["update", "sudo"] }' });
    const { id } = (await server.write('identity/entity', { name })).data;
    if (lacking !== 'auth method') await addMount();
    if (lacking === 'entity' || lacking === 'role') await addUser();
    if (lacking === 'role') await logIn();
    const snapshot = await save();

    if (lacking === 'auth method') await addMount();
    await addUser();
    if (lacking === 'user' || lacking === 'auth method') {
      const { accessor } = (await server.must({ path: `sys/auth/${name}` })).data;
      await server.write('identity/entity-alias', { name: 'op', canonical_id: id, mount_accessor: accessor });
    }
    let caller = (await logIn()).client_token;
    if (lacking === 'role') {
      await server.write('auth/token/roles/restorer');
      caller = (await server.write('auth/token/create/restorer', {}, caller)).auth.client_token;
    }
    const { status, headers } = await restore(snapshot, '', caller);
    expect([status, await isValid(caller)]).toEqual([204, false]);
    expect(decodeURIComponent(String(headers[WARNING_HEADER]))).toContain('Your token has ended');
  },
);

it("keeps the caller's newer login, which still ends with its user", async () => {
  const logIn = async () => (await server.write('auth/staff/login/op', { password: 'password' })).auth.client_token;
  await server.write('sys/policies/acl/operator', { policy: 'path "*" { capabilities = ["update", "sudo"] }' });
  await server.write('sys/auth/staff', { type: 'userpass' });
  await server.write('auth/staff/users/op', { password: 'password', token_policies: 'operator' });
  await logIn();
  const snapshot = await save();
  await server.write('auth/staff/users/other', { password: 'password' });
  const caller = await logIn();
  await restore(snapshot, '', caller);
  expect(await isValid(caller)).toBe(true);
  await remove('auth/staff/users/op');
  expect(await isValid(caller)).toBe(false);
});

it('tells a caller whose entity is disabled in the snapshot how to get back in', async () => {
  await server.write('sys/policies/acl/restorer', { policy: 'path "sys/*" { capabilities = ["update", "sudo"] }' });
  await server.write('auth/token/roles/restorer', { allowed_entity_aliases: '*', allowed_policies: 'restorer' });
  const { auth } = await server.write('auth/token/create/restorer', { entity_alias: 'on-leave' });
  await server.write(`identity/entity/id/${auth.entity_id}`, { disabled: true });
  const snapshot = await save();
  await server.write(`identity/entity/id/${auth.entity_id}`, { disabled: false });
  const { headers } = await restore(snapshot, '', auth.client_token);
  expect(headers[WARNING_HEADER]).toMatch(/disabled in the snapshot.*generate-root/);
  expect(await isValid(auth.client_token)).toBe(false);
});

it('does not ask to repeat revocations that may only be newer credentials', async () => {
  const earlier = await save();
  await newToken();
  const later = await save();
  await restore(earlier);
  const warning = (await restore(later, '-force')).headers[WARNING_HEADER];
  expect(warning).toContain('may only be newer');
  expect(warning).not.toContain('Repeat them');
});

it('takes no token for revoked that only an earlier restore has lost', async () => {
  const older = await save();
  const token = await newToken();
  const newer = await save();
  await restore(older);
  expect([(await restore(newer)).status, await isValid(token)]).toEqual([400, false]);
  const data = await forcedReportOf(newer);
  expect([data.complete, data.not_repeated, await isValid(token)]).toEqual([false, { 'revoked token': 1 }, true]);
});

it("is incomplete if it cannot revoke a deleted entity's tokens", async () => {
  const older = await save();
  await server.write('identity/entity/name/doubtful');
  const newer = await save();
  await restore(older);
  expect(await forcedReportOf(newer)).toMatchObject({ complete: false, not_repeated: { 'revoked batch-tokens': 1 } });
});

it('lists the leases that it loses, until they are dismissed or restored', async () => {
  const LEFTOVERS = 'sys/storage/raft/restore-leftovers';
  const listed = async (): Promise<Record<string, { name: string }>> =>
    JSON.parse((await server.call({ path: `${LEFTOVERS}?list=true` })).text).data?.key_info ?? {};
  const issue = async (): Promise<string> =>
    JSON.parse((await server.call({ method: 'POST', path: 'ssh/creds/otp', body: { ip: '127.0.0.1' } })).text).lease_id;
  await server.write('sys/mounts/ssh', { type: 'ssh' });
  await server.write('ssh/roles/otp', { key_type: 'otp', default_user: 'app', cidr_list: '127.0.0.0/8' });
  const older = await save();
  await issue();
  const newer = await save();
  const lost = await issue();
  await remove(`${LEFTOVERS}/all`);
  await server.must({ method: 'POST', path: 'sys/storage/raft/snapshot?repeat_revocations=false', body: older });
  expect(Object.keys(await listed())).toHaveLength(2);
  await restore(newer, '-force');
  const left = await listed();
  expect(Object.values(left).map(({ name }) => name)).toEqual([lost]);
  await remove(`${LEFTOVERS}/${Object.keys(left).join()}`);
  expect(await listed()).toEqual({});
});

it('is complete only if all was repeated, and leaves a deleted engine whole', async () => {
  const token = await newToken();
  const first = await save();
  await server.write('auth/token/revoke', { token });
  const { data } = JSON.parse((await restore(first, '?repeat_revocations=true')).text);
  expect(data).toMatchObject({ complete: true, repeated: { 'revoked token': 1 } });

  await server.write('sys/policies/acl/reader', POLICY);
  await server.write('sys/mounts/pki', { type: 'pki' });
  await server.write('pki/roles/web');
  await server.write('pki/root/generate/internal', { common_name: 'root', key_type: 'ec' });
  const second = await save();
  await server.write('sys/policies/acl/reader', { policy: 'path "a" { capabilities = ["deny"] }' });
  await remove('sys/mounts/pki');
  expect(await forcedReportOf(second)).toMatchObject({ complete: false });
  expect(await statusOf('pki/roles/web')).toBe(200);
});

it('keeps tokens ended whose role was deleted and created again, or whose auth method moved', async () => {
  const role = { bind_secret_id: false, secret_id_bound_cidrs: '127.0.0.0/8', token_type: 'batch' };
  const logIn = async (mount: string, name: string) => {
    await server.write(`${mount}/role/${name}`, { ...role, role_id: name });
    return (await server.write(`${mount}/login`, { role_id: name })).auth.client_token;
  };
  await server.write('sys/namespaces/shop');
  for (const path of ['shop/sys/auth/apps', 'sys/auth/old']) await server.write(path, { type: 'approle' });
  await logIn('shop/auth/apps', 'kept');
  await remove('shop/auth/apps/role/kept');
  const kept = await logIn('shop/auth/apps', 'kept');
  const replaced = await logIn('shop/auth/apps', 'web');
  const moved = await logIn('auth/old', 'web');
  await server.write('auth/token/roles/jobs', { orphan: true });
  const service = (await server.write('auth/token/create/jobs', { policies: ['default'] })).auth.client_token;
  const snapshot = await save();

  await remove('auth/token/roles/jobs');
  await server.write('auth/token/roles/jobs', { orphan: true });
  await remove('shop/auth/apps/role/web');
  const successor = await logIn('shop/auth/apps', 'web');
  await server.write('sys/remount', { from: 'auth/old', to: 'auth/new' });
  await eventually('the auth method has moved', async () => (await statusOf('auth/new/role/web')) === 200);

  await restore(snapshot);
  expect(await Promise.all([replaced, moved, kept, successor].map(isValid))).toEqual([false, false, true, true]);
  expect(await isValid(service)).toBe(false);
  expect(await isValid(await logIn('auth/old', 'web'))).toBe(true);
});

it('with repeat_revocations=false, names the access that it brings back', async () => {
  const token = await newToken();
  const snapshot = await save();
  await server.write('auth/token/revoke', { token });
  const { status, headers } = await restore(snapshot, '?repeat_revocations=false');
  expect([status, await isValid(token)]).toEqual([204, true]);
  expect(decodeURIComponent(String(headers[WARNING_HEADER]))).toMatch(/1 revoked token/);
});

it('changes nothing after a failed comparison, unless the rollback is exact', async () => {
  const token = await newToken();
  const snapshot = await save();
  await server.write('auth/token/revoke', { token });
  const spy = jest.spyOn(AesGcmBarrier.prototype, 'withOtherKeyring').mockRejectedValue(new TypeError('plaintext'));
  try {
    const { status, text } = await restore(snapshot);
    expect([status, await isValid(token)]).toEqual([400, false]);
    expect(text).toMatch(/\(TypeError\).*-repeat-revocations=false/);
    expect([(await restore(snapshot, '?repeat_revocations=false')).status, await isValid(token)]).toEqual([204, true]);
  } finally {
    spy.mockRestore();
  }
});

it.each([
  ['sys/token/id/damaged', 'is deleted'],
  ['sys/token/batch-revoked/id/damaged', 'is rolled back exactly'],
  ['core/restore-leftovers/damaged', 'is rolled back exactly'],
  ['core/raft/replaced', 'is rolled back exactly'],
])('names the unreadable record %s, and changes nothing until it %s', async (key, wayOut) => {
  const raft = server.application.get<Store>(STORE).backend as RaftNode;
  const store = async (op: WriteOp) => {
    const state = raft.state();
    if (state.role === 'active') await raft.write({ ops: [op], epoch: state.epoch });
  };
  const snapshot = await save();
  await server.write('sys/policies/acl/newer', POLICY);
  await store({ kind: 'put', key, value: new Uint8Array(64).fill(1) });
  const { status, text } = await restore(snapshot);
  expect([status, await statusOf('sys/policies/acl/newer')]).toEqual([400, 200]);
  expect(text).toContain(key);
  if (wayOut === 'is deleted') await store({ kind: 'delete', key });
  const query = wayOut === 'is deleted' ? '' : '?repeat_revocations=false';
  expect([(await restore(snapshot, query)).status, await statusOf('sys/policies/acl/newer')]).toEqual([204, 404]);
});

it('accepts no withdrawal and no secret that it would then roll back', async () => {
  await server.write('identity/entity/name/late');
  await server.write('sys/mounts/late', { type: 'kv' });
  const snapshot = await save();
  const raft = server.application.get<Store>(STORE).backend as RaftNode;
  const install = raft.restore.bind(raft);
  const statuses: number[] = [];
  jest.spyOn(raft, 'restore').mockImplementationOnce(async (...args) => {
    for (const path of ['identity/entity/name/late', 'late/secret'])
      statuses.push((await server.call({ method: 'POST', path, body: { disabled: true } })).status);
    return install(...args);
  });
  expect([(await reportOf(snapshot)).complete, ...statuses]).toEqual([true, 503, 503]);
});

it('keeps an issuer revoked', async () => {
  await server.write('sys/mounts/ca', { type: 'pki' });
  await server.write('ca/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '24h' });
  await server.write('ca/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  const snapshot = await save();
  await server.write('ca/issuer/default/revoke');
  for (let round = 0; round < 2; round++) {
    expect(await reportOf(snapshot)).toMatchObject({ complete: true, repeated: { 'revoked issuer': 1 } });
    await expect(server.write('ca/issue/web', { common_name: 'web' })).rejects.toThrow();
  }
});

describe('a CA that was deleted after the snapshot', () => {
  async function addCa(mount: string): Promise<string> {
    await server.write(`${mount}/root/generate/internal`, { common_name: 'root', key_type: 'ec', ttl: '24h' });
    await server.write(`${mount}/roles/web`, { allow_any_name: true, key_type: 'ec', ttl: '1h' });
    return String((await server.write(`${mount}/issue/web`, { common_name: 'web' })).data.serial_number);
  }

  it('comes back with its revocations if its mount has stayed', async () => {
    await server.write('sys/mounts/stays', { type: 'pki' });
    const serial = await addCa('stays');
    const snapshot = await save();
    await server.write('stays/revoke', { serial_number: serial });
    await server.write('stays/issuer/default/revoke');
    await remove('stays/root');
    expect(await reportOf(snapshot)).toMatchObject({ complete: true, repeated: { 'revoked issuer': 1 } });
    expect((await server.must({ path: `stays/cert/${serial}` })).data.revocation_time).toBeGreaterThan(0);
    expect((await server.must({ path: 'stays/issuer/default' })).data.revoked).toBe(true);
  });

  it('needs force if its namespace has taken its revocations with it', async () => {
    for (const name of ['with-ca', 'without-ca']) await server.write(`sys/namespaces/${name}`);
    await server.write('with-ca/sys/mounts/pki', { type: 'pki' });
    await addCa('with-ca/pki');
    const snapshot = await save();
    async function removeNamespace(name: string): Promise<void> {
      await remove(`sys/namespaces/${name}`);
      await eventually('the namespace is gone', async () => (await statusOf(`sys/namespaces/${name}`)) === 404);
    }
    await removeNamespace('without-ca');
    expect(await reportOf(snapshot)).toMatchObject({ complete: true });
    await removeNamespace('with-ca');
    expect(await forcedReportOf(snapshot)).toMatchObject({ complete: false });
    expect(await statusOf('with-ca/pki/roles/web')).toBe(200);
  });
});

it('rotates the derivation key again', async () => {
  const version = async () => Number((await server.must({ path: 'sys/rotate/derivation-key' })).data.version);
  const token = await newToken({ type: 'batch', policies: ['default'] });
  const saved = await version();
  const snapshot = await save();
  await server.write('sys/rotate/derivation-key');
  for (let round = 0; round < 2; round++) {
    expect((await reportOf(snapshot)).not_repeated).toEqual({});
    expect([await isValid(token), await version()]).toEqual([false, saved + 1]);
  }
});

it('keeps the batch token key rotated and retired', async () => {
  const newBatchToken = () => newToken({ type: 'batch', policies: ['default'] });
  const ofRetiredKey = await newBatchToken();
  const snapshot = await save();
  await server.write('sys/rotate/batch-token-key');
  await server.write('sys/rotate/batch-token-key/retire');
  const ofNewKey = await newBatchToken();
  for (let round = 0; round < 2; round++) {
    expect((await reportOf(snapshot)).not_repeated).toEqual({});
    expect(await Promise.all([ofRetiredKey, ofNewKey].map(isValid))).toEqual([false, true]);
  }
});

it.each(['', 'branch/'])('keeps a person disabled whose first login came after the snapshot (%s)', async (space) => {
  const logIn = (mount: string) => server.write(`${space}auth/${mount}/login/ann`, { password: 'password' });
  const addMount = async (mount: string) => {
    await server.write(`${space}sys/auth/${mount}`, { type: 'userpass' });
    await server.write(`${space}auth/${mount}/users/ann`, { password: 'password' });
    return (await server.must({ path: `${space}sys/auth/${mount}` })).data.accessor;
  };
  if (space) await server.write('sys/namespaces/branch');
  await addMount('joiners');
  const snapshot = await save();

  const { entity_id: id } = (await logIn('joiners')).auth;
  const alias = { name: 'ann', canonical_id: id, mount_accessor: await addMount('newer') };
  await server.write(`${space}identity/entity-alias`, alias);
  await server.write(`${space}identity/entity/id/${id}`, { name: 'ann', disabled: true });
  for (let round = 0; round < 2; round++) {
    expect(await reportOf(snapshot)).toMatchObject({ complete: true, repeated: { 'disabled entity': 1 } });
    await expect(logIn('joiners')).rejects.toThrow('400');
  }
  await server.write(`${space}identity/entity/name/ann`, { disabled: false });
  expect((await logIn('joiners')).auth.entity_id).toBe(id);
});

describe('an alias that a disabled entity got after the snapshot', () => {
  const logIn = (user: string) => server.write(`auth/late/login/${user}`, { password: 'password' });
  const addUser = (user: string) => server.write(`auth/late/users/${user}`, { password: 'password' });
  const addEntity = async (name: string) => String((await server.write('identity/entity', { name })).data.id);
  const addAlias = async (name: string, id: string) => {
    const { accessor } = (await server.must({ path: 'sys/auth/late' })).data;
    return server.write('identity/entity-alias', { name, canonical_id: id, mount_accessor: accessor });
  };
  beforeAll(() => server.write('sys/auth/late', { type: 'userpass' }));

  it.each(['written', 'merged', 'moved'])('stays blocked if it was %s', async (way) => {
    await addUser(way);
    const id = await addEntity(`late-${way}`);
    if (way === 'moved') await logIn(way);
    const snapshot = await save();
    if (way === 'merged') {
      const from = (await logIn(way)).auth.entity_id;
      await server.write('identity/entity/merge', { from_entity_ids: [from], to_entity_id: id });
    } else await addAlias(way, id);
    await server.write(`identity/entity/id/${id}`, { disabled: true });
    for (let round = 0; round < 2; round++) {
      expect(await reportOf(snapshot)).toMatchObject({ complete: true, repeated: { 'disabled entity-alias': 1 } });
      await expect(logIn(way)).rejects.toThrow('400');
    }
  });

  it('makes the restore incomplete if the entity has another alias on that mount', async () => {
    await addUser('renamed');
    const id = await addEntity('late-renamed');
    const { id: aliasId } = (await addAlias('former', id)).data;
    const snapshot = await save();
    await server.write(`identity/entity-alias/id/${String(aliasId)}`, { name: 'renamed' });
    await server.write(`identity/entity/id/${id}`, { disabled: true });
    expect(await forcedReportOf(snapshot)).toMatchObject({
      complete: false,
      not_repeated: { 'disabled entity-alias': 1 },
    });
  });
});

it('is incomplete if a disabled user has an auth method that the snapshot has under another accessor', async () => {
  const addUser = async () => {
    await server.write('sys/auth/replaced', { type: 'userpass' });
    await server.write('auth/replaced/users/ann', { password: 'password' });
  };
  await addUser();
  const snapshot = await save();
  await remove('sys/auth/replaced');
  await addUser();
  const { entity_id: id } = (await server.write('auth/replaced/login/ann', { password: 'password' })).auth;
  await server.write(`identity/entity/id/${id}`, { disabled: true });
  expect(await forcedReportOf(snapshot)).toMatchObject({
    complete: false,
    not_repeated: { 'disabled entity-alias': 1 },
  });
});

it('keeps the logins blocked that a directory has removed', async () => {
  const names = ['saved', 'newer', 'renamed', 'kept'];
  const logIn = async (name: string) =>
    (await server.call({ method: 'POST', path: `auth/corp/login/${name}`, body: { password: 'password' } })).status;
  await server.write('sys/auth/corp', { type: 'userpass' });
  for (const name of names) await server.write(`auth/corp/users/${name}`, { password: 'password' });
  const policy = 'path "identity/scim/v2/*" { capabilities = ["create", "read", "update", "patch", "delete"] }';
  await server.write('sys/policies/acl/directory', { policy });
  await server.write('auth/token/roles/directory', { allowed_entity_aliases: 'directory' });
  const { auth } = await server.write('auth/token/create/directory', {
    entity_alias: 'directory',
    policies: 'directory',
  });
  const { accessor } = (await server.must({ path: 'sys/auth/corp' })).data;
  await server.write('identity/scim/client/corp', {
    access_grant_principal: auth.entity_id,
    alias_mount_accessor: accessor,
  });
  const send = (method: string, path: string, body?: object) =>
    server.must({ method, path: `identity/scim/v2/${path}`, token: auth.client_token, ...(body && { body }) });
  const user = (userName: string, active = true) => ({
    schemas: ['urn:ietf:params:scim:schemas:core:2.0:User'],
    userName,
    active,
  });
  const provision = async (name: string) => ((await send('POST', 'Users', user(name))) as { id?: string }).id;
  const saved = await provision('saved');
  await provision('kept');
  const snapshot = await save();

  for (const id of [saved, await provision('newer')]) await send('DELETE', `Users/${String(id)}`);
  await send('PUT', `Users/${String(await provision('renamed'))}`, user('left', false));
  for (let round = 0; round < 2; round++) {
    expect((await reportOf(snapshot)).not_repeated).toEqual({});
    expect(await Promise.all(names.map(logIn))).toEqual([400, 400, 400, 200]);
  }
});

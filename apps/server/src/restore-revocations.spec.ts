/* What a restore does about the access that was withdrawn after its snapshot. */
import { buffer } from 'node:stream/consumers';
import { jest } from '@jest/globals';
import { AesGcmBarrier } from '@coffer/barrier';
import { WARNING_HEADER } from '@coffer/kernel';
import { eventually } from '@coffer/testing';
import { TestServer } from './access/test-server.fixture.ts';

const server = await TestServer.start();
afterAll(() => server.stop());

const SNAPSHOT = 'sys/storage/raft/snapshot';
const POLICY = { policy: 'path "a" { capabilities = ["read"] }' };
const save = async () => buffer(await server.begin({ path: SNAPSHOT }));
const restore = (body: Buffer, query = '?repeat_revocations=true') =>
  server.call({ method: 'POST', path: SNAPSHOT + query, body });
const remove = (path: string) => server.must({ method: 'DELETE', path });
const statusOf = async (path: string) => (await server.call({ path })).status;
const isValid = async (token: string) => (await server.call({ path: 'auth/token/lookup-self', token })).status === 200;
const newToken = async (body = {}, parent?: string) =>
  (await server.write('auth/token/create', body, parent)).auth.client_token;

it('repeats each withdrawal, keeps the other access, and brings data back', async () => {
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

  expect(JSON.parse((await restore(snapshot)).text)).toMatchObject({ data: { repeated: { 'revoked token': 3 } } });
  const tokens = [kept, orphan, revoked, child, parent, batch];
  expect(await Promise.all(tokens.map(isValid))).toEqual([true, true, false, false, false, false]);
  expect(await Promise.all([...deleted, 'kv/a'].map(statusOf))).toEqual([404, 404, 200]);
  expect((await server.must({ path: 'identity/entity/name/eve' })).data.disabled).toBe(true);
  await expect(server.write('team/auth/approle/login', { role_id: 'app', secret_id })).rejects.toThrow('400');

  // The present state no longer shows what was withdrawn since that snapshot.
  await server.write('kv/b', { value: 2 });
  expect(await restore(snapshot)).toMatchObject({ status: 400, text: expect.stringContaining('nothing was changed') });
  expect(await statusOf('kv/b')).toBe(200);
});

it('is complete only if all was repeated, and leaves a deleted engine whole', async () => {
  const token = await newToken();
  const first = await save();
  await server.write('auth/token/revoke', { token });
  expect(JSON.parse((await restore(first)).text)).toMatchObject({ data: { complete: true } });

  await server.write('sys/policies/acl/reader', POLICY);
  await server.write('sys/mounts/pki', { type: 'pki' });
  await server.write('pki/roles/web');
  const second = await save();
  await server.write('sys/policies/acl/reader', { policy: 'path "a" { capabilities = ["deny"] }' });
  await remove('sys/mounts/pki');
  expect(JSON.parse((await restore(second)).text)).toMatchObject({ data: { complete: false } });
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

  expect((await restore(snapshot)).status).toBe(200);
  expect(await Promise.all([replaced, moved, kept, successor].map(isValid))).toEqual([false, false, true, true]);
  expect(await isValid(service)).toBe(false);
  expect(await isValid(await logIn('auth/old', 'web'))).toBe(true);
});

it('without the option, warns of the access that it brings back', async () => {
  const token = await newToken();
  const snapshot = await save();
  await server.write('auth/token/revoke', { token });
  const { status, headers } = await restore(snapshot, '');
  expect([status, await isValid(token)]).toEqual([204, true]);
  expect(decodeURIComponent(String(headers[WARNING_HEADER]))).toMatch(/1 revoked token.*-repeat-revocations/);
});

it('after a failed comparison, restores only without the option, and says what is unknown', async () => {
  const token = await newToken();
  const snapshot = await save();
  await server.write('auth/token/revoke', { token });
  const spy = jest.spyOn(AesGcmBarrier.prototype, 'withOtherKeyring').mockRejectedValue(new TypeError('plaintext'));
  try {
    const { status, text } = await restore(snapshot);
    expect([status, await isValid(token)]).toEqual([400, false]);
    expect(text).toContain('the comparison failed (TypeError); nothing was changed');
    const { headers } = await restore(snapshot, '');
    expect(await isValid(token)).toBe(true);
    expect(decodeURIComponent(String(headers[WARNING_HEADER]))).toContain('the comparison failed (TypeError)');
  } finally {
    spy.mockRestore();
  }
});

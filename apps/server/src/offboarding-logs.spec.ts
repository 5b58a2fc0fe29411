import { nextMillisecond } from '@coffer/testing';
import { TestServer } from './access/test-server.fixture.ts';

// What only the audit logs show. offboarding.spec.ts has no audit device.

let server: TestServer;
let secretId: string;

const remove = async (data = {}, token?: string) =>
  (await server.write('sys/access/remove', { name: 'userpass/ann', dry_run: false, ...data }, token)).data;
const statusOfLogin = async (path: string, body: object): Promise<number> =>
  (await server.call({ method: 'POST', path, body, token: '' })).status;
const serviceLogin = () => statusOfLogin('auth/approle/login', { role_id: 'ci', secret_id: secretId });

beforeAll(async () => {
  server = await TestServer.start();
  await server.write('sys/mounts/kv', { type: 'kv-v2' });
  for (const type of ['userpass', 'approle']) await server.write(`sys/auth/${type}`, { type });
  await server.write('sys/policies/acl/all', { policy: 'path "*" { capabilities = ["create", "read", "update"] }' });
  await server.write('auth/approle/role/ci', { role_id: 'ci' });
  await server.write('auth/userpass/users/ann', { password: 'pw', policies: 'all' });
  const put = (name: string) => server.write(`kv/data/${name}`, { data: { key: name } });
  for (const name of ['read', 'replaced', 'unread']) await put(name);

  const token = (await server.write('auth/userpass/login/ann', { password: 'pw' })).auth.client_token;
  for (const name of ['read', 'replaced']) await server.must({ path: `kv/data/${name}`, token });
  // A version from the millisecond of the read counts as read.
  await nextMillisecond();
  await server.write('kv/data/replaced', { data: { key: 'new' } });
  secretId = String((await server.write('auth/approle/role/ci/secret-id', {}, token)).data.secret_id);
  await server.write('auth/userpass/users/bot', { password: 'pw' }, token);
  await server.write('sys/policies/acl/new', { policy: '# none' }, token);
});
afterAll(() => server.stop());

it('names the secrets that a person read, and the users and changes to review', async () => {
  const report = await remove({ dry_run: true });
  expect(report.secrets).toMatchObject([{ type: 'secret', name: 'kv/read', status: 'remaining' }]);
  expect(report.remaining).toMatchObject([
    { type: 'user', name: 'auth/userpass/users/bot' },
    { type: 'request', name: 'sys/policies/acl/new', detail: expect.stringContaining('may still be in effect') },
  ]);
  expect(JSON.stringify(report)).not.toContain(secretId);
});

it('searches no logs for a caller whose policies deny incident reports', async () => {
  const policy = `path "sys/access/remove" { capabilities = ["update", "sudo"] }
    path "sys/incidents/report" { capabilities = ["deny"] }`;
  await server.write('sys/policies/acl/remove', { policy });
  const { client_token: token } = (await server.write('auth/token/create', { policies: ['remove'] })).auth;
  const { secrets, unknown } = await remove({ dry_run: true }, token);
  expect([secrets, String(unknown)]).toEqual([[], expect.stringContaining('were not searched')]);
});

it('revokes the secret IDs that they created only when asked, and deletes no user that they created', async () => {
  expect(await remove()).toMatchObject({ removed: true, services: [{ status: 'remaining' }] });
  expect(await serviceLogin()).toBe(200);
  const { removed, services } = await remove({ include_services: true });
  expect([removed, services]).toMatchObject([
    true,
    expect.arrayContaining([expect.objectContaining({ status: 'removed' })]),
  ]);
  expect([await serviceLogin(), await statusOfLogin('auth/userpass/login/bot', { password: 'pw' })]).toEqual([
    400, 200,
  ]);
});

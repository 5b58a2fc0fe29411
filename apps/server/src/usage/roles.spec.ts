import { DAY_MS, UsageWorld, rule } from './usage-world.fixture.ts';

const AUDITOR = rule('sys/internal/audit/*', 'update sudo');
let world: UsageWorld;

interface Row {
  readonly path: string;
}

const report = (data = {}, token = 'root', namespace = '') => world.report('unused-roles', data, token, namespace);
const pathsOf = async (...request: Parameters<typeof report>) =>
  ((await report(...request)).roles as Row[]).map(({ path }) => path);

async function logIn(role: string, namespace = ''): Promise<string> {
  return (await world.must(`${namespace}auth/approle/login`, { role_id: role }, 'update', '')).auth.client_token;
}

async function addRoles(names: readonly string[], namespace = ''): Promise<void> {
  const settings = { bind_secret_id: false, token_bound_cidrs: '127.0.0.1/32' };
  for (const name of names) await world.must(`${namespace}auth/approle/role/${name}`, { role_id: name, ...settings });
}

beforeEach(async () => {
  world = await UsageWorld.start();
  await world.must('sys/auth/approle', { type: 'approle' });
});
afterEach(() => world.close());

it('lists the roles without a login, a token in use or a credential, each since its last write', async () => {
  await addRoles(['idle', 'login', 'token']);
  await world.must('sys/mounts/ssh', { type: 'ssh' });
  for (const name of ['idle', 'used']) {
    await world.must(`ssh/roles/${name}`, { key_type: 'otp', default_user: 'u', cidr_list: '10.0.0.0/8' });
    await world.must(`auth/token/roles/${name}`);
  }
  const token = await logIn('token');
  await world.pass(60_000);
  const start_time = world.now;
  await world.read('auth/token/lookup-self', token);
  await logIn('login');
  await world.must('ssh/creds/used', { ip: '10.0.0.1' });
  expect((await world.send('ssh/creds/idle', { ip: '192.0.2.1' })).status).toBe(400);
  await world.must('auth/token/create/used', { policies: ['default'] });
  await world.pass(10 * DAY_MS);
  await addRoles(['young']);
  expect(await report({ start_time })).toMatchObject({
    complete: true,
    days: 10,
    roles: [
      { path: 'auth/approle/role/idle', type: 'auth', status: 'unused', unused_since: start_time },
      { path: 'auth/approle/role/young', unused_since: world.now },
      { path: 'auth/token/roles/idle', type: 'auth' },
      { path: 'ssh/roles/idle', type: 'credential' },
    ],
  });
  const first = await report({ path: 'auth', limit: 2 });
  expect(await pathsOf({ path: 'auth', after: first.next })).toEqual(['auth/token/roles/idle']);
});

it('shows a caller only the roles that it may list or read, in its namespace', async () => {
  await addRoles(['a', 'b']);
  expect(await pathsOf({}, await world.token('none', AUDITOR))).toEqual([]);
  const reader = await world.token('one', AUDITOR + rule('auth/approle/role/b', 'read'));
  expect(await pathsOf({}, reader)).toEqual(['auth/approle/role/b']);
  expect(await pathsOf({}, await world.token('all', AUDITOR + rule('auth/approle/role/', 'list')))).toHaveLength(2);
  const noSearch = await world.token('x', rule('sys/internal/audit/unused-roles', 'update sudo'));
  expect((await world.send('sys/internal/audit/unused-roles', {}, 'update', noSearch)).status).toBe(403);
  await world.must('sys/namespaces/team');
  await world.must('team/sys/auth/approle', { type: 'approle' });
  await addRoles(['a', 'b'], 'team/');
  await logIn('a', 'team/');
  await world.pass(DAY_MS);
  expect(await pathsOf({}, 'root', 'team/')).toEqual(['auth/approle/role/b']);
  expect(await pathsOf()).toHaveLength(2);
});

it('begins anew for an auth method that was moved', async () => {
  await addRoles(['a']);
  await logIn('a');
  await world.pass(5 * DAY_MS);
  await world.must('sys/remount', { from: 'auth/approle', to: 'auth/machines' });
  // The move counts when it is committed, in the background.
  await world.pass(0);
  await world.pass(DAY_MS);
  expect(await report()).toMatchObject({ complete: false, days: 1 });
});

it.each([
  [{ path: 'kv' }, 'is not an auth method or a secrets engine with roles'],
  [{ path: 'auth/aprole' }, 'is not an auth method or a secrets engine with roles'],
  [{ limit: 0 }, 'limit must'],
])('rejects %j', async (data, message) => {
  expect(String((await world.send('sys/internal/audit/unused-roles', data)).errors)).toContain(message);
});

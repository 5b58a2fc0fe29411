import { readFileSync } from 'node:fs';
import type { Data } from '../whole-node.fixture.ts';
import { SyncWorld } from './sync-world.fixture.ts';
import type { Reply } from './sync-world.fixture.ts';

const HOOK = 'sys/events/webhooks/ci';
/** No event has this type, so nothing is sent. */
const RECEIVER = { url: 'https://hook.invalid/', event_types: 'none' };
const MANAGE = 'path "sys/*" { capabilities = ["create", "read", "update", "sudo"] }';
const APPROVAL = 'control_group { factor "f" { identity { group_names = ["leads"] approvals = 1 } } }';
const ROLE = 'auth/approle/role/ci';

const world = await SyncWorld.start();
const SET = `${world.path}/associations/set`;
afterAll(() => world.close());

const remove = (path: string) => world.must(path, {}, 'delete');
const grant = (rule = 'capabilities = ["read"]', more: Data = {}, name = 'team') =>
  world.must(`sys/policies/acl/${name}`, {
    policy: `${MANAGE}\npath "auth/token/*" { capabilities = ["update"] }\npath "kv/data/app" { ${rule} }`,
    ...more,
  });
const create = async (data: Data, parent?: string, path = 'create') =>
  (await world.must(`auth/token/${path}`, data, 'update', parent)).auth.client_token;
const set = (token: string, more: Data = {}) =>
  world.must(SET, { mount: 'kv', secret_name: 'app', ...more }, 'update', token);
const takeOver = (path: string, token?: string) => world.call(path, { take_over: true }, 'update', token);
const owners = async () => (await world.rows()).map((row) => ((row as Data).owner as Data).client_name);

async function logIn(token_policies = 'team', role = ROLE) {
  await world.must(role, { token_policies, bind_secret_id: false, token_bound_cidrs: '127.0.0.1' });
  const { data } = await world.must(`${role}/role-id`, {}, 'read');
  const { auth } = await world.must('auth/approle/login', data, 'update', '');
  return { token: auth.client_token, id: String((auth as Data).entity_id) };
}

async function findings(): Promise<string> {
  const all = (await world.must('sys/conditions', {}, 'read')).data.conditions as Data[];
  return all.flatMap(({ code, message }) => (code === 'owner-lost-access' ? [message] : [])).join('\n');
}

beforeAll(() => world.must('sys/auth/approle', { type: 'approle' }));
beforeEach(async () => {
  for (const row of await world.rows()) await world.association('remove', row.secret_name, { keep_remote: true });
  world.store.secrets.clear();
  for (const path of [HOOK, ROLE, 'sys/policies/acl/team']) await remove(path);
  await grant();
  await world.put('app', { a: '1' });
});

describe('an owner whose child token and login token have ended', () => {
  let id: string;
  beforeEach(async () => {
    const login = await logIn();
    ({ id } = login);
    await set(await create({ display_name: 'terraform' }, login.token));
    await world.must('auth/token/revoke', { token: login.token });
  });

  it.each<[string, string, () => Promise<unknown>]>([
    ['a deny', 'not allowed by policy', () => grant('capabilities = ["deny"]')],
    ['a deleted policy', 'not allowed by policy', () => remove('sys/policies/acl/team')],
    ['an expired policy', 'not allowed by policy', () => grant(undefined, { ttl: 5 }).then(() => world.pass(6000))],
    ['a narrowed role', 'not allowed by policy', () => world.must(ROLE, { token_policies: 'default' })],
    ['a deleted role', 'user or role deleted', () => remove(ROLE)],
    [
      'a disabled entity',
      'entity disabled or deleted',
      () => world.must(`identity/entity/id/${id}`, { disabled: true }),
    ],
    ['a deleted entity', 'entity disabled or deleted', () => remove(`identity/entity/id/${id}`)],
    ['a revocation by entity', 'tokens revoked', () => world.must('auth/token/revoke-batch', { entity_id: id })],
  ])('is reported after %s, and sync goes on', async (_, reason, withdraw) => {
    expect(await findings()).toBe('');
    await withdraw();
    expect(await findings()).toContain(`token-terraform from ci (AppRole): ${reason}.`);
    await world.put('app', { a: '2' });
    expect(world.store.values).toEqual({ 'app-a': '2' });
  });

  it('is not reported for a condition on the right, or when the right comes from elsewhere', async () => {
    for (const rule of [APPROVAL, 'mfa_methods = ["app"]', 'allowed_client_cidrs = ["203.0.113.0/24"]']) {
      await grant(`capabilities = ["read"]\n${rule}`);
      expect(await findings()).toBe('');
    }
    await grant(undefined, {}, 'renamed');
    await world.must(ROLE, { token_policies: 'renamed' });
    expect(await findings()).toBe('');
    await world.must(ROLE, { token_policies: 'default' });
    await world.must('identity/group/name/g', { policies: 'team', member_entity_ids: [id] });
    expect(await findings()).toBe('');
    await world.must('identity/group/name/g', { member_entity_ids: [] });
    expect(await findings()).toContain('not allowed by policy');
  });

  it('stays the owner through a retry, a restart and a move', async () => {
    await set('root');
    await takeOver(SET);
    await world.restart();
    await world.must('sys/secrets/move', { from: 'kv/app', to: 'kv/moved' });
    expect(await owners()).toEqual(['token-terraform from ci (AppRole)']);
    expect(await findings()).toContain('not allowed by policy');
    await set('root', { secret_name: 'moved', take_over: true });
    expect([await owners(), await findings()]).toEqual([['token'], '']);
  });

  it('is replaced only by a caller who may set the association, and nothing is sent', async () => {
    await remove(ROLE);
    const others = `path "kv/*" { capabilities = ["read"] }
      path "${SET}" { capabilities = ["update"] denied_parameters = { secret_name = ["app"] } }`;
    for (const policy of ['', others]) expect((await takeOver(SET, await world.tokenWith(policy))).status).toBe(403);
    const { token } = await logIn('team', 'auth/approle/role/next');
    const calls = world.store.calls.length;
    expect((await takeOver(SET, token)).warnings).toEqual(['associations taken over: 1']);
    expect([await owners(), await findings(), world.store.calls.length]).toEqual([['next (AppRole)'], '', calls]);
  });
});

it('follows a token without a login, unless it is a root token or has a token role', async () => {
  await world.must('auth/token/roles/ci', { allowed_policies: 'team' });
  for (const [token, finding] of [
    [await create({ policies: ['team'] }), /token expired or revoked/],
    [await create({}), /^$/],
    [await create({}, 'root', 'create/ci'), /^$/],
  ] as const) {
    const child = await create({}, token);
    await set(child, { take_over: true });
    await world.must('auth/token/revoke', { token: child });
    expect(await findings()).toBe('');
    await world.must('auth/token/revoke', { token });
    expect(await findings()).toMatch(finding);
  }
  await world.must('auth/token/roles/ci', { allowed_policies: 'other' });
  expect(await findings()).toContain('not allowed by policy');
});

it('follows a user, whatever other users may do', async () => {
  await world.must('sys/auth/userpass', { type: 'userpass' });
  for (const name of ['ann', 'bob'])
    await world.must(`auth/userpass/users/${name}`, { password: 'p', policies: 'team' });
  await set((await world.must('auth/userpass/login/Ann', { password: 'p' }, 'update', '')).auth.client_token);
  expect(await findings()).toBe('');
  await remove('auth/userpass/users/ann');
  expect(await findings()).toContain('ann (userpass): user or role deleted');
});

it.each([
  [HOOK, RECEIVER, { event_types: 'other' }],
  [world.path, { region: 'eu-west-1' }, { custom_tags: { a: 'b' } }],
])('%s belongs to whoever chose the receiver, until it is taken over', async (path, receiver, edit) => {
  const { token, id } = await logIn();
  await world.must(path, receiver, 'update', token);
  await world.must(path, edit);
  await set('root');
  const owner = { client_name: 'ci (AppRole)', entity_id: id, since: expect.any(String) as string };
  expect([(await world.must(path, {}, 'read')).data.owner, await findings()]).toEqual([owner, '']);
  await remove('sys/policies/acl/team');
  expect(await findings()).toContain('ci (AppRole): not allowed by policy');
  const copy = world.store.secrets.get('app-a');
  await takeOver(path);
  expect([await findings(), world.store.secrets.get('app-a')]).toEqual(['', copy]);
});

it('makes the requester the owner of an approved request', async () => {
  await world.must('sys/policies/acl/held', { policy: `path "${SET}" { capabilities = ["update"] ${APPROVAL} }` });
  const lead = await logIn('team', 'auth/approle/role/lead');
  await world.must('identity/group/name/leads', { member_entity_ids: [lead.id] });
  const { token } = await logIn('team,held');
  const held = ((await set(token)) as Reply & { wrap_info: Data }).wrap_info;
  await world.must('sys/control-group/authorize', { accessor: held.accessor }, 'update', lead.token);
  await world.must('sys/wrapping/unwrap', {}, 'update', String(held.token));
  expect([await owners(), await findings()]).toEqual([['ci (AppRole)'], '']);
});

it("keeps teams apart with the manual's policy", async () => {
  const [, example = ''] = /## Access.*?```hcl(.*?)```/s.exec(readFileSync('docs/operations/sync.md', 'utf8')) ?? [];
  await world.must('sys/policies/acl/team', { policy: example.replaceAll(/\bsecret\b/g, 'kv') });
  const { token } = await logIn();
  await set('root');
  await world.put('shop/db', { a: '1' });
  const statuses = async (name: string) => [
    (await world.association('set', name, {}, token)).status,
    (await world.call(`sys/sync/associations/kv/${name}`, {}, 'read', token)).status,
    (await world.association('remove', name, {}, token)).status,
  ];
  expect([...(await statuses('shop/db')), ...(await statuses('app'))]).toEqual([200, 200, 200, 403, 403, 403]);
  expect((await world.call(`${world.path}/associations`, {}, 'read', token)).status).toBe(403);
});

it('lets an operator remove an association and a webhook in a locked namespace', async () => {
  const source = { mount: 'kv', secret_name: 'own' };
  await world.must('sys/namespaces/ns');
  await world.must('ns/sys/mounts/kv', { type: 'kv-v2' });
  await world.must('ns/kv/data/own', { data: { a: '1' } });
  await world.must(`ns/${world.path}`);
  await world.must(`ns/${SET}`, source);
  await world.must(`ns/${HOOK}`, RECEIVER);
  const lock = await world.must('sys/namespaces/api-lock/lock/ns');
  await world.must(`ns/${world.path}/associations/remove`, source);
  await remove(`ns/${HOOK}`);
  expect([(await takeOver(`ns/${HOOK}`)).status, Object.keys(world.store.values).length]).toEqual([503, 1]);
  await world.must('sys/namespaces/api-lock/unlock/ns', lock.data);
  await world.pass(300_000);
  expect(world.store.values).toEqual({});
});

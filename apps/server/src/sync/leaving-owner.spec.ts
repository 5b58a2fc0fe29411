/* What the removal of a person does with their leases, requests and synced copies, and what is reported meanwhile. */
import type { Data } from '../whole-node.fixture.ts';
import { SyncWorld } from './sync-world.fixture.ts';
import type { Reply } from './sync-world.fixture.ts';

const world = await SyncWorld.start();
afterAll(() => world.close());

const SET = `${world.path}/associations/set`;
const HELD = 'control_group { factor "f" { identity { group_names = ["leads"] approvals = 1 } } }';
const ALL = 'path "*" { capabilities = ["create", "read", "update", "delete", "sudo"] }';

beforeAll(async () => {
  await world.must('sys/policies/acl/all', {
    policy: `${ALL}\npath "kv/data/held" { capabilities = ["create"] ${HELD} }`,
  });
  await world.must('auth/token/roles/as', { allowed_entity_aliases: '*', orphan: true });
  await world.must('sys/mounts/ssh', { type: 'ssh' });
  await world.must('ssh/roles/otp', { key_type: 'otp', default_user: 'app', cidr_list: '192.0.2.0/24' });
});

async function person(name: string, policies = ['all']) {
  const { auth } = await world.must('auth/token/create/as', { entity_alias: name, policies });
  const send = (path: string, data: Data = {}) =>
    world.must(path, data, 'update', auth.client_token) as Promise<Reply & Data>;
  return { id: String((auth as Data).entity_id), token: auth.client_token, send };
}

const remove = async (name: string, more: Data = {}, token?: string): Promise<Data> =>
  (await world.must('sys/access/remove', { name, dry_run: false, ...more }, 'update', token)).data;
const rows = (list: unknown): string[] =>
  (list as Data[]).map(({ type, status }) => `${String(type)} ${String(status)}`);
const hasLease = async (lease_id: unknown) => (await world.call('sys/leases/lookup', { lease_id })).status === 200;

async function isOwnerLost(): Promise<boolean> {
  const { conditions } = (await world.must('sys/conditions', {}, 'read')).data;
  return (conditions as Data[]).some(({ code }) => code === 'owner-lost-access');
}

it("ends a person's leases and pending requests, and nobody else's", async () => {
  const [ann, bob] = [await person('ann'), await person('bob')];
  const holdings = async ({ send }: typeof ann) => ({
    lease: (await send('ssh/creds/otp', { ip: '192.0.2.1' })).lease_id,
    request: (await send('kv/data/held', { data: { a: '1' } })).wrap_info as Data,
  });
  const all = [await holdings(ann), await holdings(bob)];
  const states = () =>
    Promise.all(
      all.map(async ({ lease, request: { token } }) => [
        await hasLease(lease),
        (await world.call('sys/wrapping/lookup', { token })).status === 200,
      ]),
    );
  const preview = await remove(ann.id, { dry_run: true });
  expect(rows(preview.access)).toEqual(expect.arrayContaining(['lease pending', 'pending-request pending']));
  expect((await states()).flat()).toEqual([true, true, true, true]);
  const report = await remove(ann.id);
  expect([report.removed, rows(report.access)]).toEqual([true, expect.arrayContaining(['lease removed'])]);
  expect((await states()).flat()).toEqual([false, false, true, true]);
});

it("ends the leases of their batch tokens, and those of a service's token only on request", async () => {
  const gil = await person('gil');
  const leaseOf = async ({ auth }: Reply) =>
    ((await world.must('ssh/creds/otp', { ip: '192.0.2.1' }, 'update', auth.client_token)) as Reply & Data).lease_id;
  const leases = [
    await leaseOf(await world.must('auth/token/create/as', { entity_alias: 'gil', policies: ['all'], type: 'batch' })),
    await leaseOf(await gil.send('auth/token/create/as', { entity_alias: 'service' })),
  ];
  const report = await remove(gil.id);
  expect(rows(report.access)).toContain('lease removed');
  expect(rows(report.services).sort()).toEqual(['lease remaining', 'token remaining']);
  expect(await Promise.all(leases.map(hasLease))).toEqual([false, true]);
  await remove(gil.id, { include_services: true });
  expect(await Promise.all(leases.map(hasLease))).toEqual([false, false]);
});

it('deletes their user and their memberships, so that enabling the entity brings nothing back', async () => {
  await world.must('sys/auth/userpass', { type: 'userpass' });
  await world.must('auth/userpass/users/cy', { password: 'p' });
  const { auth } = await world.must('auth/userpass/login/cy', { password: 'p' }, 'update', '');
  await world.must('identity/group/name/team', { member_entity_ids: [(auth as Data).entity_id] });
  expect((await remove('userpass/cy')).removed).toBe(true);
  expect((await world.call('auth/userpass/users/cy', {}, 'read')).status).toBe(404);
  expect((await world.must('identity/group/name/team', {}, 'read')).data.member_entity_ids ?? []).toEqual([]);
});

it('keeps their synced copies, reports the lost owner, and deletes the copies only on request', async () => {
  const dee = await person('dee');
  await world.sync('others', { a: '1' });
  await world.put('app', { a: '1' });
  await dee.send(SET, { mount: 'kv', secret_name: 'app' });
  expect(await isOwnerLost()).toBe(false);
  expect(rows((await remove(dee.id)).services)).toEqual(['sync-association remaining']);
  expect([await isOwnerLost(), world.store.values]).toEqual([true, { 'app-a': '1', 'others-a': '1' }]);
  await remove(dee.id, { include_services: true });
  await world.pass(300_000);
  expect([await isOwnerLost(), world.store.values]).toEqual([false, { 'others-a': '1' }]);
});

it('lets only a caller who may read the secret take over from an owner who no longer may', async () => {
  const grant = (rules: string) =>
    world.must('sys/policies/acl/team', { policy: `path "${SET}" { capabilities = ["update"] }\n${rules}` });
  await grant('path "kv/data/team" { capabilities = ["read"] }');
  await world.put('team', { a: '1' });
  await (await person('eve', ['team'])).send(SET, { mount: 'kv', secret_name: 'team' });
  await grant('');
  const takeOver = async (token: string) => (await world.call(SET, { take_over: true }, 'update', token)).status;
  expect([await takeOver(await world.tokenWith('')), await isOwnerLost()]).toEqual([403, true]);
  expect([await takeOver((await person('fay')).token), await isOwnerLost()]).toEqual([200, false]);
});

it.each([
  ['a reader of the secret', 'path "kv/data/reviewed" { capabilities = ["read"] }', [['reviewed-a']]],
  ['who may not read the secret', '', [[]]],
  ['who is denied the destination', 'path "sys/sync/*" { capabilities = ["deny"] }', []],
])('limits the synced copies in an access review for %s', async (_, rules, names) => {
  await world.sync('reviewed', { a: '1' });
  const token = await world.tokenWith(`path "sys/access/who" { capabilities = ["read", "sudo"] }\n${rules}`);
  const { data } = await world.must('sys/access/who', { path: 'kv/reviewed' }, 'read', token);
  expect((data.synced_copies as Data[]).map((copy) => copy.external_names)).toEqual(names);
  expect(String(data.unknown)).toContain('The external stores decide');
});

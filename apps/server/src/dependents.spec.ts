import { BY_KEY, SyncWorld } from './sync/sync-world.fixture.ts';
import type { Reply } from './sync/sync-world.fixture.ts';
import type { DependentsReport } from '@coffer/core-api';

let world: SyncWorld;
const like = expect.stringMatching;
const COPY = 'app-a at aws-sm/prod';
const APPROVAL = 'control_group = { factor "f" { identity { group_names = ["leads"]\napprovals = 1 } } }';

const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(' '))}\n${more} }\n`;

const linesOf = ({ data }: Reply) => {
  const { dependents, dependents_unknown: unknown } = data as unknown as DependentsReport;
  const lines = dependents.map(
    ({ type, effect, count, names, hidden }) =>
      `${type} ${effect} ${[count, ...names, ...(hidden ? ['+hidden'] : [])].join(' ')}`,
  );
  return [...lines.sort(), ...(unknown ? [unknown] : [])];
};

const preview = async (path: string, data?: object, token?: string) =>
  linesOf(await world.must('sys/dependents', { path, ...(data && { data, operation: 'update' }) }, 'update', token));

async function logIn(name: string, policy: string) {
  await world.must(`sys/policies/acl/${name}`, { policy });
  await world.must(`auth/approle/role/${name}`, { token_policies: [name], role_id: name });
  const { secret_id } = (await world.must(`auth/approle/role/${name}/secret-id`)).data;
  const { auth } = await world.must('auth/approle/login', { role_id: name, secret_id });
  return { token: auth.client_token, entity: (auth as unknown as { entity_id: string }).entity_id };
}

const heldOf = (reply: Reply) => (reply as unknown as { wrap_info: { accessor: string; token: string } }).wrap_info;

beforeEach(async () => {
  world = await SyncWorld.start();
  await world.must('sys/auth/approle', { type: 'approle' });
  await world.put('app', { a: '0' });
  await world.sync('app', { a: '1' });
});
afterEach(() => world.close());

describe('a dry run changes nothing, and the request warns of the same with its usual status', () => {
  it.each([
    ['kv/data/app', undefined, 'deleted', {}],
    ['kv/metadata/app', undefined, 'deleted', {}],
    ['kv/delete/app', { versions: [2] }, 'deleted', {}],
    ['kv/destroy/app', { versions: '1,2' }, 'deleted', {}],
    ['kv/metadata/app', { delete_version_after: '1h' }, 'deleted', { 'app-a': '1' }],
    ['kv/config', { delete_version_after: '1h' }, 'deleted', { 'app-a': '1' }],
    ['sys/mounts/kv', undefined, 'deleted', {}],
  ])('%s %j', async (path, data, effect, after) => {
    const index = world.backend.appliedIndex();
    expect(await preview(path, data)).toEqual([`synced-copy ${effect} 1 ${COPY}`]);
    expect(world.backend.appliedIndex()).toBe(index);
    expect(await world.call(path, data, data ? 'update' : 'delete')).toMatchObject({
      status: 204,
      warnings: [like(COPY)],
    });
    expect(world.store.values).toEqual(after);
  });
});

it('names no copy that stays as it is', async () => {
  await world.put('app2', { a: '1' });
  expect(await preview('kv/destroy/app', { versions: [1] })).toEqual([]);
  expect(await preview('kv/metadata/app', { max_versions: 3 })).toEqual([]);
  expect(await preview('sys/remount', { from: 'kv', to: 'new' })).toEqual([]);
  for (const path of ['kv/data/app2', 'kv/data/none', 'sys/mounts/none', 'sys/namespaces/none'])
    expect(await preview(path)).toEqual([]);
});

it('does not promise to delete an adopted secret', async () => {
  world.store.plant('old-a', 'theirs');
  await world.sync('old', { a: '1', b: '2' }, { adopt: true });
  expect(await preview('kv/data/old')).toEqual([
    'synced-copy deleted 1 old-b at aws-sm/prod',
    'synced-copy left 1 old-a at aws-sm/prod',
  ]);
});

it('names the copies of an association and of a destination', async () => {
  const [remove, source] = [`${world.path}/associations/remove`, { mount: 'kv', secret_name: 'app' }];
  expect(await preview(remove, source)).toEqual([`synced-copy deleted 1 ${COPY}`]);
  expect(await preview(remove, { ...source, keep_remote: true })).toEqual([`synced-copy left 1 ${COPY}`]);
  expect((await world.must(world.path, { purge: true }, 'delete')).warnings).toContainEqual(like(`deletes.*${COPY}`));
});

it('names the roles of a connection, the leases of a role, and the logins of an auth method', async () => {
  await world.must('sys/mounts/db', { type: 'database' });
  const connection = { connection_url: 'postgres://u@127.0.0.1:1/d', verify_connection: false };
  await world.must('db/config/pg', { plugin_name: 'postgresql-database-plugin', ...connection });
  await world.must('db/roles/app', { db_name: 'pg' });
  await world.must('db/roles/other', { db_name: 'pg2' });
  expect(await preview('db/config/pg')).toEqual(['role broken 1 db/roles/app']);
  await world.must('sys/mounts/ssh', { type: 'ssh' });
  for (const role of ['otp', 'otp', 'otp2']) {
    await world.must(`ssh/roles/${role}`, { key_type: 'otp', default_user: 'u', cidr_list: '127.0.0.0/8' });
    await world.must(`ssh/creds/${role}`, { ip: '127.0.0.1' });
  }
  expect(await preview('ssh/roles/otp')).toEqual(['lease left 2 ssh/creds/otp/']);
  const all = ['lease deleted 3 ssh/creds/otp/ ssh/creds/otp2/'];
  expect(await preview('sys/mounts/ssh')).toEqual(all);
  expect(await preview('sys/remount', { from: 'ssh', to: 'new' })).toEqual(all);
  const { token } = await logIn('ops', rule('*', 'delete sudo'));
  expect(await preview('sys/auth/approle')).toEqual([
    'alias deleted 1 entity aliases',
    'lease deleted 1 auth/approle/login/',
  ]);
  expect(await preview('sys/auth/approle', undefined, token)).toEqual([
    'alias deleted 0 +hidden',
    'lease deleted 0 +hidden',
  ]);
  expect(await preview('db/config/pg', undefined, token)).toEqual(['role broken 0 +hidden']);
});

it('names the roles of a CA', async () => {
  for (const type of ['pki', 'ssh']) await world.must(`sys/mounts/${type}`, { type });
  await world.must('pki/root/generate/internal', { common_name: 'ca', issuer_name: 'top', key_type: 'ec' });
  await world.must('pki/roles/web');
  await world.must('ssh/config/ca', { key_type: 'ed25519' });
  await world.must('ssh/roles/web', { key_type: 'ca', allow_user_certificates: true });
  for (const path of ['pki/issuer/default', 'pki/root', 'ssh/issuer/default', 'ssh/config/ca'])
    expect(await preview(path)).toEqual([`role broken 1 ${path.slice(0, 3)}/roles/web`]);
  await world.must('pki/roles/named', { issuer_ref: 'top' });
  await world.must('pki/roles/other', { issuer_ref: 'other' });
  expect((await world.must('pki/issuer/top', {}, 'delete')).warnings).toContain(
    'This request breaks roles (2): pki/roles/named, pki/roles/web.',
  );
});

it('covers a namespace and no other, and names nothing in a locked one', async () => {
  await world.must('sys/namespaces/team');
  await world.must('team/sys/mounts/own', { type: 'kv-v2' });
  await world.must(`team/${world.path}`, BY_KEY);
  await world.must('team/own/data/db', { data: { b: '1' } });
  await world.must(`team/${world.path}/associations/set`, { mount: 'own', secret_name: 'db' });
  await world.restart();
  expect(await preview('sys/namespaces/team')).toEqual([
    'mount deleted 1 own/',
    'synced-copy left 1 db-b at aws-sm/prod',
  ]);
  expect(await preview('team/own/data/db')).toEqual(['synced-copy deleted 1 db-b at aws-sm/prod']);
  expect(await preview('sys/remount', { from: 'kv', to: 'team/kv' })).toEqual([`synced-copy left 1 ${COPY}`]);
  await world.must('sys/namespaces/api-lock/lock/team');
  expect(await preview('sys/namespaces/team')).toEqual(['mount deleted 0 +hidden', 'synced-copy left 0 +hidden']);
  expect((await world.call('sys/dependents', { path: 'team/own/data/db' })).errors).toEqual([like(/locked/)]);
});

it('tells a caller who may not see copies only that there are some', async () => {
  const [deletes, status] = [rule('kv/*', 'delete'), rule(`${world.path}/associations`, 'read')];
  const ask = async (policy: string) => preview('kv/metadata/app', undefined, (await logIn('dev', policy)).token);
  expect(await ask(deletes + status)).toEqual([`synced-copy deleted 1 ${COPY}`]);
  const unreadable = rule('kv/data/app', 'deny') + rule('kv/metadata/app', 'delete');
  expect(await ask(deletes + status + unreadable)).toEqual(['synced-copy deleted 0 +hidden']);
  expect((await world.must('kv/data/app', {}, 'delete', (await logIn('dev', deletes)).token)).warnings).toEqual([
    'This request deletes synced copies. Your policies do not let you list them.',
  ]);
});

it('denies a dry run to a caller who could not send the request', async () => {
  for (const [path, policy] of [
    ['kv/data/app', rule('*', 'read update')],
    ['nowhere/x', rule('*', 'read update')],
    ['sys/auth/approle', rule('*', 'delete')],
    ['kv/data/app', rule('*', 'delete') + rule('sys/dependents', 'deny')],
  ] as const)
    expect((await world.call('sys/dependents', { path }, 'update', (await logIn('dev', policy)).token)).status).toBe(
      403,
    );
});

it('names the field of bad input', async () => {
  for (const [data, error] of [
    [{}, /^path is required/],
    [{ path: 'kv/../x' }, /^path cannot/],
    [{ path: 'nowhere/x' }, /^path: .* no operation delete/],
    [{ path: 'kv/data/app', operation: 'read' }, /^operation: expected/],
    [{ path: 'kv/destroy/app', operation: 'update', data: { versions: 'x' } }, /versions/],
    [{ path: 'sys/secrets/move', operation: 'update' }, /its own dry run/],
  ] as const)
    expect(await world.call('sys/dependents', data)).toMatchObject({ status: 400, errors: [like(error)] });
});

it('says what it does not know, and a failed search prevents nothing', async () => {
  expect(await preview('sys/policies/password/any')).toEqual([like(/does not track/)]);
  const key = (await world.records()).find((each) => each.includes('/association/')) ?? '';
  await world.backend.write({ epoch: 1, ops: [{ kind: 'put', key, value: new Uint8Array(64) }] });
  expect(await world.call('sys/mounts/kv', {}, 'delete')).toMatchObject({
    status: 204,
    warnings: [like(/search failed/)],
  });
});

it('shows approvers the copies and the other pending requests', async () => {
  const dev = await logIn(
    'dev',
    rule('kv/*', 'update delete', APPROVAL) + rule('sys/secrets/move', 'update', APPROVAL),
  );
  const lead = await logIn('lead', rule('sys/control-group/*', 'update list') + rule('sys/sync/*', 'read'));
  await world.must('identity/group', { name: 'leads', member_entity_ids: [lead.entity] });
  const review = async ({ accessor }: { accessor: string }) =>
    linesOf(await world.must('sys/control-group/review', { accessor }, 'update', lead.token));
  const move = heldOf(await world.must('sys/secrets/move', { from: 'kv/app', to: 'kv/b' }, 'update', dev.token));
  expect(await review(move)).toEqual([`synced-copy moved 1 ${COPY}`]);
  const write = heldOf(await world.must('kv/data/app', { data: { b: '2' } }, 'update', dev.token));
  expect(await review(write)).toEqual([`synced-copy replaced 1 ${COPY}`]);
  expect(await preview('kv/destroy/app', { versions: [1] })).toEqual(['pending-request broken 1 update kv/data/app']);
  const deletion = heldOf(await world.must('kv/metadata/app', {}, 'delete', dev.token));
  expect(await review(deletion)).toEqual([
    'pending-request broken 1 update kv/data/app',
    `synced-copy deleted 1 ${COPY}`,
  ]);
  const other = await logIn('other', rule('sys/mounts/*', 'delete') + rule('sys/control-group/*', 'list'));
  expect(await preview('sys/mounts/kv', undefined, other.token)).toContain('pending-request broken 0 +hidden');
  await world.must('sys/control-group/authorize', { accessor: deletion.accessor }, 'update', lead.token);
  const { warnings } = await world.must('sys/wrapping/unwrap', { token: deletion.token }, 'update', dev.token);
  expect(warnings?.join(' ')).toMatch(/out of date \(1\): update kv\/data\/app.*deletes synced copies/);
});

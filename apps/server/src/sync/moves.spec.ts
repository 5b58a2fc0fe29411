import { BY_KEY, HOUR_MS, SyncWorld } from './sync-world.fixture.ts';
import type { StoreCall } from './memory-store.fixture.ts';

let world: SyncWorld;
const like = expect.stringMatching;
const move = (from: string, to: string, more = {}, token?: string) =>
  world.call('sys/secrets/move', { from, to, ...more }, 'update', token);
const removals = () => world.store.calls.filter((call) => call.startsWith('remove'));
const exists = async (name: string) => (await world.call(`kv/data/${name}`, {}, 'read')).status === 200;

/** Holds the next such call at the store. @returns what lets it go on */
function hold(method: StoreCall['method'], phase: StoreCall['phase']) {
  const { promise, resolve } = Promise.withResolvers<void>();
  world.store.intercept = (call) => {
    if (call.method !== method || call.phase !== phase) return undefined;
    world.store.intercept = () => undefined;
    return promise;
  };
  return resolve;
}

beforeEach(async () => {
  world = await SyncWorld.start();
  await world.sync('app', { a: '1' });
});
afterEach(() => world.close());

describe('an association follows a move', () => {
  it('and its copies keep their names, also for new keys, after a restart and when it is set again', async () => {
    expect((await move('kv/app', 'kv/shop')).warnings).toEqual([like(/keeps synced copies.*app-a at aws-sm\/prod/)]);
    await move('kv/shop', 'kv/store');
    await world.restart();
    await world.association('set', 'store');
    await world.put('store', { a: '2', b: '3' });
    await world.put('app', { a: 'another secret' });
    await world.pass(HOUR_MS);
    expect(world.store.values).toEqual({ 'app-a': '2', 'app-b': '3' });
    expect(await world.statuses()).toEqual(['store a SYNCED', 'store b SYNCED']);
    expect(removals()).toEqual([]);
    await world.association('remove', 'store');
    await world.pass(HOUR_MS);
    expect([world.store.values, await world.records()]).toEqual([{}, []]);
  });

  it('to another mount, with a folder whose new paths are former paths of others', async () => {
    await world.must(world.path, {
      secret_name_template: '{{.MountAccessor}}-{{.MountPath}}-{{.SecretPath}}-{{.SecretKey}}',
    });
    await world.sync('x/x/db', { k: 'inner' });
    await world.sync('x/db', { k: 'outer' });
    const names = Object.keys(world.store.values);
    await world.must('sys/mounts/other', { type: 'kv-v2' });
    expect((await move('kv/x/', 'kv/', { overwrite: true })).status).toBe(200);
    expect((await move('kv/', 'other/')).status).toBe(200);
    await world.must('sys/mounts/kv', {}, 'delete');
    await world.must('other/data/x/db', { data: { k: 'new' } });
    await world.association('set', 'x/db', { mount: 'other' });
    expect(Object.keys(world.store.values)).toEqual(names);
    expect(Object.values(world.store.values)).toEqual(['1', 'new', 'outer']);
  });

  it('until a new template names the copies after the new path', async () => {
    await move('kv/app', 'kv/shop');
    await world.must(world.path, { secret_name_template: `v2-${BY_KEY.secret_name_template}` });
    await world.association('set', 'shop');
    expect(world.store.values).toEqual({ 'v2-shop-a': '1' });
  });

  it('and a new secret at the former path cannot take the name', async () => {
    await move('kv/app', 'kv/shop');
    expect((await world.sync('app', { a: 'new' }, { adopt: true })).warnings).toEqual([like(/another secret/)]);
    expect(world.store.values).toEqual({ 'app-a': '1' });
  });

  it.each([
    ['describe', 'after'],
    ['put', 'before'],
    ['put', 'after'],
  ] as const)('while an attempt waits at %s (%s)', async (method, phase) => {
    const release = hold(method, phase);
    await world.put('app', { a: 'older' });
    await move('kv/app', 'kv/shop');
    await world.put('shop', { a: 'newer' });
    release();
    await world.pass(1);
    expect(world.store.values).toEqual({ 'app-a': 'newer' });
    expect(await world.rows()).toMatchObject([{ sync_status: 'SYNCED', drift_detected_at: null }]);
  });

  it('with the result of a write that was under way, so that its copy can be deleted later', async () => {
    const release = hold('put', 'after');
    await world.put('app', { a: '2' });
    await move('kv/app', 'kv/shop');
    await world.must('sys/sync/config', { disabled: true });
    release();
    await world.must('kv/data/shop', {}, 'delete');
    await world.pass(HOUR_MS);
    await world.must('sys/sync/config', { disabled: false });
    expect([world.store.values, await world.statuses()]).toEqual([{}, ['shop UNSYNCED']]);
  });

  it('while an attempt reads the store, without an error', async () => {
    await world.put('app', { a: '1', b: '1' });
    const release = hold('put', 'after');
    await world.put('app', { a: '2', b: '2' });
    await move('kv/app', 'kv/shop');
    await world.must('sys/sync/config', { disabled: true });
    release();
    await world.pass(1);
    expect(await world.statuses()).toEqual(['shop a PENDING', 'shop b PENDING']);
  });

  it('but not a copy, a dry run, or a removal that is under way', async () => {
    const records = await world.records();
    expect((await move('kv/app', 'kv/shop', { dry_run: true })).data.dependents).toMatchObject([
      { type: 'synced-copy', effect: 'moved', names: ['app-a at aws-sm/prod'] },
    ]);
    expect((await world.must('sys/secrets/copy', { from: 'kv/app', to: 'kv/twin' })).warnings).toBeNull();
    expect(await world.records()).toEqual(records);
    await world.must('sys/sync/config', { disabled: true });
    await world.association('remove', 'app');
    expect((await move('kv/app', 'kv/shop')).warnings).toBeNull();
    await world.must('sys/sync/config', { disabled: false });
    await world.pass(HOUR_MS);
    expect([world.store.values, await world.records()]).toEqual([{}, []]);
  });
});

it('a move over a synced secret names the copies that it overwrites', async () => {
  await world.put('draft', { a: '2' });
  const { warnings } = await move('kv/draft', 'kv/app', { overwrite: true });
  expect(warnings).toEqual([like(/overwrites synced copies.*app-a/)]);
  expect(world.store.values).toEqual({ 'app-a': '2' });
});

it('a move that an association cannot follow changes nothing, and its dry run says so', async () => {
  await world.must('sys/mounts/v1', { type: 'kv' });
  await world.sync('other', { a: '2' });
  const writer = await world.tokenWith(`
    path "sys/secrets/move" { capabilities = ["update"] }
    path "kv/*" { capabilities = ["create", "read", "update", "delete"] }
    path "kv/data/prod" { capabilities = ["create", "update"] }`);
  for (const dry_run of [true, false])
    for (const [to, status, error, token] of [
      ['v1/app', 400, /needs KV version 2.*keep_remote/],
      [`kv/${'x'.repeat(513)}`, 400, /512 bytes/],
      ['kv/other', 400, /same destination.*keep_remote/],
      ['kv/prod', 403, /needs read on "kv\/prod"/, writer],
    ] as const)
      expect(await move('kv/app', to, { dry_run, overwrite: true }, token)).toMatchObject({
        status,
        errors: [like(error)],
      });
  expect([await exists('app'), await exists('prod')]).toEqual([true, false]);
  expect(await world.statuses()).toEqual(['app a SYNCED', 'other a SYNCED']);
  expect(world.store.values).toEqual({ 'app-a': '1', 'other-a': '2' });
});

it.each([
  ['is read-only', 'capabilities = ["read"]'],
  ['has denied values', 'capabilities = ["read", "update"]\ndenied_parameters = { data = [{ a = "x" }] }'],
  [
    'needs approval',
    `capabilities = ["read", "update"]
   control_group = { factor "f" { controlled_capabilities = ["update"]\nidentity { group_names = ["g"]\napprovals = 1 } } }`,
  ],
])('a move gives no control over the copies of a secret that %s', async (_, rule) => {
  const token = await world.tokenWith(`
    path "sys/secrets/move" { capabilities = ["update"] }
    path "kv/*" { capabilities = ["create", "read", "update", "delete"] }
    path "kv/metadata/app" { capabilities = ["read", "delete"] }
    path "kv/data/app" { ${rule} }`);
  expect((await move('kv/app', 'kv/home', {}, token)).errors).toEqual([like(/needs update on "kv\/data\/app"/)]);
  await world.sync('own', { a: '1' });
  expect((await move('kv/own', 'kv/home', {}, token)).status).toBe(200);
});

it('a dry run says that copies are deleted if the arriving value is deleted, or will be', async () => {
  await world.must('sys/mounts/brief', { type: 'kv-v2' });
  await world.must('brief/config', { delete_version_after: '1h' });
  await world.put('gone', { a: '2' });
  await world.must('kv/data/gone', {}, 'delete');
  for (const [from, to] of [
    ['kv/app', 'brief/app'],
    ['kv/gone', 'kv/app'],
  ] as const)
    expect((await move(from, to, { dry_run: true })).data.dependents).toMatchObject([{ effect: 'deleted', count: 1 }]);
});

it.each([{ is_dry_run: true }, { data: { dry_run: true } }])('a move with %j is rejected', async (option) => {
  expect(await move('kv/app', 'kv/shop', option)).toMatchObject({ status: 400, errors: [like(/dry_run/)] });
});

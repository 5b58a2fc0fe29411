import { parseExactJson } from '@coffer/kernel';
import { RequestError, badRequest } from '@coffer/sdk';
import { BY_KEY, HOUR_MS, SyncWorld } from './sync-world.fixture.ts';

const like = (pattern: RegExp): unknown => expect.stringMatching(pattern);

let world: SyncWorld;
beforeEach(async () => void (world = await SyncWorld.start()));
afterEach(() => world.close());

/** Holds calls of a method until the result is called. */
function hold(method: string): () => Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  world.store.intercept = (call) => call.method === method && promise;
  return () => {
    resolve();
    return world.pass();
  };
}

describe('a copy', () => {
  it("has Vault's default name, and exact JSON", async () => {
    await world.must(world.path, { granularity: '', secret_name_template: '' });
    const json = '{"id":12345678901234567890,"list":[true,null],"text":"ü\\n"}';
    const { data, warnings } = await world.sync('team/app', parseExactJson(json) as Record<string, unknown>);
    const accessor = (await world.must('sys/mounts/kv', {}, 'read')).data.accessor as string;
    expect(world.store.values).toEqual({ [`vault-${accessor.replace('_', '-')}-team-app`]: json });
    expect(data.associated_secrets[`${accessor}/team/app`]).toMatchObject({ accessor, sync_status: 'SYNCED' });
    expect(warnings).toBeNull();
  });

  it('follows every way in which the secret changes', async () => {
    await world.sync('app', { a: '1', b: 2 });
    const steps = [
      ['kv/data/app', { data: { a: null } }, 'patch', { 'app-b': '2' }],
      ['kv/data/app', {}, 'delete', {}],
      ['kv/undelete/app', { versions: [2] }, 'update', { 'app-b': '2' }],
      ['kv/destroy/app', { versions: [1] }, 'update', { 'app-b': '2' }],
      ['sys/secrets/copy', { from: 'kv/app', to: 'kv/twin' }, 'update', { 'app-b': '2' }],
      ['kv/metadata/app', {}, 'delete', {}],
      ['sys/secrets/copy', { from: 'kv/twin', to: 'kv/app' }, 'update', { 'app-b': '2' }],
      ['kv/destroy/app', { versions: [2] }, 'update', {}],
      ['kv/data/app', { data: { c: '3' } }, 'update', { 'app-c': '3' }],
      ['kv/metadata/app', {}, 'delete', {}],
    ] as const;
    for (const [path, data, operation, values] of steps) {
      await world.must(path, data, operation);
      expect([path, world.store.values]).toEqual([path, values]);
    }
    expect(await world.statuses()).toEqual(['app UNSYNCED']);
  });

  it('is deleted when its version expires', async () => {
    await world.must('kv/config', { delete_version_after: '60s' });
    await world.sync('app', { a: '1' });
    await world.pass(50_000);
    expect(world.store.values).toEqual({ 'app-a': '1' });
    await world.pass(10_000);
    expect(world.store.values).toEqual({});
  });

  it('is written again only for a new value or new tags', async () => {
    await world.must(world.path, { custom_tags: { team: 'a' } });
    await world.sync('app', { a: '1' });
    await world.sync('app', { a: '1' });
    await world.must(world.path, { secret_access_key: 'rotated' });
    await world.restart();
    await world.pass(HOUR_MS);
    expect(world.store.calls.filter((call) => call.startsWith('put'))).toHaveLength(1);
    await world.must(world.path, { custom_tags: { env: 'b' } }, 'patch');
    expect(world.store.secrets.get('app-a')?.write).toMatchObject({ tags: { env: 'b' }, removedTags: ['team'] });
  });

  it('is written again when fewer repositories may use it', async () => {
    const path = 'sys/sync/destinations/gh/organization';
    await world.must(path, { ...BY_KEY, selected_repository_names: 'a,b' });
    await world.put('app', { a: '1' });
    await world.must(`${path}/associations/set`, { mount: 'kv', secret_name: 'app' });
    await world.must(path, { selected_repository_names: 'a' });
    expect(world.other.calls.filter((call) => call.startsWith('put'))).toHaveLength(2);
  });

  it('is renamed when its association is set again, but not before the new one exists', async () => {
    await world.sync('app', { a: '1' });
    expect((await world.must(world.path, { secret_name_template: 'new-{{.SecretKey}}' })).warnings).toHaveLength(1);
    world.store.plant('new-a', 'foreign');
    await world.association('set', 'app');
    expect(world.store.values).toEqual({ 'app-a': '1', 'new-a': 'foreign' });
    await world.association('set', 'app', { adopt: true });
    expect(world.store.values).toEqual({ 'new-a': '1' });
  });
});

describe('during an attempt', () => {
  it('a change is not lost', async () => {
    const release = hold('put');
    expect((await world.sync('app', { a: '1' })).warnings).toEqual([like(/not been updated yet/)]);
    await world.put('app', { a: '2' });
    expect(await world.statuses()).toEqual(['app a PENDING']);
    await release();
    expect([world.store.values, await world.statuses()]).toEqual([{ 'app-a': '2' }, ['app a SYNCED']]);
  });

  it.each(['describe', 'put'])('a removal during %s leaves nothing', async (method) => {
    const release = hold(method);
    await world.sync('app', { a: '1', b: '2' });
    await world.association('remove', 'app');
    await release();
    expect([world.store.values, await world.records()]).toEqual([{}, []]);
    expect(world.store.calls).not.toContain('put app-b');
  });

  it('disabling sync stops the next write', async () => {
    const release = hold('describe');
    await world.sync('app', { a: '1' });
    await world.must('sys/sync/config', { disabled: true }, 'patch');
    await release();
    expect(world.store.values).toEqual({});
    await world.must('sys/sync/config', { disabled: false }, 'patch');
    expect(world.store.values).toEqual({ 'app-a': '1' });
  });

  it("a former leader's late write is repaired within a minute", async () => {
    await world.sync('app', { a: '1' });
    const release = hold('put');
    await world.put('app', { a: 'late' });
    world.store.intercept = () => undefined;
    await world.restart();
    await world.put('app', { a: 'current' });
    await release();
    expect(world.store.values).toEqual({ 'app-a': 'late' });
    await world.pass(60_000);
    expect(world.store.values).toEqual({ 'app-a': 'current' });
  });

  it('a hung destination delays no other', async () => {
    const other = 'sys/sync/destinations/gcp-sm/other';
    await world.must(other, BY_KEY);
    for (let n = 0; n < 20; n++) await world.sync(`s${String(n)}`, { a: '1' });
    await world.must(`${other}/associations/set`, { mount: 'kv', secret_name: 's19' });
    hold('describe');
    for (let n = 0; n < 20; n++) await world.put(`s${String(n)}`, { a: '2' });
    expect(world.other.values).toEqual({ 's19-a': '2' });
  });
});

describe('a failure', () => {
  it('of one value keeps its former copy, and shows in the metrics', async () => {
    await world.sync('app', { a: '1' });
    await world.put('app', { a: 'x'.repeat(101), b: '2' });
    expect(world.store.values).toEqual({ 'app-a': '1', 'app-b': '2' });
    expect(await world.statuses()).toEqual(['app a CLIENT_SIDE_ERROR the value is too large', 'app b SYNCED']);
    await world.pass(10_000);
    expect(JSON.stringify(await world.must('sys/metrics', {}, 'read'))).toMatch(/secrets_sync.failing","Value":1/);
  });

  it('with Retry-After keeps all requests from the destination until then', async () => {
    world.store.intercept = () => Promise.reject(new RequestError('quota-exceeded', 'slow', { retryAfterSeconds: 90 }));
    for (const name of ['x', 'y']) await world.sync(name, { a: '1' });
    world.store.intercept = () => undefined;
    await world.pass(80_000);
    const paused = like(/EXTERNAL_SERVICE_ERROR slow; .* paused until 2023-11-14T22:14:50/);
    expect(await world.statuses()).toEqual([paused, paused]);
    expect(world.store.calls).toHaveLength(1);
    await world.pass(11_000);
    expect(await world.statuses()).toEqual(['x a SYNCED', 'y a SYNCED']);
  });

  it('after the write adds no more versions until the association is set again', async () => {
    world.store.incomplete = 'no replica';
    await world.sync('app', { a: '1' });
    world.store.incomplete = undefined;
    await world.pass(HOUR_MS);
    expect(await world.statuses()).toEqual([like(/^app a CLIENT_SIDE_ERROR no replica/)]);
    await world.association('set', 'app');
    expect(await world.statuses()).toEqual(['app a SYNCED']);
  });

  it('to read the secret deletes nothing', async () => {
    await world.sync('app', { a: 'x'.repeat(90), b: 'x'.repeat(90) });
    const [key = ''] = (await world.backend.keys({ from: '', to: '~' })).filter((each) => each.includes('/versions/'));
    await world.backend.write({ epoch: 1, ops: [{ kind: 'delete', key }] });
    await world.restart();
    await world.pass(HOUR_MS);
    expect(Object.keys(world.store.values)).toEqual(['app-a', 'app-b']);
    expect((await world.statuses())[0]).toMatch(/INTERNAL_VAULT_ERROR/);
  });
});

describe('deleting', () => {
  beforeEach(() => world.sync('app', { a: '1' }));
  const exists = async () => (await world.call(world.path, {}, 'read')).status === 200;

  it.each([
    [{}, false, true, 1],
    [{ purge: true }, false, false, 0],
    [{ purge: true, keep_remote: true }, false, true, 1],
    [{ purge: true }, true, true, 1],
    [{ purge: true, force_delete: true }, false, false, 0],
    [{ purge: true, force_delete: true }, true, false, 1],
    [{ force_delete: true }, false, false, 1],
  ])('a destination with %j, failing: %s', async (query, fails, remains, copies) => {
    world.store.intercept = () => fails && Promise.reject(badRequest('expired'));
    await world.call(world.path, query, 'delete');
    expect([await exists(), (await world.records()).length > 0]).toEqual([remains, remains]);
    expect(Object.keys(world.store.values)).toHaveLength(copies);
  });

  it('a mount deletes the copies, also after an outage, and a new mount at its path is not synced', async () => {
    world.store.intercept = () => Promise.reject(badRequest('expired'));
    expect((await world.must('sys/mounts/kv', {}, 'delete')).warnings).toEqual([like(/deletes synced copies/)]);
    await world.must('sys/mounts/kv', { type: 'kv-v2' });
    await world.put('app', { a: 'of another owner' });
    const [row] = await world.rows();
    expect([row?.sync_status, world.store.values]).toEqual(['CLIENT_SIDE_ERROR', { 'app-a': '1' }]);
    world.store.intercept = () => false;
    await world.restart();
    await world.pass(HOUR_MS);
    expect([world.store.values, await world.records()]).toEqual([{}, []]);
  });

  it('a mount leaves the copies that were kept, and its association and destination can go after it', async () => {
    await world.sync('kept', { a: '2' });
    await world.association('remove', 'kept', { keep_remote: true });
    await world.must('sys/mounts/kv', {}, 'delete');
    expect((await world.association('remove', 'app')).status).toBe(200);
    await world.must(world.path, {}, 'delete');
    expect([world.store.values, await exists()]).toEqual([{ 'kept-a': '2' }, false]);
  });

  it('a namespace is rejected while it has copies, and leaves no record; locking it pauses them', async () => {
    await world.association('remove', 'app');
    await world.must('sys/namespaces/team');
    await world.must('team/sys/mounts/kv', { type: 'kv-v2' });
    await world.must(`team/${world.path}`, BY_KEY);
    await world.must('team/kv/data/own', { data: { a: '1' } });
    await world.must(`team/${world.path}/associations/set`, { mount: 'kv', secret_name: 'own' });
    const { data: key } = await world.must('sys/namespaces/api-lock/lock/team');
    world.store.plant('own-a', 'edited');
    await world.pass(HOUR_MS);
    expect(world.store.values).toEqual({ 'own-a': 'edited' });
    await world.must('sys/namespaces/api-lock/unlock/team', key);
    await world.restart();
    await world.pass(HOUR_MS);
    expect((await world.call('sys/namespaces/team', {}, 'delete')).errors).toEqual([like(/force_delete=true/)]);
    await world.must('team/kv/data/own', {}, 'read');
    await world.must(`team/${world.path}`, { force_delete: true }, 'delete');
    await world.must('sys/namespaces/team', {}, 'delete');
    await world.pass(HOUR_MS);
    expect([world.store.values, await world.records()]).toEqual([{ 'own-a': '1' }, []]);
  });
});

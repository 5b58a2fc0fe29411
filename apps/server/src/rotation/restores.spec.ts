/* A restore of the cluster's own snapshot, and of another cluster's. */
import { buffer } from 'node:stream/consumers';
import { jest } from '@jest/globals';
import type { RaftNode } from '@coffer/cluster';
import { eventually } from '@coffer/testing';
import { TestServer } from '../access/test-server.fixture.ts';
import { STORE } from '../storage/store.ts';
import type { Store } from '../storage/store.ts';
import { RotatorMock } from './rotator-mock.fixture.ts';

const SNAPSHOT = 'sys/storage/raft/snapshot';
const HOLD = 'sys/storage/raft/restore-hold';

const server = await TestServer.start();
const endpoint = await RotatorMock.start();
afterAll(async () => {
  endpoint.close();
  await server.stop();
});
beforeAll(() => server.write('sys/mounts/kv', { type: 'kv-v2' }));

const save = async () => buffer(await server.begin({ path: SNAPSHOT }));
const restore = (body: Buffer, query = '') => server.must({ method: 'POST', path: SNAPSHOT + query, body });
const status = async (name: string) => (await server.must({ path: `sys/secrets/rotations/kv/${name}` })).data;
const rotate = async (name: string) => (await server.write(`sys/secrets/rotate/kv/${name}`)).data.id;

async function rotated(name: string, settings = {}): Promise<void> {
  await server.write(`kv/data/${name}`, { data: {} });
  await server.write(`sys/secrets/rotations/kv/${name}`, { ...endpoint.settings, ...settings });
}

const EXACT = '?repeat_revocations=false';
const LEFTOVERS = 'sys/storage/raft/restore-leftovers';
const leftovers = async () =>
  Object.values(JSON.parse((await server.call({ path: `${LEFTOVERS}?list=true` })).text).data?.key_info ?? {});
const dataOf = async (name: string) => (await server.must({ path: `kv/data/${name}` })).data.data as unknown as object;
afterEach(() => server.must({ method: 'DELETE', path: `${LEFTOVERS}/all` }));

it('lists the IDs that exact rollbacks have forgotten, and their remedy ends with the recorded keys', async () => {
  await rotated('app');
  await rotate('app');
  const snapshot = await save();
  const forgotten = [];
  for (let round = 0; round < 2; round++) {
    forgotten.push(await rotate('app'));
    await server.write('sys/secrets/revoke-former/kv/app');
    await restore(snapshot, EXACT);
  }
  const entryOf = (id: unknown) => expect.objectContaining({ name: 'kv/app', details: { ids: [id] } });
  expect(await leftovers()).toEqual(expect.arrayContaining(forgotten.map(entryOf)));
  const current = await rotate('app');
  await server.write('sys/secrets/revoke-former/kv/app');
  for (const id of forgotten) await server.write('sys/secrets/revoke-former/kv/app', { id });
  expect(endpoint.ids).toEqual([current]);
});

it("keeps the vendor's current key, and rolls the rest of the secret back", async () => {
  await rotated('kept');
  // A value of this length has a record of its own, which the comparison does not hold.
  const note = 'n'.repeat(500);
  await server.write('kv/data/kept', { data: { NOTE: note } });
  await rotate('kept');
  const snapshot = await save();
  const current = await rotate('kept');
  await server.write('sys/secrets/revoke-former/kv/kept');
  const served = await dataOf('kept');
  await server.write('kv/data/kept', { data: { NOTE: 'a mistake' } });
  await restore(snapshot);
  expect(await dataOf('kept')).toEqual({ ...served, NOTE: note });
  expect(await status('kept')).toMatchObject({ status: 'active', current_id: current, former_values: [] });
  expect(await leftovers()).toEqual([]);
});

it('lists and rotates a key that may have been revoked before its rotation was unset', async () => {
  await rotated('unset');
  const revoked = await rotate('unset');
  const snapshot = await save();
  await rotate('unset');
  await server.write('sys/secrets/revoke-former/kv/unset');
  await server.must({ method: 'DELETE', path: 'sys/secrets/rotations/kv/unset' });
  await restore(snapshot);
  expect(await leftovers()).toMatchObject([{ name: 'kv/unset', details: { ids: [revoked] } }]);
  await eventually('the secret has a valid key', async () =>
    endpoint.keys.has((await status('unset')).current_id ?? ''),
  );
});

it('knows the key of a rotation within which the restore falls', async () => {
  await rotated('within');
  await rotate('within');
  const snapshot = await save();
  let restored: ReturnType<typeof restore> | undefined;
  endpoint.intercept = async ({ action }) => {
    if (action !== 'test') return;
    endpoint.fail();
    restored = restore(snapshot, '?repeat_revocations=true');
    await restored;
  };
  const known = new Set(endpoint.ids);
  await server.call({ method: 'POST', path: 'sys/secrets/rotate/kv/within', body: {} });
  expect((await restored)?.data.kept).toHaveProperty('unfinished-operation');
  const created = endpoint.ids.find((id) => !known.has(id)) ?? '';
  await eventually('the key is known', async () => JSON.stringify(await status('within')).includes(created));
});

it('gives an overlap to a key that was being created in the snapshot of an exact rollback', async () => {
  await rotated('in-flight');
  await rotate('in-flight');
  let snapshot = Buffer.alloc(0);
  endpoint.intercept = async ({ action }) => void (action === 'test' && (snapshot = await save()));
  const served = await rotate('in-flight');
  endpoint.fail();
  await server.write('sys/secrets/revoke-former/kv/in-flight');
  await restore(snapshot, EXACT);
  await eventually('the secret has a valid key', async () =>
    endpoint.keys.has((await status('in-flight')).current_id ?? ''),
  );
  expect((await status('in-flight')).former_values).toContainEqual(
    expect.objectContaining({ id: served, status: 'overlap' }),
  );
  expect(endpoint.ids).toContain(served);
});

it.each([
  ['waits for its takeover', '', 'takeover-pending'],
  ['is in quarantine', '?hold=true', 'restore-hold'],
])('rotates and revokes nothing in a copy that %s', async (_, query, reason) => {
  await rotated(reason, { period: 5, overlap: 4 });
  const former = await rotate(reason);
  await rotate(reason);
  const raft = server.application.get<Store>(STORE).backend as RaftNode;
  jest.spyOn(raft, 'snapshot').mockResolvedValueOnce(Object.assign(await raft.snapshot(), { clusterId: 'original' }));
  await restore(await save(), query);
  endpoint.messages.length = 0;

  const dueMs = Date.parse((await status(reason)).next_rotation_time ?? '');
  await eventually('both are overdue', () => Date.now() > dueMs + 500);
  expect(await status(reason)).toMatchObject({ status: 'paused', last_error: expect.stringContaining(reason) });
  for (const action of ['rotate', 'revoke-former']) {
    const reply = await server.call({ method: 'POST', path: `sys/secrets/${action}/kv/${reason}`, body: {} });
    expect([reply.status, reply.text]).toEqual([400, expect.stringContaining('release-hold')]);
  }
  expect(endpoint.messages).toEqual([]);

  await server.must({ method: 'DELETE', path: HOLD });
  await eventually('the work goes on', () => endpoint.messages.some(({ action }) => action === 'test'));
  await eventually('the former value is revoked', () => !endpoint.ids.includes(former ?? ''));
  await server.must({ method: 'DELETE', path: `sys/secrets/rotations/kv/${reason}` });
  await server.write(`sys/secrets/revoke-former/kv/${reason}`);
});

import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { KvEngine } from '../kv.engine.ts';

const open = (): Promise<OpenEngine> => openEngine(new KvEngine(), { options: { version: '2' } });
const as = (name: string) => ({ caller: { displayName: name, entityId: `id-${name}` } });
const by = (name: string, operation: string) => ({
  actor: name,
  client_id: `id-${name}`,
  entity_id: `id-${name}`,
  operation,
});
const DATA = { data: { a: 1 } };

describe('metadata', () => {
  it('names who wrote and who deleted each version, and who changed the secret last', async () => {
    const engine = await open();
    const metadata = async () => (await engine.read('metadata/app'))?.data;
    await engine.update('data/app', DATA, as('ann'));
    await engine.patch('data/app', DATA, as('bob'));
    await engine.update('delete/app', { versions: [1] }, as('cy'));
    expect(await metadata()).toMatchObject({
      last_updated_by: by('cy', 'update'),
      versions: {
        1: { created_by: by('ann', 'create'), deleted_by: by('cy', 'update') },
        2: { created_by: by('bob', 'patch'), deleted_by: null },
      },
    });
    await engine.update('undelete/app', { versions: [1] }, as('di'));
    expect(await metadata()).toMatchObject({
      last_updated_by: by('di', 'undelete'),
      versions: { 1: { deleted_by: null } },
    });
    await engine.update('data/app', DATA, as('ann'));
    expect(await metadata()).toMatchObject({ last_updated_by: by('ann', 'update') });
  });

  it('moves updated_time when a version is deleted, undeleted or destroyed, and not when nothing changes', async () => {
    const engine = await open();
    await engine.update('data/app', DATA);
    const moves = async (change: () => Promise<unknown>): Promise<boolean> => {
      await engine.clock.advance(1000);
      await change();
      return (await engine.read('metadata/app'))?.data?.updated_time === new Date(engine.clock.nowMs()).toISOString();
    };
    expect(await moves(() => engine.delete('data/app'))).toBe(true);
    for (const path of ['undelete/app', 'delete/app', 'destroy/app'])
      expect([path, await moves(() => engine.update(path, { versions: [1] }))]).toEqual([path, true]);
    expect(await moves(() => engine.update('destroy/app', { versions: [1, 7] }))).toBe(false);
  });
});

describe('exclude_deleted', () => {
  const names = async (engine: OpenEngine, fields = {}) =>
    engine.list('metadata/', { exclude_deleted: true, ...fields });

  it('fills each page with secrets that are not deleted', async () => {
    const engine = await open();
    for (const name of ['a', 'b', 'c', 'd', 'e/x', 'f']) await engine.update(`data/${name}`, DATA);
    for (const name of ['a', 'b', 'd', 'e/x']) await engine.delete(`data/${name}`);
    expect(await names(engine)).toEqual(['c', 'e/', 'f']);
    expect(await names(engine, { limit: 2 })).toEqual(['c', 'e/']);
    expect(await names(engine, { limit: 2, after: 'e/' })).toEqual(['f']);
  });

  it('lists a secret with delete_version_after until its time has come', async () => {
    const engine = await open();
    await engine.update('config', { delete_version_after: 60 });
    await engine.update('data/a', DATA);
    expect(await names(engine)).toEqual(['a']);
    await engine.clock.advance(60_000);
    expect(await names(engine)).toEqual([]);
  });
});

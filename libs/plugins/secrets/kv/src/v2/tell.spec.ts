import { openEngine } from '@coffer/testing';
import { KvEngine } from '../kv.engine.ts';

describe('events of KV', () => {
  it('of version 2 say what was done, and where the data is', async () => {
    const engine = await openEngine(new KvEngine(), { options: { version: '2' }, conflicts: true });
    await engine.update('data/a', { data: { b: 1 } });
    await engine.patch('data/a', { data: { b: 2 } });
    await engine.delete('data/a');
    await engine.update('undelete/a', { versions: [2] });
    await engine.update('delete/a', { versions: [1, 2] });
    await engine.update('destroy/a', { versions: [1] });
    await engine.update('metadata/a', { max_versions: 3 });
    await engine.patch('metadata/a', { max_versions: 4 });
    await engine.delete('metadata/a');
    await engine.update('config', { max_versions: 5 });
    const versions = { current_version: '2', oldest_version: '0' };
    const first = { current_version: '1', oldest_version: '0' };
    const said = { modified: true };
    expect(await engine.events()).toEqual([
      { type: 'kv-v2/data-write', path: 'data/a', dataPath: 'data/a', ...said, details: first },
      { type: 'kv-v2/data-patch', path: 'data/a', dataPath: 'data/a', ...said, details: versions },
      { type: 'kv-v2/data-delete', path: 'data/a', ...said, details: versions },
      {
        type: 'kv-v2/undelete',
        path: 'undelete/a',
        dataPath: 'data/a',
        ...said,
        details: { ...versions, undeleted_versions: '[2]' },
      },
      { type: 'kv-v2/delete', path: 'delete/a', ...said, details: { ...versions, deleted_versions: '[1,2]' } },
      { type: 'kv-v2/destroy', path: 'destroy/a', ...said, details: { ...versions, destroyed_versions: '[1]' } },
      { type: 'kv-v2/metadata-write', path: 'metadata/a', dataPath: 'metadata/a', ...said },
      { type: 'kv-v2/metadata-patch', path: 'metadata/a', dataPath: 'metadata/a', ...said },
      { type: 'kv-v2/metadata-delete', path: 'metadata/a', ...said },
      { type: 'kv-v2/config-write', path: 'config', dataPath: 'config', ...said },
    ]);
  });

  it('report an import, so that caches drop the replaced secret', async () => {
    const engine = await openEngine(new KvEngine(), { options: { version: '2' } });
    const secret = { current_version: 1, versions: { 1: { data: { b: 1 } } }, replace: true };
    await engine.update('import/a', secret);
    await engine.update('import/a', secret);
    const written = { type: 'kv-v2/data-write', dataPath: 'data/a' };
    expect(await engine.events()).toMatchObject([written, written, { type: 'kv-v2/metadata-write' }]);
  });

  it('are none where nothing was done', async () => {
    const engine = await openEngine(new KvEngine(), { options: { version: '2' } });
    await expect(engine.update('data/a', { data: {}, options: { cas: 7 } })).rejects.toThrow('check-and-set');
    await engine.delete('data/a');
    await engine.delete('metadata/a');
    await engine.update('delete/a', { versions: [1] });
    expect(await engine.events()).toEqual([]);
  });

  it('of version 1 are of writes and deletions', async () => {
    const engine = await openEngine(new KvEngine());
    await engine.update('a', { b: 1 });
    await engine.delete('a');
    expect(await engine.events()).toEqual([
      { type: 'kv-v1/write', path: 'a', dataPath: 'a', modified: true },
      { type: 'kv-v1/delete', path: 'a', modified: true },
    ]);
  });
});

import { parseExactJson } from '@coffer/kernel';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { KvEngine } from '../kv.engine.ts';
import { kv2Secrets } from './secret-tree.ts';

type Data = Readonly<Record<string, unknown>>;

const open = (): Promise<OpenEngine> => openEngine(new KvEngine(), { options: { version: '2' } });

const write = (engine: OpenEngine, data: unknown): Promise<unknown> => engine.update('data/app', { data });
const valueOf = async (engine: OpenEngine, version = 0): Promise<unknown> =>
  (await engine.read('data/app', { version }))?.data?.data;
const names = async (engine: OpenEngine): Promise<string[]> => [...(await engine.stored()).keys()];
const record = async (engine: OpenEngine): Promise<string> => (await engine.stored()).get('metadata/app') ?? '';
const everything = async (engine: OpenEngine): Promise<string> => [...(await engine.stored()).values()].join();
const large = (mark: string): Data => ({ a: mark.padEnd(200, '.') });

/** As the program of format 1 stored a key that was written twice; the first version was deleted. */
const PLAIN = {
  'metadata/app':
    '{"createdMs":1000,"updatedMs":2000,"currentVersion":2,"oldestVersion":0,"maxVersions":2,"casRequired":false,' +
    '"metadataCasRequired":false,"deleteVersionAfterSeconds":0,"customMetadata":{"k":"v"},"metadataVersion":1,' +
    '"versions":{"1":{"createdMs":1000,"deletedMs":1500,"destroyed":false},"2":{"createdMs":2000,"deletedMs":0,' +
    '"destroyed":false,"createdBy":{"actor":"ann","client_id":"e1","operation":"update"}}}}',
  'versions/app/1': '{"data":{"a":1}}',
  'versions/app/2': '{"data":{"a":2.50}}',
};

const store = (engine: OpenEngine, records: Readonly<Record<string, string>>): Promise<void> =>
  engine.mount.transact((view) => {
    for (const [key, text] of Object.entries(records)) view.put(key, new TextEncoder().encode(text));
  });

describe('a plain record', () => {
  it('names the author of its newest version as the last one', async () => {
    const engine = await open();
    await store(engine, PLAIN);
    expect((await engine.read('metadata/app'))?.data).toMatchObject({ last_updated_by: { actor: 'ann' } });
  });

  it('is packed by its next version, and its older ones stay where they are until they fall off', async () => {
    const engine = await open();
    await store(engine, PLAIN);
    await write(engine, { a: 3 });
    expect(await names(engine)).toEqual(['metadata/app', 'versions/app/2']);
    expect(JSON.stringify(await valueOf(engine, 2))).toBe('{"a":2.50}');
    expect((await engine.read('metadata/app', { attribution: true }))?.data).toMatchObject({
      custom_metadata: { k: 'v' },
      versions: { 2: { created_by: { actor: 'ann' } }, 3: { created_by: { actor: 'token' } } },
    });
    await engine.patch('data/app', { data: { b: 4 } });
    expect(await names(engine)).toEqual(['metadata/app']);
    expect(await valueOf(engine)).toEqual({ a: 3, b: 4 });
  });
});

describe('a packed record', () => {
  it('is read for ever as it is written today', async () => {
    const engine = await open();
    const text =
      '2\n[1000,2000,4,2,3,false,true,60,{"k":"v"},7,[[2,1000,1500,0,["ann","e1","create"],["bob","","delete"]],' +
      '[3,1600,0,1,1,0],[4,2000,0,0,0,0]]]\n{"a":2}\n\n{"a":4}';
    await store(engine, { 'metadata/app': text });
    expect(await valueOf(engine)).toEqual({ a: 4 });
    const ann = { actor: 'ann', client_id: 'e1', operation: 'create' };
    expect((await engine.read('metadata/app', { attribution: true }))?.data).toMatchObject({
      created_time: '1970-01-01T00:00:01.000Z',
      updated_time: '1970-01-01T00:00:02.000Z',
      current_version: 4,
      oldest_version: 2,
      max_versions: 3,
      cas_required: false,
      metadata_cas_required: true,
      delete_version_after: '1m0s',
      custom_metadata: { k: 'v' },
      current_metadata_version: 7,
      versions: {
        2: { created_by: ann, deleted_by: { actor: 'bob' }, deletion_time: '1970-01-01T00:00:01.500Z' },
        3: { created_by: ann, destroyed: true },
        4: { created_by: null, destroyed: false },
      },
    });
    await engine.update('destroy/app', { versions: [9] });
    expect(await record(engine)).toBe(text);
  });

  it('is no JSON, and the parser of an older program quotes nothing of it', async () => {
    const engine = await open();
    await write(engine, { a: 'canary' });
    const text = await record(engine);
    expect(() => JSON.parse(text) as unknown).toThrow(/^Unexpected non-whitespace character after JSON at position 2/);
  });

  it.each(['3\n[]\n{"a":"canary"}', '2\n[0,0,1,0,0,false,false,0,null,0,[[1,1,0,0,0,0]]]\n{"a":"canary"}\n{}'])(
    'of a later form, or with other lines than versions, is neither read nor written over (%j)',
    async (text) => {
      const engine = await open();
      await store(engine, { 'metadata/app': text });
      await expect(valueOf(engine)).rejects.toThrow('has an unknown format');
      await expect(write(engine, { a: 1 })).rejects.toThrow('has an unknown format');
    },
  );

  it('holds data up to 160 bytes, and 1,600 in all', async () => {
    const engine = await open();
    await engine.update('config', { max_versions: 20 });
    await write(engine, { a: 'é'.repeat(77) });
    for (let more = 0; more < 11; more++) await write(engine, { a: 'é'.repeat(76) });
    expect(await names(engine)).toEqual(['config', 'metadata/app', 'versions/app/1', 'versions/app/12']);
  });

  it('keeps ends of lines in data and names from its own', async () => {
    const engine = await open();
    const odd = 'a\n{"b":1}\r\n\u2028\ud800';
    await engine.update('data/app', { data: { [odd]: odd } }, { caller: { displayName: odd } });
    await write(engine, null);
    expect([await valueOf(engine, 1), await valueOf(engine, 2)]).toEqual([{ [odd]: odd }, null]);
  });

  it('loses the data of versions that are destroyed or fall off, wherever it lies', async () => {
    const engine = await open();
    await engine.update('metadata/app', { max_versions: 4 });
    for (const data of [{ a: 'gone-1' }, large('gone-2'), { a: 'gone-3' }, large('gone-4')]) await write(engine, data);
    await engine.update('destroy/app', { versions: [3, 4] });
    expect((await everything(engine)).match(/gone-\d/g)).toEqual(['gone-1', 'gone-2']);
    for (const a of [5, 6]) await write(engine, { a });
    expect(await everything(engine)).not.toContain('gone');
    await write(engine, large('gone-7'));
    await engine.delete('metadata/app');
    expect(await names(engine)).toEqual([]);
  });

  it('shows its data to reads of data alone', async () => {
    const engine = await open();
    const answers = [await write(engine, { a: 'canary' }), await engine.patch('data/app', { data: { b: 1 } })];
    await engine.delete('data/app');
    const tree = await kv2Secrets.take(engine.mount.view, 'app');
    const shown = [
      await engine.read('data/app'),
      await engine.patch('data/app', { data: {} }),
      await engine.read('subkeys/app', { version: 1 }),
      await engine.read('metadata/app', { attribution: true }),
      await engine.ask('list', 'detailed-metadata/'),
      await engine.ask('scan', 'detailed-metadata/'),
      await engine.events(),
      { ...tree, versions: tree?.versions.map((version) => ({ ...version, data: undefined })) },
    ];
    expect(await record(engine)).toContain('canary');
    expect(JSON.stringify([answers, shown])).not.toContain('canary');
  });

  it('passes whole to another mount', async () => {
    const [from, to] = [await open(), await open()];
    for (const data of [parseExactJson('{"a":1.0}'), large('2'), null, { a: 4 }]) await write(from, data);
    await from.update('destroy/app', { versions: [4] });
    const secret = await kv2Secrets.take(from.mount.view, 'app');
    if (!secret) throw new Error('the secret was written');
    expect(JSON.stringify(secret.versions.map(({ data }) => data))).toBe(
      `[{"a":1.0},${JSON.stringify(large('2'))},null,null]`,
    );
    await to.mount.transact((view) => kv2Secrets.put(view, 'app', secret, 0));
    expect(await kv2Secrets.take(to.mount.view, 'app')).toStrictEqual(secret);
    expect(JSON.parse(await record(to))).toMatchObject({ currentVersion: 4 });
  });
});

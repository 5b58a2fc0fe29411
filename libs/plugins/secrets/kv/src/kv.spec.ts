import { parseExactJson } from '@coffer/kernel';
import { describeEngine, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { KvEngine } from './kv.engine.ts';

describeEngine('kv version 1', new KvEngine());
// A secret of another server has versions.
describeEngine('kv version 2', new KvEngine(), {
  options: { version: '2' },
  unanswered: ['import/:path*'],
});

const openV1 = (): Promise<OpenEngine> => openEngine(new KvEngine());
const openV2 = (): Promise<OpenEngine> => openEngine(new KvEngine(), { options: { version: '2' } });

const write = (engine: OpenEngine, path: string, data: unknown, cas?: number): ReturnType<OpenEngine['update']> =>
  engine.update(`data/${path}`, { data, ...(cas === undefined ? {} : { options: { cas } }) });

async function valueOf(engine: OpenEngine, path: string, version = 0): Promise<unknown> {
  const answer = await engine.read(`data/${path}`, { version });
  return answer?.data?.data;
}

describe('the created_time of a version', () => {
  it.each([1, 10])('tells apart the writes of one millisecond, with max_versions %i', async (limit) => {
    const engine = await openV2();
    await engine.update('config', { max_versions: limit });
    const times = [];
    for (const a of [1, 2, 3]) times.push((await write(engine, 'app', { a }))?.data?.created_time);
    const writeIf = (time: unknown) => engine.update('data/app', { data: {}, options: { cas_created_time: time } });
    for (const time of times.slice(0, -1)) await expect(writeIf(time)).rejects.toThrow('did not match');
    expect((await writeIf(times.at(-1)))?.data?.version).toBe(4);
  });

  it('does not follow a time in the future', async () => {
    const engine = await openV2();
    const now = (await write(engine, 'other', {}))?.data?.created_time;
    const future = '2999-01-01T00:00:00Z';
    const versions = { 1: { created_time: future, data: {} } };
    await engine.update('import/app', { created_time: future, updated_time: future, current_version: 1, versions });
    expect((await write(engine, 'app', {}))?.data).toMatchObject({ version: 2, created_time: now });
  });
});

describe('KV version 1', () => {
  it('replaces all fields by each write', async () => {
    const engine = await openV1();
    await engine.update('app', { a: 1, b: 2 });
    await engine.update('app', { c: 3 });
    expect((await engine.read('app'))?.data).toEqual({ c: 3 });
    await engine.delete('app');
    expect(await engine.read('app')).toBeUndefined();
  });

  it('tells the entry’s own lease duration, and the default where it has none', async () => {
    const engine = await openV1();
    await engine.update('app', { ttl: '1h' });
    expect((await engine.read('app'))?.lease?.durationSeconds).toBe(3600);
    await engine.update('app', { ttl: 'soon' });
    expect((await engine.read('app'))?.lease?.durationSeconds).toBe(2_764_800);
  });

  it('gives numbers back as they were sent', async () => {
    const engine = await openV1();
    const text = '{"ttl":1e3,"id":1234567890123456789,"list":[1.50,{"zero":-0}]}';
    await engine.update('app', parseExactJson(text) as Readonly<Record<string, unknown>>);
    const answer = await engine.read('app');
    expect(JSON.stringify(answer?.data)).toBe(text);
    expect(answer?.lease?.durationSeconds).toBe(1000);
  });

  it.each([
    ['', { a: 1 }, 'missing path'],
    ['folder/', { a: 1 }, "cannot write to a path ending in '/'"],
    ['app', {}, 'missing data fields'],
  ])('refuses to write %j %j', async (path, data, text) => {
    const engine = await openV1();
    await expect(engine.update(path, data)).rejects.toThrow(text);
  });

  it('keeps secrets whose fields have the names of a list’s', async () => {
    const engine = await openV1();
    const secret = { limit: '10 MB', after: [1], path: 'x' };
    await engine.update('app', secret);
    expect((await engine.read('app'))?.data).toEqual(secret);
    await expect(engine.list('', { limit: 'x' })).rejects.toThrow('"limit"');
  });

  it('lists a folder, page by page', async () => {
    const engine = await openV1();
    for (const path of ['b', 'a', 'folder/x', 'c']) await engine.update(path, { a: 1 });
    expect(await engine.list('')).toEqual(['a', 'b', 'c', 'folder/']);
    expect(await engine.list('', { limit: 2 })).toEqual(['a', 'b']);
    expect(await engine.list('', { after: 'b', limit: 2 })).toEqual(['c', 'folder/']);
    expect(await engine.list('folder/')).toEqual(['x']);
  });
});

describe('KV version 2', () => {
  it('gives numbers back as they were sent, also beside those that a patch changes', async () => {
    const engine = await openV2();
    const json = (text: string): Readonly<Record<string, unknown>> =>
      parseExactJson(text) as Readonly<Record<string, unknown>>;
    await engine.update('data/app', json('{"data":{"id":1234567890123456789,"list":[1.50]}}'));
    await engine.patch('data/app', json('{"data":{"zero":-0}}'));
    const answer = await engine.read('data/app');
    expect(JSON.stringify(answer?.data?.data)).toBe('{"id":1234567890123456789,"list":[1.50],"zero":-0}');
  });

  it('keeps versions', async () => {
    const engine = await openV2();
    await write(engine, 'app', { a: 1 });
    await write(engine, 'app', { a: 2 });
    expect([await valueOf(engine, 'app'), await valueOf(engine, 'app', 1)]).toEqual([{ a: 2 }, { a: 1 }]);
    expect(await engine.read('data/app', { version: 3 })).toBeUndefined();
  });

  describe('check-and-set', () => {
    it('writes only over the version that it names; 0 is none', async () => {
      const engine = await openV2();
      await expect(write(engine, 'app', { a: 1 }, 1)).rejects.toThrow('did not match the current version');
      await write(engine, 'app', { a: 1 }, 0);
      await expect(write(engine, 'app', { a: 2 }, 0)).rejects.toThrow('did not match the current version');
      await write(engine, 'app', { a: 2 }, 1);
      expect(await valueOf(engine, 'app')).toEqual({ a: 2 });
    });

    it('lets one of many writers at once through', async () => {
      const engine = await openV2();
      await write(engine, 'app', { by: 'first' });
      const writers = Array.from({ length: 20 }, (_, by) => write(engine, 'app', { by }, 1));
      const done = (await Promise.allSettled(writers)).filter(({ status }) => status === 'fulfilled');
      expect(done).toHaveLength(1);
      expect((await engine.read('metadata/app'))?.data?.current_version).toBe(2);
    });

    it('is asked for where the mount or the key says so', async () => {
      const engine = await openV2();
      await engine.update('config', { cas_required: true });
      await expect(write(engine, 'app', { a: 1 })).rejects.toThrow('check-and-set parameter required');
      await engine.update('config', { cas_required: false });
      await engine.update('metadata/key', { cas_required: true });
      await expect(write(engine, 'key', { a: 1 })).rejects.toThrow('check-and-set parameter required');
      await write(engine, 'app', { a: 1 });
    });
  });

  it('asks for check-and-set from the first write on where the options of the mount say so', async () => {
    const engine = await openEngine(new KvEngine(), { options: { version: '2', cas_required: 'true' } });
    await expect(write(engine, 'app', { a: 1 })).rejects.toThrow('check-and-set parameter required');
    await write(engine, 'app', { a: 1 }, 0);
    await engine.update('config', { max_versions: 5 });
    expect((await engine.read('config'))?.data).toMatchObject({ cas_required: true, max_versions: 5 });
    await engine.update('config', { cas_required: false });
    await write(engine, 'app', { a: 2 });
  });

  it('merges patches: null removes a member', async () => {
    const engine = await openV2();
    await write(engine, 'app', { a: 1, b: { c: 2, d: 3 } });
    await engine.patch('data/app', { data: { a: null, b: { d: 4 } } });
    expect(await valueOf(engine, 'app')).toEqual({ b: { c: 2, d: 4 } });
    await expect(engine.patch('data/none', { data: { a: 1 } })).rejects.toMatchObject({ status: 404 });
  });

  it('hides deleted versions, brings them back, and destroys for good', async () => {
    const engine = await openV2();
    await write(engine, 'app', { a: 1 });
    await write(engine, 'app', { a: 2 });
    await engine.delete('data/app');
    expect(await engine.read('data/app')).toMatchObject({ status: 404, data: { data: null } });
    expect(await valueOf(engine, 'app', 1)).toEqual({ a: 1 });
    await engine.update('undelete/app', { versions: [2] });
    expect(await valueOf(engine, 'app')).toEqual({ a: 2 });
    await engine.update('destroy/app', { versions: '1' });
    await engine.delete('data/app');
    await expect(engine.update('undelete/app', { versions: [2, 1] })).rejects.toThrow('version 1 is destroyed');
    expect(await engine.read('data/app')).toMatchObject({ status: 404 });
    expect(await engine.read('data/app', { version: 1 })).toMatchObject({
      status: 404,
      data: { data: null, metadata: { destroyed: true } },
    });
    expect([...(await engine.stored()).values()].some((value) => value.includes('"a":1'))).toBe(false);
  });

  it('keeps no more versions than max_versions', async () => {
    const engine = await openV2();
    await engine.update('config', { max_versions: 2 });
    for (const a of [1, 2, 3]) await write(engine, 'app', { a });
    expect(await engine.read('data/app', { version: 1 })).toBeUndefined();
    expect(await valueOf(engine, 'app', 2)).toEqual({ a: 2 });
    expect((await engine.read('metadata/app'))?.data).toMatchObject({ oldest_version: 2, current_version: 3 });
    expect([...(await engine.stored()).values()].join()).not.toContain('"a":1');
  });

  it('deletes versions by age', async () => {
    const engine = await openV2();
    await engine.update('config', { delete_version_after: '10s' });
    await write(engine, 'app', { a: 1 });
    await engine.clock.advance(9_999);
    expect(await valueOf(engine, 'app')).toEqual({ a: 1 });
    await engine.clock.advance(1);
    expect(await engine.read('data/app')).toMatchObject({ status: 404 });
  });

  it('removes a secret with all versions when its metadata is deleted', async () => {
    const engine = await openV2();
    await write(engine, 'app', { a: 1 });
    await engine.delete('metadata/app');
    expect([...(await engine.stored()).keys()]).toEqual([]);
  });

  it('lists folders and pages', async () => {
    const engine = await openV2();
    for (const path of ['b', 'a', 'folder/x', 'c']) await write(engine, path, { a: 1 });
    expect(await engine.list('metadata/')).toEqual(['a', 'b', 'c', 'folder/']);
    expect(await engine.list('metadata/', { after: 'a', limit: 2 })).toEqual(['b', 'c']);
    expect(await engine.list('metadata/none')).toEqual([]);
  });

  it.each(['__proto__', 'constructor', 'ключ', 'a/__proto__/b'])('keeps %j like any other name', async (name) => {
    const engine = await openV2();
    await write(engine, name, { a: 1 });
    expect(await valueOf(engine, name)).toEqual({ a: 1 });
  });

  it('takes over what version 1 kept', async () => {
    const engine = await openV1();
    for (let at = 0; at < 120; at++) await engine.update(`folder/${String(at)}`, { at });
    await engine.tune({ version: '2' });
    for (const at of [0, 99, 100, 119]) expect(await valueOf(engine, `folder/${String(at)}`)).toEqual({ at });
    expect(await engine.list('metadata/folder')).toHaveLength(120);
    await write(engine, 'folder/0', { at: 'new' }, 1);
  });
});

describe('what clients of the reference see', () => {
  it('prefers ttl to lease, and takes what can be read as a duration as it is', async () => {
    const engine = await openV1();
    const hint = async (data: Record<string, unknown>): Promise<unknown> => {
      await engine.update('app', data);
      return (await engine.read('app'))?.lease?.durationSeconds;
    };
    expect(await hint({ ttl: '1h', lease: '2h' })).toBe(3600);
    expect(await hint({ lease: '2h' })).toBe(7200);
    expect(await hint({ ttl: '-1h' })).toBe(-3600);
    expect(await hint({ ttl: null, a: 1 })).toBe(0);
    expect(await hint({ ttl: 'soon', lease: '2h' })).toBe(2_764_800);
  });

  it('tells of a path without its slash where to ask, whatever is asked', async () => {
    const engine = await openV2();
    for (const path of ['data', 'metadata', 'delete', 'undelete', 'destroy']) {
      const answer = await engine.update(path, { data: { a: 1 }, versions: [1], max_versions: 1 });
      expect(answer).toMatchObject({ status: 404, warnings: [expect.stringContaining('versioned K/V')] });
    }
    expect(await engine.read('data')).toMatchObject({ status: 404 });
    expect(await engine.delete('data')).toMatchObject({ status: 404 });
    expect(await engine.patch('nosuch', { a: 1 })).toMatchObject({ status: 404 });
  });

  it('scans each folder before the folders in it, the last of them first; a page by bytes', async () => {
    for (const [open, put, below] of [
      [openV1, (path: string) => path, ''],
      [openV2, (path: string) => `data/${path}`, 'metadata/'],
    ] as const) {
      const engine = await open();
      for (const path of ['b', 'f/one', 'f/g/x', 'e/y', 'a', 'f']) await engine.update(put(path), { data: { a: 1 } });
      const scan = async (query: Record<string, unknown>): Promise<unknown> =>
        (await engine.ask('scan', below, query))?.data?.keys;
      expect(await scan({})).toEqual(['a', 'b', 'f', 'f/one', 'f/g/x', 'e/y']);
      expect(await scan({ limit: 4 })).toEqual(['a', 'b', 'e/y', 'f']);
      expect((await engine.ask('scan', `${below}none/`, {}))?.data).toEqual({});
    }
  });

  it('takes numbers and truths as texts beside a key, and an empty map for none', async () => {
    const engine = await openV2();
    await engine.update('metadata/app', { custom_metadata: { n: 1, yes: true } });
    expect((await engine.read('metadata/app'))?.data?.custom_metadata).toEqual({ n: '1', yes: '1' });
    await expect(engine.update('metadata/app', { custom_metadata: { n: null } })).rejects.toThrow('is 0 but must be');
    await expect(engine.update('metadata/app', { custom_metadata: { n: [] } })).rejects.toThrow('must be a string');
    await engine.update('metadata/app', { custom_metadata: {} });
    expect((await engine.read('metadata/app'))?.data?.custom_metadata).toBeNull();
  });

  it('sets back what a write sends as null, and does nothing where nothing is set', async () => {
    const engine = await openV2();
    await engine.update('metadata/app', { max_versions: 5, cas_required: true });
    await engine.update('metadata/app', { metadata_cas: 7 });
    await engine.update('metadata/app', { max_versions: null, cas_required: null });
    expect((await engine.read('metadata/app'))?.data).toMatchObject({
      max_versions: 0,
      cas_required: false,
      current_metadata_version: 2,
    });
  });

  it('clears custom_metadata by null, and keeps delete_version_after then', async () => {
    const engine = await openV2();
    await engine.update('metadata/app', { custom_metadata: { a: 'b' }, delete_version_after: '1h' });
    await engine.update('metadata/app', { delete_version_after: null });
    await engine.update('metadata/app', { custom_metadata: null });
    expect((await engine.read('metadata/app'))?.data).toMatchObject({
      custom_metadata: null,
      delete_version_after: '1h0m0s',
      current_metadata_version: 2,
    });
    await expect(engine.update('metadata/app', { metadata_cas: null, max_versions: 1 })).rejects.toThrow(
      'does not match',
    );
  });

  it('takes a negative age for the mount, where it turns ages off, and for no key', async () => {
    const engine = await openV2();
    await expect(engine.update('metadata/app', { delete_version_after: '-1s' })).rejects.toThrow('negative value');
    await engine.update('config', { delete_version_after: '-5s', max_versions: 3, cas_required: true });
    await engine.update('config', { max_versions: null, cas_required: null, delete_version_after: null });
    expect((await engine.read('config'))?.data).toMatchObject({
      max_versions: 0,
      cas_required: false,
      delete_version_after: '-1s',
    });
  });

  it('replaces all data by a patch of null', async () => {
    const engine = await openV2();
    await write(engine, 'app', { a: 1 });
    await engine.patch('data/app', { data: null });
    expect(await valueOf(engine, 'app')).toBeNull();
  });

  it('reads the newest version for a number below 1, and no names in no data', async () => {
    const engine = await openV2();
    await write(engine, 'app', null);
    expect((await engine.read('subkeys/app'))?.data?.subkeys).toBeNull();
    await write(engine, 'app', []);
    expect(await valueOf(engine, 'app', -1)).toEqual({});
  });

  it('deletes what was brought back by its age, too', async () => {
    const engine = await openV2();
    await engine.update('config', { delete_version_after: '1h' });
    await write(engine, 'app', { a: 1 });
    await engine.update('delete/app', { versions: [1] });
    await engine.update('undelete/app', { versions: [1] });
    expect(await valueOf(engine, 'app')).toEqual({ a: 1 });
    await engine.clock.advance(2 * 3_600_000);
    expect(await valueOf(engine, 'app')).toBeNull();
  });

  it('is of version 1 or 2, and of no other', () => {
    const engine = new KvEngine();
    for (const version of ['', '1', '2']) expect(() => engine.checkOptions({ version })).not.toThrow();
    expect(() => engine.checkOptions({ version: '3' })).toThrow('expected "1" or "2"');
    expect(() => engine.checkOptions({})).not.toThrow();
  });
});

describe('a secret of another server', () => {
  const made = '2020-01-02T03:04:05.000Z';
  const secret = {
    versions: {
      2: { created_time: made, deletion_time: made, destroyed: false, data: { a: 2 } },
      3: { created_time: made, deletion_time: '', destroyed: true },
      4: { created_time: made, deletion_time: '', destroyed: false, data: { a: 4 } },
    },
    created_time: made,
    current_version: 4,
    oldest_version: 2,
  };

  it('keeps its versions, and is never written over', async () => {
    const engine = await openV2();
    await engine.update('import/app', secret);
    expect((await engine.read('metadata/app'))?.data).toMatchObject({ created_time: made, current_version: 4 });
    expect([await valueOf(engine, 'app'), await valueOf(engine, 'app', 2)]).toEqual([{ a: 4 }, null]);
    await engine.update('undelete/app', { versions: [2] });
    expect(await valueOf(engine, 'app', 2)).toEqual({ a: 2 });
    await expect(engine.update('import/app', secret)).rejects.toThrow('a secret already exists at app');
    expect((await write(engine, 'app', { a: 5 }, 4))?.data).toMatchObject({ version: 5 });
  });

  it('takes its data in several requests, and shows none of it before the last', async () => {
    const engine = await openV2();
    await engine.update('import/app', { stage: true, versions: { 4: secret.versions[4] } });
    expect([await engine.read('metadata/app'), await engine.read('data/app')]).toEqual([undefined, undefined]);
    await engine.update('import/app', { ...secret, versions: { ...secret.versions, 4: { staged: true } } });
    await expect(engine.update('import/app', { stage: true, versions: { 4: { data: {} } } })).rejects.toThrow(
      'already',
    );
    expect(await valueOf(engine, 'app')).toEqual({ a: 4 });
  });

  it('is replaced whole, and keeps no data of versions that are gone', async () => {
    const engine = await openV2();
    await engine.update('import/app', secret);
    await engine.update('import/app', { replace: true, current_version: 1, versions: { 1: { data: { a: 1 } } } });
    expect(await valueOf(engine, 'app')).toEqual({ a: 1 });
    const former = { replace: true, current_version: 4, versions: { 4: { staged: true } } };
    await expect(engine.update('import/app', former)).rejects.toThrow('no data of version 4');
  });

  it.each([
    [{ versions: { 4: { staged: true } } }, 'no data of version 4 has been staged'],
    [{ current_version: 5 }, 'current_version: expected 4'],
    [{ versions: { x: {} } }, 'versions: expected version numbers that map to objects'],
    [{ versions: { 4: { destroyed: false } } }, 'versions: expected data of version 4'],
    [{ versions: { 4: { created_time: 'once', data: {} } } }, 'created_time of 4: expected an RFC 3339 time'],
  ])('is refused with %j', async (change, text) => {
    const engine = await openV2();
    await expect(engine.update('import/app', { ...secret, ...change })).rejects.toThrow(text);
    expect(await engine.read('metadata/app')).toBeUndefined();
  });
});

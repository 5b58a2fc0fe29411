import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { jest } from '@jest/globals';
import { editDatabase, filesOf, flipBit, flipIn } from '../../disk/damage.fixture.ts';
import { databaseFiles } from '../../disk/files/database-files.ts';
import { LevelDisk } from '../../disk/level-disk.ts';
import { epochOf, put, read, TestCluster } from '../test-cluster.fixture.ts';
import { emptyFolder, rebuildFolder, type RepairedFolder } from './repair-folder.ts';
import { verifyFolder } from './verify-folder.ts';

let cluster: TestCluster;
let folder: RepairedFolder;
let path: string;

beforeEach(async () => {
  cluster = await TestCluster.create();
  path = cluster.path('a');
  folder = { path, nodeId: 'a', keptPath: join(path, 'kept') };
  const first = await cluster.bootstrap('a');
  for (const name of ['policy', 'token', 'whole']) await put(first, name, name.toUpperCase());
  await cluster.close('a');
  const node = await cluster.restart('a');
  await node.write({ epoch: epochOf(node), ops: [{ kind: 'delete', key: 'token' }] });
  await cluster.close('a');
});

afterEach(() => cluster.destroy());

describe('emptying', () => {
  it('keeps the database, leaves other files, and can run twice', async () => {
    await writeFile(join(path, 'audit.log'), '');
    const mustBeSafe = jest.fn(() => Promise.resolve());
    expect([await emptyFolder(folder, mustBeSafe), await emptyFolder(folder, mustBeSafe)]).toEqual([true, false]);
    expect(mustBeSafe.mock.calls).toEqual([['test-cluster']]);
    expect(await readdir(path)).toContain('audit.log');
    expect(await verifyFolder(folder.keptPath)).toBe('verified');
    expect((await cluster.open('a')).clusterId()).toBeUndefined();
  });

  it('changes nothing if it is unsafe, or the directory is of another node', async () => {
    const before = await readdir(path);
    await expect(emptyFolder(folder, () => Promise.reject(new Error('no quorum')))).rejects.toThrow('no quorum');
    await expect(emptyFolder({ ...folder, nodeId: 'z' }, () => Promise.resolve())).rejects.toThrow('belongs to node a');
    expect(await readdir(path)).toEqual(before);
  });
});

describe('rebuilding', () => {
  it('needs no manifest to prove that nothing is lost', async () => {
    for (const file of await filesOf(path, /^(MANIFEST|CURRENT)/)) await rm(file);
    expect(await rebuildFolder(folder, false)).toMatchObject({ isComplete: true, records: 2 });
    expect(await (await cluster.restart('a')).list('')).toEqual(['policy', 'whole']);
  });

  /** Damages an applied entry, and leaves the second of two entries that were appended together unapplied. */
  async function damageLog(): Promise<number> {
    const disk = await LevelDisk.open(path, 'a');
    const { applied, appliedTerm: term } = disk;
    await disk.commit({ entries: [1, 2].map((n) => ({ kind: 'empty', term, index: applied + n })) });
    disk.apply(applied + 1, term, []);
    await disk.commit({ entries: [{ kind: 'data', term, index: applied + 3, data: Buffer.from('UNAPPLIED') }] });
    await disk.close();
    const reopened = await LevelDisk.open(path, 'a');
    await reopened.checks.files.finish(reopened.checks.syncedBatch);
    await reopened.close();
    const [table = ''] = await filesOf(path, /\.ldb$/);
    await flipBit(table, (await readFile(table)).indexOf('POLICY'));
    return applied + 3;
  }

  it('loses nothing with a damaged log entry that was applied', async () => {
    const last = await damageLog();
    expect(await rebuildFolder(folder, false)).toMatchObject({ isComplete: true, records: 2 });
    const disk = await LevelDisk.open(path, 'a');
    await disk.close();
    expect([disk.log.firstIndex(), disk.log.lastIndex()]).toEqual([last - 1, last]);
  });

  it('counts a damaged log entry that was not applied as a loss', async () => {
    await damageLog();
    await flipIn(path, 'UNAPPLIED');
    await expect(rebuildFolder(folder, false)).rejects.toThrow('add -accept-data-loss');
  });

  it.each([
    ['a damaged record', () => flipIn(path, 'POLICY')],
    ['a damaged tombstone', () => flipIn(path, 'token')],
    ['the loss of the newest table', async () => rm((await filesOf(path, /\.ldb$/)).at(-1) ?? '')],
  ])('accepts %s only when told to', async (_, harm) => {
    await harm();
    const [names, files] = [await readdir(path), await databaseFiles(path)];
    await expect(rebuildFolder(folder, false)).rejects.toThrow('add -accept-data-loss');
    expect(await readdir(path)).toEqual(names);
    expect(await rebuildFolder(folder, true, ['mark'])).toMatchObject({ isComplete: false });
    expect(await readdir(folder.keptPath)).toEqual(files);
    const node = await cluster.restart('a');
    expect([await read(node, 'whole'), await read(node, 'mark')]).toEqual(['WHOLE', '']);
    await put(node, 'later', 'v');
    await node.scrub();
  });

  it('does not vouch for a log that an earlier release wrote', async () => {
    await editDatabase(path, (db) => db.del('s0/policy'));
    for (const file of await filesOf(path, /\.log$/)) await writeFile(file, '');
    expect(await verifyFolder(path)).toBe('unknown-end');
    await expect(rebuildFolder(folder, false)).rejects.toThrow('add -accept-data-loss');
  });

  it('accepts no loss beside other members', async () => {
    await cluster.restart('a');
    await cluster.join('b', true);
    await cluster.close('a');
    await flipIn(path, 'POLICY');
    await expect(rebuildFolder(folder, true)).rejects.toThrow('must not serve beside b');
    await mkdir(join(path, 'raft'));
    await writeFile(join(path, 'raft/peers.json'), '[{"id": "a", "address": "a:8201"}]');
    await rebuildFolder(folder, true);
    expect((await cluster.restart('a')).peers()).toHaveLength(1);
  });

  it('leaves no unfinished copy after a crash', async () => {
    await mkdir(join(path, 'rebuilding'));
    await cluster.open('a');
    expect(await readdir(path)).not.toContain('rebuilding');
  });

  it('is finished by the next start after a crash', async () => {
    await cp(path, cluster.path('copy'), { recursive: true });
    await cp(cluster.path('copy'), join(path, 'rebuilt'), { recursive: true });
    await rm(join(path, 'CURRENT'));
    expect(await verifyFolder(path)).toBe('verified');
    expect(await read(await cluster.restart('a'), 'policy')).toBe('POLICY');
    expect(await readdir(path)).not.toContain('rebuilt');
  });
});

import { readdirSync, rmSync } from 'node:fs';
import { copyFile, cp, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { StorageError } from '@coffer/storage';
import { jest } from '@jest/globals';
import type { RaftNode } from '../../cluster.ts';
import { editDatabase, filesOf, flipBit, flipIn } from '../../disk/damage.fixture.ts';
import { LevelDisk } from '../../disk/level-disk.ts';
import { decodeMeta, encodeMeta } from '../../disk/meta.codec.ts';
import { verifyFolder } from '../recovery/verify-folder.ts';
import { epochOf, put, read, TestCluster } from '../test-cluster.fixture.ts';

const CORRUPT = { code: 'corrupt' };

let cluster: TestCluster;
let node: RaftNode;
let path: string;

async function restart(): Promise<void> {
  await cluster.close('a');
  node = await cluster.restart('a');
}

/** Two tables: the second overwrites `r/changed`, and deletes `r/token`. */
beforeEach(async () => {
  cluster = await TestCluster.create();
  path = cluster.path('a');
  node = await cluster.bootstrap('a');
  for (const name of ['changed', 'policy', 'token', 'whole']) await put(node, `r/${name}`, name.toUpperCase());
  await restart();
  await put(node, 'r/changed', 'NEW');
  await node.write({ epoch: epochOf(node), ops: [{ kind: 'delete', key: 'r/token' }] });
  await restart();
});

afterEach(() => cluster.destroy());

async function expectRefusedStart(reason: RegExp): Promise<void> {
  await cluster.close('a');
  await expect(verifyFolder(path)).rejects.toThrow(reason);
  // The first attempt must not make the damage the new truth.
  for (let attempt = 0; attempt < 2; attempt++) await expect(cluster.open('a')).rejects.toThrow(reason);
}

describe('a flipped bit under a running node', () => {
  it.each([
    ['a value', 'POLICY', 'r/policy'],
    ['a key', 'policy', 'r/policy'],
    ['the key of an overwrite', 'changed', 'r/changed'],
  ])('in %s fails that read, and no other', async (_, text, key) => {
    await flipIn(path, text);
    await expect(read(node, key)).rejects.toMatchObject(CORRUPT);
    expect(node.health()).toMatchObject({ disk: 'damaged', servesDamaged: true, needsProcess: true });
    expect(await node.list('r/')).toEqual(['changed', 'policy', 'whole']);
    expect(await read(node, 'r/whole')).toBe('WHOLE');
    await put(node, 'r/later', 'v');
    await expectRefusedStart(/table .*checksum/);
  });

  it('is named by a verification, unlike the records that are written meanwhile', async () => {
    await flipIn(path, 'POLICY');
    const [{ servers }] = await Promise.all([node.verify(), put(node, 'r/whole', 'v'), put(node, 'r/new', 'v')]);
    expect(servers).toMatchObject([{ damaged: { count: 1, keys: ['r/policy'] }, repairRisk: 'it is the only member' }]);
    await put(node, 'r/policy', 'v');
    expect((await node.verify()).servers).toMatchObject([{ status: 'damaged', damaged: { count: 0 } }]);
  });

  it('in a tombstone brings nothing back, and is not copied', async () => {
    await flipIn(path, 'token');
    expect(await read(node, 'r/token')).toBeUndefined();
    expect(await node.keys({ from: 'r/t', to: 'r/u' })).toEqual([]);
    const snapshot = await node.snapshot();
    await expect(Array.fromAsync(snapshot.contents())).rejects.toMatchObject(CORRUPT);
    await snapshot.close();
    expect(node.health().disk).toBe('damaged');
  });

  it('in a Bloom filter is found by a scrub, and forgotten when one passes', async () => {
    const undo = await flipIn(path, 'filter.leveldb', -20);
    await expect(node.scrub()).rejects.toMatchObject(CORRUPT);
    expect(node.health().disk).toBe('damaged');
    await undo();
    await node.scrub();
    expect(node.health().disk).toBe('ok');
  });
});

describe('damage that has valid checksums', () => {
  type Edit = Parameters<typeof editDatabase<void>>[1];
  const changed =
    (key: string, from: string, to: string): Edit =>
    async (db) =>
      db.put(
        key,
        Buffer.from(
          Buffer.from((await db.get(key)) ?? [])
            .toString()
            .replace(from, to),
        ),
      );
  const termBy =
    (step: number): Edit =>
    async (db) => {
      const meta = decodeMeta((await db.get('a')) as Uint8Array);
      await db.put('a', encodeMeta({ ...meta, term: meta.term + step }));
    };

  it.each<[string, Edit, RegExp]>([
    ['a missing record', (db) => db.del('s0/r/policy'), /digest 2-.* instead of 3-/],
    ['an older record', changed('s0/r/changed', 'NEW', 'CHANGED'), /digest/],
    ['an undeleted record', (db) => db.put('s0/r/token', Buffer.from('TOKEN')), /digest/],
    ['another peer ID', changed('i', '"peer":1', '"peer":3'), /identity/],
    ['other voters', changed('p', '[1]', '[3]'), /members/],
    ['an older vote', termBy(-1), /vote/],
    ['no integrity record', (db) => db.del('c'), /synced writes are missing/],
  ])('stops the start: %s', async (_, edit, reason) => {
    await cluster.close('a');
    await editDatabase(path, edit);
    await expectRefusedStart(reason);
  });

  it('is not mistaken for the writes of an earlier release, nor they for it', async () => {
    await cluster.close('a');
    await editDatabase(path, async (db) => {
      await termBy(1)(db);
      await db.del('s0/r/policy');
    });
    expect(await verifyFolder(path)).toBe('no-digest');
    expect(await (await cluster.open('a')).list('r/')).toEqual(['changed', 'whole']);
    await cluster.close('a');
    await editDatabase(path, (db) => db.del('s0/r/whole'));
    await expectRefusedStart(/digest/);
  });
});

describe('a file that a running node loses', () => {
  const replace = async (file: string): Promise<void> => {
    await copyFile(file, `${file}.copy`);
    await rename(`${file}.copy`, file);
  };
  const HARMS = { deleted: rm, truncated: truncate, replaced: replace, flipped: (file: string) => flipBit(file, 9) };
  const harm = async (pattern: RegExp, how: keyof typeof HARMS): Promise<void> => {
    await put(node, 'r/before', 'v');
    await node.scrub();
    for (const file of await filesOf(path, pattern)) await HARMS[how](file);
    await put(node, 'r/after', 'v');
  };
  const NAMES = ['after', 'before', 'changed', 'policy', 'whole'];

  it.each(['deleted', 'truncated', 'replaced', 'flipped'] as const)('is rewritten at once: a %s log', async (how) => {
    await harm(/\.log$/, how);
    await node.scrub();
    expect([node.status().lostFiles, node.state().role]).toEqual([1, 'active']);
    // What a crash would leave.
    await cp(path, cluster.path('crashed'), { recursive: true });
    expect(await (await cluster.open('crashed', { nodeId: 'a' })).list('r/')).toEqual(NAMES);
  });

  it.each([
    [/\.ldb$/, 'deleted'],
    [/^MANIFEST/, 'truncated'],
    [/^MANIFEST/, 'flipped'],
    [/^CURRENT/, 'deleted'],
    [/^SYNCED/, 'deleted'],
    [/^(LOCK|CURRENT|\d+\.\w+)$/, 'deleted'],
  ] as const)('is rewritten by the time that it has stopped: %s, %s', async (pattern, how) => {
    await harm(pattern, how);
    await cluster.close('a');
    expect(await verifyFolder(path)).toBe('verified');
    expect(await (await cluster.open('a')).list('r/')).toEqual(NAMES);
  });

  it('is not hidden by a stray log file', async () => {
    await writeFile(join(path, '20261231.log'), 'text');
    await harm(/^0\d+\.log$/, 'deleted');
    await node.scrub();
    expect(node.status().lostFiles).toBe(1);
    await restart();
    await node.scrub();
    expect([node.status().lostFiles, await node.list('r/')]).toEqual([0, NAMES]);
  });

  it('is rewritten without a restart: a deleted table', async () => {
    await harm(/\.ldb$/, 'deleted');
    await expect(node.scrub()).rejects.toThrow(/\.ldb was deleted or changed/);
    expect(node.health()).toMatchObject({ disk: 'failed', needsProcess: true });
    await cluster.elected(node);
    await node.scrub();
    expect(await node.list('r/')).toEqual(NAMES);
  });

  it('is rewritten if it was lost while the disk was full', async () => {
    await put(node, 'r/last', 'v');
    jest.spyOn(LevelDisk.prototype, 'commit').mockRejectedValueOnce(new StorageError('disk', 'No space left'));
    await expect(put(node, 'r/rejected', 'v')).rejects.toThrow();
    for (const name of readdirSync(path)) if (name.endsWith('.log')) rmSync(join(path, name));
    await cluster.elected(node);
    expect([await read(node, 'r/last'), node.status().lostFiles]).toEqual(['v', 1]);
  });

  it('needs no second copy of the data if it is only the lock', async () => {
    await rm(join(path, 'LOCK'));
    await expect(node.scrub()).rejects.toThrow(/LOCK was deleted/);
    await cluster.elected(node);
    expect(node.status().lostFiles).toBe(0);
  });

  it('is not rewritten from damaged records', async () => {
    await flipIn(path, 'POLICY');
    await rm(join(path, 'CURRENT'));
    await cluster.close('a');
    await expect(cluster.open('a')).rejects.toThrow('CURRENT is missing');
  });
});

describe('a stopped node', () => {
  it('needs no write-ahead log after a clean stop', async () => {
    await put(node, 'r/last', 'v');
    await cluster.close('a');
    for (const file of await filesOf(path, /\.log$/)) await rm(file);
    expect(await read(await cluster.open('a'), 'r/last')).toBe('v');
  });

  it('is not taken for a new one while SYNCED is there', async () => {
    await cluster.close('a');
    for (const file of await filesOf(path, /^(?!SYNCED)/)) await rm(file);
    await expectRefusedStart(/CURRENT is missing/);
  });

  it('does not start behind what it had synced', async () => {
    const earlier = cluster.path('earlier');
    await cp(path, earlier, { recursive: true });
    await put(node, 'r/last', 'v');
    await cluster.close('a');
    await copyFile(join(path, 'SYNCED'), join(earlier, 'SYNCED'));
    await expect(cluster.open('earlier', { nodeId: 'a' })).rejects.toThrow('synced writes are missing');
    await rm(join(earlier, 'SYNCED'));
    expect(await verifyFolder(earlier)).toBe('unknown-end');
  });

  it('keeps the tables that a truncated manifest no longer lists', async () => {
    await cluster.close('a');
    const [manifest = ''] = await filesOf(path, /^MANIFEST/);
    const tables = await filesOf(path, /\.ldb$/);
    await truncate(manifest, (await readFile(manifest)).length - 5);
    await expectRefusedStart(/is missing/);
    expect(await filesOf(path, /\.ldb$/)).toEqual(tables);
  });
});

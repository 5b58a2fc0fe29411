import { mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { Rotation, archivesOf, moveAside, withRotated } from './rotation.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'coffer-rotation-'));
});
afterAll(() => rm(folder, { recursive: true }));

it('a file is due by its size or its age, and never while it is empty', () => {
  let nowMs = 1000;
  const due = (bytesMax: number, ageMsMax: number, bytes: number, ms: number): boolean => {
    nowMs = 1000;
    const rotation = new Rotation({ bytesMax, ageMsMax }, () => nowMs);
    rotation.opened({ size: 0, birthtimeMs: 0 });
    rotation.wrote(bytes);
    nowMs += ms;
    return rotation.isDue;
  };
  expect([due(10, 0, 9, 1e9), due(10, 0, 10, 0), due(0, 0, 1e9, 1e9)]).toEqual([false, true, false]);
  expect([due(0, 50, 1, 49), due(0, 50, 1, 50), due(0, 50, 0, 50)]).toEqual([false, true, false]);
});

it('a file that cannot be moved is due again ten minutes later', () => {
  let nowMs = 1000;
  const rotation = new Rotation({ bytesMax: 1, ageMsMax: 1 }, () => nowMs);
  rotation.wrote(1);
  rotation.postpone();
  rotation.opened({ size: 9, birthtimeMs: 1 });
  nowMs += 599_999;
  expect(rotation.isDue).toBe(false);
  nowMs += 1;
  expect(rotation.isDue).toBe(true);
});

it('a clock that was ahead keeps no file for as long', () => {
  let nowMs = 1e12;
  const rotation = new Rotation({ bytesMax: 0, ageMsMax: 50 }, () => nowMs);
  rotation.opened({ size: 9, birthtimeMs: nowMs });
  rotation.postpone();
  expect(rotation.isDue).toBe(false);
  nowMs -= 1e9;
  expect(rotation.isDue).toBe(true);
});

it('a file is moved beside itself, under a name that no other has', async () => {
  const path = join(folder, 'a.log');
  for (const text of ['one', 'two']) {
    await writeFile(path, text);
    await moveAside(path, 1_700_000_000_000);
  }
  for (const other of ['a-1.log', 'a-17000000000000000001.log', 'b-1700000000000000000.log', 'a.log'])
    await writeFile(join(folder, other), '');
  const archives = await archivesOf(path);
  expect(archives.map((archive) => archive.slice(folder.length + 1))).toEqual([
    'a-1700000000000000000.log',
    'a-1700000000000000001.log',
  ]);
  expect(await Promise.all(archives.map((archive) => readFile(archive, 'utf8')))).toEqual(['one', 'two']);
  expect(await readdir(folder)).toHaveLength(6);
});

it('finds a file and all that any program moved aside, and no other log', async () => {
  const own = ['b.log', 'b-1700000000000000000.log', 'b-20261224.log', 'b.log.1', 'b.1.log', 'b.log-20261224-13'];
  own.push('b.log.2.gz', 'b.log-2026-12-24.gz', 'b-1700000000000000001.log.gz');
  const others = ['b-2.log', 'bb.log', 'b.log.2.xz', 'b.log.old', 'b-20261224.txt', 'c.log'];
  for (const other of [...own, ...others]) await writeFile(join(folder, other), '');
  expect(await withRotated(join(folder, 'b.log'))).toEqual(
    expect.arrayContaining(own.map((name) => join(folder, name))),
  );
  expect(await withRotated(join(folder, 'b.log'))).toHaveLength(own.length);
});

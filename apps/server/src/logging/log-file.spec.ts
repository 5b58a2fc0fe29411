import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '@coffer/testing';
import { afterAll, expect, it } from '@jest/globals';
import { LogFile } from './log-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'coffer-log-'));
afterAll(() => rmSync(folder, { recursive: true }));

const never = { bytesMax: 0, ageMsMax: 0 };
const read = (path: string): string => readFileSync(join(folder, path), 'utf8');

it('takes lines in their order, for its owner alone, also where somebody moved it away', async () => {
  const file = new LogFile({ path: folder, rotation: never, archivesMax: 0 }, Date.now);
  for (const line of ['a\n', 'b\n']) file.write(line);
  await file.reopen();
  renameSync(join(folder, 'vault.log'), join(folder, 'away'));
  file.write('c\n');
  await file.reopen();
  expect([read('away'), read('vault.log')]).toEqual(['a\nb\n', 'c\n']);
  expect(statSync(join(folder, 'vault.log')).mode & 0o777).toBe(0o600);
});

it('is made anew without a signal where somebody removed it', async () => {
  const path = join(folder, 'removed.log');
  const file = new LogFile({ path, rotation: never, archivesMax: 0 }, Date.now);
  file.write('a\n');
  await until(() => read('removed.log') !== '');
  rmSync(path);
  file.write('b\n');
  await file.reopen();
  expect(read('removed.log')).toBe('b\n');
});

it('says how many lines it lacks as soon as it takes some again, behind the end of half a line', async () => {
  const path = join(folder, 'gap.log');
  const file = new LogFile({ path, rotation: never, archivesMax: 0 }, Date.now);
  file.onLost = (lines) => file.write(`lost ${String(lines)}\n`);
  rmSync(path);
  mkdirSync(path);
  for (const line of ['a\n', 'b\n']) file.write(line);
  await file.reopen();
  rmSync(path, { recursive: true });
  writeFileSync(path, 'hal');
  file.write('c\n');
  await file.reopen();
  expect(read('gap.log')).toBe('hal\nc\nlost 2\n');
});

it('counts the lines that find no room while the disk is slow', async () => {
  const file = new LogFile({ path: '/dev/null', rotation: never, archivesMax: 0 }, Date.now);
  const told: number[] = [];
  file.onLost = (lines) => void told.push(lines);
  for (const line of ['x'.repeat(5 << 20), 'a\n', 'b\n']) file.write(line);
  await file.reopen();
  expect(told).toEqual([2]);
});

it('makes room by size, and keeps as many older files as it may', async () => {
  const path = join(folder, 'small.log');
  let nowMs = 1_700_000_000_000;
  const file = new LogFile({ path, rotation: { bytesMax: 4, ageMsMax: 0 }, archivesMax: 2 }, () => nowMs++);
  for (const line of ['one\n', 'two\n', 'six\n', 'ten\n']) {
    file.write(line);
    await file.reopen();
  }
  const archives = readdirSync(folder).filter((name) => name.startsWith('small-'));
  expect(archives.sort().map(read)).toEqual(['two\n', 'six\n']);
  expect(read('small.log')).toBe('ten\n');
});

it('is written on where it cannot be moved, and tells once', async () => {
  // With a time in it the name is too long.
  const name = `${'x'.repeat(240)}.log`;
  const settings = { path: join(folder, name), rotation: { bytesMax: 1, ageMsMax: 0 }, archivesMax: 0 };
  const file = new LogFile(settings, Date.now);
  const told: unknown[] = [];
  file.onRotationFailure = (error) => void told.push(error);
  for (const line of ['a\n', 'b\n', 'c\n']) {
    file.write(line);
    await file.reopen();
  }
  expect(read(name)).toBe('a\nb\nc\n');
  expect(told).toEqual([expect.objectContaining({ code: 'ENAMETOOLONG' })]);
});

it('stays where it is no file of its own', async () => {
  symlinkSync('/dev/null', join(folder, 'null.log'));
  const settings = { path: join(folder, 'null.log'), rotation: { bytesMax: 1, ageMsMax: 0 }, archivesMax: 0 };
  const file = new LogFile(settings, Date.now);
  for (const line of ['a\n', 'b\n']) file.write(line);
  await file.reopen();
  file.write('c\n');
  await file.reopen();
  expect(readdirSync(folder).filter((name) => name.startsWith('null'))).toEqual(['null.log']);
});

it('is refused where it cannot be written, and a disk that fails later is told once (needs Linux: /dev/full)', async () => {
  expect(() => new LogFile({ path: join(folder, 'no/a.log'), rotation: never, archivesMax: 0 }, Date.now)).toThrow(
    'ENOENT',
  );
  const full = new LogFile({ path: '/dev/full', rotation: never, archivesMax: 0 }, Date.now);
  const told: unknown[] = [];
  full.onFailure = (error) => void told.push(error);
  for (const line of ['a\n', 'b\n']) {
    full.write(line);
    await full.reopen();
  }
  expect(told).toEqual([expect.objectContaining({ code: 'ENOSPC' })]);
});

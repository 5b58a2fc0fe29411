import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeFolders, makeFoldersSync } from './make-folders.ts';

describe.each([
  ['makeFolders', makeFolders],
  ['makeFoldersSync', (path: string, mode?: number) => Promise.resolve().then(() => makeFoldersSync(path, mode))],
])('%s', (_, make) => {
  let root: string;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'coffer-folders-'));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it('creates missing parents, and accepts a folder that exists', async () => {
    await Promise.all([make(join(root, 'a/b/c'), 0o700), make(join(root, 'a/b/c/'), 0o700)]);
    expect(['a', 'a/b/c'].map((path) => statSync(join(root, path)).mode & 0o777)).toEqual([0o700, 0o700]);
  });

  it('fails where a file is in the way', async () => {
    writeFileSync(join(root, 'a'), '');
    await expect(make(join(root, 'a'))).rejects.toMatchObject({ code: 'EEXIST' });
    await expect(make(join(root, 'a/b'))).rejects.toMatchObject({ code: 'ENOTDIR' });
  });

  it('fails where the file system takes no folders (needs Linux: /proc)', async () => {
    await expect(make('/proc/coffer/data')).rejects.toThrow('/proc');
  });
});

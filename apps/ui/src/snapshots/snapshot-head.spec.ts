import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readSnapshotHead } from './snapshot-head.ts';

describe('the head of a snapshot (needs Linux: GNU tar)', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'head-'));
    writeFileSync(join(folder, 'meta.json'), JSON.stringify({ Version: 1, Index: 4711 }));
    writeFileSync(join(folder, 'state.bin'), Buffer.alloc(3_000_000, 'x'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const packed = (...names: readonly string[]): Uint8Array<ArrayBuffer> => {
    execFileSync('tar', ['--format=ustar', '--mtime=@1766579400', '-czf', 'raft.snap', ...names], { cwd: folder });
    return new Uint8Array(readFileSync(join(folder, 'raft.snap')));
  };

  it('says when it was taken, and what it holds', async () => {
    const file = new Blob([packed('meta.json', 'state.bin')]);
    expect(await readSnapshotHead(file)).toEqual({ index: 4711, takenMs: 1_766_579_400_000 });
  });

  it('is missing from other files', async () => {
    const whole = packed('meta.json', 'state.bin');
    const others = [
      Buffer.from('no archive'),
      Buffer.alloc(0),
      whole.subarray(0, 40),
      packed('state.bin', 'meta.json'),
    ];
    for (const other of others)
      await expect(readSnapshotHead(new Blob([other]))).rejects.toThrow('This file is not a snapshot.');
  });
});

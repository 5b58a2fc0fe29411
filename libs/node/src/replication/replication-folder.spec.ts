import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { systemClock, systemRandom } from '@coffer/kernel';
import { ReplicationFolder } from './replication-folder.ts';

it('keeps no snapshot that would fill the disk', async () => {
  const path = await mkdtemp(join(tmpdir(), 'coffer-replication-'));
  try {
    const folder = new ReplicationFolder(path, { clock: systemClock, random: systemRandom });
    const kept = await folder.keep(Readable.from([Uint8Array.of(1)]));
    const huge = Object.defineProperty(Uint8Array.of(1), 'length', { value: Infinity });
    await expect(folder.keep(Readable.from([huge]))).rejects.toThrow('the disk is too full for a snapshot');
    expect(await readdir(path)).toEqual([basename(kept)]);
  } finally {
    await rm(path, { recursive: true });
  }
});

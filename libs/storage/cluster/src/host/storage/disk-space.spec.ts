import { mkdtemp, open, rm, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLog } from '@coffer/kernel';
import { DiskSpace } from './disk-space.ts';

const FILE_BYTES = 100e9;

/** The report of a node whose reserve would be free without one large, sparse file. */
async function reportWith(name: string) {
  const path = await mkdtemp(join(tmpdir(), 'coffer-space-'));
  try {
    const file = await open(join(path, name), 'w');
    await file.truncate(FILE_BYTES);
    await file.close();
    const { bavail, bsize } = await statfs(path);
    const reserveBytes = bavail * bsize + FILE_BYTES / 2;
    const space = new DiskSpace({ path, reserveBytes, log: silentLog, writtenBytes: () => 0 });
    await space.measure();
    return space.report();
  } finally {
    await rm(path, { recursive: true });
  }
}

describe('DiskSpace', () => {
  it.each(['000005.ldb', '000006.log'])("counts %s as the node's own data", async (name) => {
    expect((await reportWith(name))?.isFilledByOthers).toBe(false);
  });

  it.each(['audit.log', 'backup.snap', 'core'])('counts %s in the storage directory as another file', async (name) => {
    expect((await reportWith(name))?.isFilledByOthers).toBe(true);
  });
});

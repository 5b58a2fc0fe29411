import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PROGRAM, VERSION_FILE, checkVersion } from './version-guard.ts';

it('does not treat an unreadable version file as a missing one', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'coffer-version-'));
  try {
    expect(await checkVersion(folder, PROGRAM)).toBeUndefined();
    await mkdir(join(folder, VERSION_FILE));
    await expect(checkVersion(folder, PROGRAM)).rejects.toMatchObject({ code: 'disk', cause: { code: 'EISDIR' } });
  } finally {
    await rm(folder, { recursive: true });
  }
});

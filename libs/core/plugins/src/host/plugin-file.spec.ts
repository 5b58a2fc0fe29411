import { createHash } from 'node:crypto';
import { chmodSync, mkdtempSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PluginFileCheck } from '@coffer/core-api';
import { PluginFile } from './plugin-file.ts';

let directory: string;
let path: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'plugin-file-'));
  path = join(directory, 'plugin');
  writeFileSync(path, 'program', { mode: 0o755 });
});
afterEach(() => rmSync(directory, { recursive: true }));

const check = async (fileCheck?: PluginFileCheck): Promise<void> =>
  (await PluginFile.open({ directory, fileCheck }, 'plugin')).handle.close();

it('checks owner and mode only where that is configured', async () => {
  const { uid } = statSync(path);
  await check({});
  await expect(check({ uid: uid + 1 })).rejects.toThrow('plugin_file_uid');
  chmodSync(path, 0o775);
  await check();
  await expect(check({})).rejects.toThrow('plugin_file_permissions');
  await expect(check({ mode: 0o757 })).rejects.toThrow('plugin_file_permissions');
  await check({ uid, mode: 0o775 });
});

it('hashes the file that it has opened, not the one that has its path later', async () => {
  const file = await PluginFile.open({ directory }, 'plugin');
  writeFileSync(`${path}.next`, 'another', { mode: 0o755 });
  renameSync(`${path}.next`, path);
  await expect(file.verify(createHash('sha256').update('another').digest('hex'))).rejects.toThrow('checksums');
  await file.handle.close();
});

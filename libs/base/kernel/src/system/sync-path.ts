import { open, stat } from 'node:fs/promises';
import { isWindows } from './windows.ts';

/** Makes a file's contents, or a directory's entries, durable. @throws NodeJS.ErrnoException */
export async function syncPath(path: string): Promise<void> {
  // Windows flushes only files, and only through a writable handle.
  if (isWindows && (await stat(path)).isDirectory()) return;
  const file = await open(path, isWindows ? 'r+' : 'r');
  await file.sync().finally(() => file.close());
}

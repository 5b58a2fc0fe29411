import { existsSync, statSync } from 'node:fs';
import type { StorageConfig } from '@coffer/config';
import { StorageError } from '@coffer/storage';

/**
 * Root becomes the owner of the storage's folder for the rest of the process. Files that root made there would lock the
 * server out of its own data, and root would follow links that the server's user may have put there.
 *
 * @throws StorageError `conflict` where two folders belong to different users
 */
export function workAsOwner(ends: readonly StorageConfig[]): void {
  if (process.geteuid?.() !== 0) return;
  const owners = ends
    .flatMap((end) => (end.kind === 'raft' && existsSync(end.path) ? [statSync(end.path)] : []))
    .filter(({ uid }) => uid !== 0);
  const [owner] = owners;
  if (!owner) return;
  if (owners.some(({ uid }) => uid !== owner.uid))
    throw new StorageError('conflict', 'the source and destination directories must have the same owner');
  process.setgroups?.([owner.gid]);
  process.setgid?.(owner.gid);
  process.setuid?.(owner.uid);
}

import { lstatSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { devNull } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { isWindows } from './windows.ts';

/** `other` is any other device or file descriptor, a FIFO or a socket. */
export type SpecialFile = 'null' | 'stdout' | 'stderr' | 'other';

/** Node would create regular files of these names. */
const WINDOWS_NAMES: ReadonlyMap<string, SpecialFile> = new Map([
  ['nul', 'null'],
  [devNull, 'null'],
  ['/dev/null', 'null'],
  ['/dev/stdout', 'stdout'],
  ['/dev/stderr', 'stderr'],
]);

/** As in Linux. */
const SYMLINKS_MAX = 40;
const DESCRIPTOR = /^\/(?:dev|proc\/(\d+)(?:\/task\/\d+)?)\/fd\/(\d+)$/;

/**
 * The special file that a path leads to, which must not be replaced or removed. `/dev/stdout` is one even if it is
 * redirected to a regular file. Another user's symlink counts only if it leads to the null device: it could divert a
 * secret.
 *
 * @returns undefined for a regular file, a directory, or nothing
 * @throws NodeJS.ErrnoException
 */
export function specialFileAt(path: string, symlinksLeft = SYMLINKS_MAX): SpecialFile | undefined {
  if (isWindows && WINDOWS_NAMES.has(path.toLowerCase())) return WINDOWS_NAMES.get(path.toLowerCase());
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (!found || found.isDirectory() || symlinksLeft === 0) return undefined;
  const absolute = join(realpathSync.native(dirname(path)), basename(path));
  // Also by its name: another program may have replaced the device.
  if (absolute === devNull || isNullDevice(found)) return 'null';
  const [, pid = process.pid, descriptor] = DESCRIPTOR.exec(absolute) ?? [];
  if (Number(pid) === process.pid && descriptor === '1') return 'stdout';
  if (Number(pid) === process.pid && descriptor === '2') return 'stderr';
  if (descriptor !== undefined) return 'other';
  if (!found.isSymbolicLink()) return found.isFile() ? undefined : 'other';
  const target = specialFileAt(resolve(dirname(absolute), readlinkSync(path)), symlinksLeft - 1);
  return target === 'null' || [0, process.geteuid?.()].includes(found.uid) ? target : undefined;
}

const isNullDevice = (found: Stats): boolean => found.isCharacterDevice() && found.rdev === statSync(devNull).rdev;

/**
 * Precedes the replacement of a file. The null device discards the contents, and a standard stream gets them.
 *
 * @returns false if the path is no special file: the caller then writes it
 * @throws NodeJS.ErrnoException for other special files: a write could block, and no mode would protect it
 */
export function writeIfSpecial(path: string, contents: string | Uint8Array): boolean {
  const special = specialFileAt(path);
  if (special === 'other') {
    const message = `${path} is a special file: expected a regular file, /dev/null, /dev/stdout or /dev/stderr`;
    throw Object.assign(new Error(message), { code: 'EINVAL', syscall: 'open', path });
  }
  if (special === 'stdout' || special === 'stderr') process[special].write(contents);
  return special !== undefined;
}

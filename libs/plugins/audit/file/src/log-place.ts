import { lstat, realpath } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { badRequest } from '@coffer/sdk';
import type { AuditDeviceContext, ReservedFolder } from '@coffer/sdk';
import { namesBelow, withoutLinks } from './log-folder.ts';

/**
 * Which names a log file may have, for operators; `docs/operations/audit.md` says the same. Programs take files of
 * other names for scripts, keys or settings of their own: those of shells and of cron have no such ending, and
 * `peers.json` no such word.
 */
export const LOG_NAME_RULE =
  'a file name that ends with .log or .jsonl, or that contains audit, vault or coffer and ends with .json or .txt; ' +
  'a rotation number or date may follow. It must begin with a letter or digit, and contain only those and . _ - + @ : characters. ' +
  'Only digits before .log are not allowed, because databases use such names';

const LOG_NAME =
  /^(?!\d+\.log\b)[a-z\d][\w.@+:-]*\.(?:log|jsonl|(?:json|txt)(?<=(?:audit|vault|coffer).*))(?:[.-]\d[\d.:T_-]*)?$/i;
/** Folders of settings, and those whose files are all read and run: `.ssh`, `profile.d`, `cron.d`. */
const SETTINGS_FOLDER = /^\.|\.d$/i;
/** The server empties directories of its own in the data directory. None of them has such a name. */
const LOG_FOLDER = /audit|logs?$/i;
const SHARED_DISK =
  "the audit file is in the server's data directory: if it fills the disk, the node stops storing data. " +
  'Rotate and remove old files, and save them before you empty the directory, or use another disk';

/**
 * Where the lines of a device go: a path without links, whose folder may be missing. Who may enable a device names a
 * file, and lines in the wrong file are a way to run code (CVE-2025-6000).
 *
 * @throws RequestError where the file must not lie; NodeJS.ErrnoException where that cannot be found out
 */
export async function placeOf(path: string, context: AuditDeviceContext): Promise<string> {
  const { logFolders, reservedFolders = [], standing, log, warn } = context;
  const asked = resolve(path);
  const folders = [...new Set(await Promise.all(logFolders.map(withoutLinks)))];
  const reserved = await Promise.all(
    reservedFolders.map(async (folder) => ({ ...folder, path: await withoutLinks(folder.path) })),
  );
  const place = join(await withoutLinks(dirname(asked)), basename(asked));
  // Before anybody looks at the file: a refusal must not tell what lies elsewhere.
  if (standing === 'new') refuse(path, offenceOf(place, folders, reserved));
  const isLink = await leadsOn(place);
  if (isLink && standing !== 'older')
    throw badRequest(`file_path "${path}" is a symbolic link: use the path of its target`);
  const real = isLink ? await realpath(place) : place;
  const offence = offenceOf(real, folders, reserved);
  if (offence === undefined) {
    if (reserved.some((folder) => folder.purpose === 'data' && namesBelow(folder.path, real))) warn?.(SHARED_DISK);
    return real;
  }
  // A device that was judged good leads elsewhere now: somebody changed a folder on the way into a link.
  const wasGood = offenceOf(asked, logFolders, [...reservedFolders, ...reserved]) === undefined;
  if (standing === 'kept' && wasGood) refuse(path, offence);
  log.warn('audit file location is not allowed for new devices; enable a device elsewhere, then disable this one', {
    path,
    offence,
  });
  return real;
}

function refuse(path: string, offence: string | undefined): void {
  if (offence !== undefined) throw badRequest(`file_path "${path}": ${offence}`);
}

async function leadsOn(place: string): Promise<boolean> {
  try {
    return (await lstat(place)).isSymbolicLink();
  } catch (error) {
    if (typeof error === 'object' && error !== null && 'code' in error && error.code === 'ENOENT') return false;
    throw error;
  }
}

/** `LOG_NAME` excludes the names of the database's files, so the data directory itself is free. */
function isReserved(place: string, { path, purpose, isShallow }: ReservedFolder): boolean {
  const [first = '', ...below] = namesBelow(path, place) ?? [];
  if (purpose === 'data') return below.length > 0 && !LOG_FOLDER.test(first);
  return first !== '' && (!isShallow || below.length === 0);
}

/** What is wrong with the place of a file, for the operator; undefined: nothing. */
function offenceOf(place: string, folders: readonly string[], reserved: readonly ReservedFolder[]): string | undefined {
  if (folders.length === 0) return 'audit_log_folders in the server configuration lists no directory';
  const inside = folders.flatMap((folder) => [namesBelow(folder, place) ?? []]).filter(({ length }) => length > 0);
  if (inside.length === 0)
    return `expected a file under ${folders.join(' or ')}; set audit_log_folders in the server configuration to allow other directories`;
  const own = reserved.find((folder) => isReserved(place, folder));
  if (own?.purpose === 'data')
    return "expected a file directly in the server's data directory, in its subdirectory audit or logs, or outside it";
  if (own) return `expected a file outside the server's ${own.purpose} directory`;
  const isFine = inside.some((names) => !names.slice(0, -1).some((name) => SETTINGS_FOLDER.test(name)));
  if (!isFine) return 'expected no directory in the path that begins with a dot or ends with ".d"';
  return LOG_NAME.test(basename(place)) ? undefined : `expected ${LOG_NAME_RULE}`;
}

import { mkdir, realpath } from 'node:fs/promises';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { invalidField } from '@coffer/sdk';

/** A folder of which some may not be there yet. */
interface FoundFolder {
  /** What is there of it, without links. */
  readonly there: string;
  /** The names of the others, from above. */
  readonly missing: readonly string[];
}

const codeOf = (error: unknown): unknown =>
  typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined;

/** A folder that cannot be looked at counts as missing. @throws NodeJS.ErrnoException `ENAMETOOLONG` */
async function find(folder: string): Promise<FoundFolder> {
  try {
    return { there: await realpath(folder), missing: [] };
  } catch (error) {
    const above = dirname(folder);
    if (above === folder || codeOf(error) === 'ENAMETOOLONG') throw error;
    const { there, missing } = await find(above);
    return { there, missing: [...missing, basename(folder)] };
  }
}

/** The path of a folder without links, also of one that is not there. @throws NodeJS.ErrnoException `ENAMETOOLONG` */
export async function withoutLinks(folder: string): Promise<string> {
  const { there, missing } = await find(resolve(folder));
  return join(there, ...missing);
}

/** The names on the way from a folder to a path below it; undefined: it is not below. */
export function namesBelow(folder: string, path: string): readonly string[] | undefined {
  const prefix = folder.endsWith(sep) ? folder : folder + sep;
  return path.startsWith(prefix) ? path.slice(prefix.length).split(sep) : undefined;
}

/** With white space or a quote in a folder's name, a job that tidies old logs may delete other files. */
const PLAIN_NAME = /^[\w.@+:-]+$/;

/**
 * Makes what is missing of a folder below one of `logFolders`, for this user alone. No link is followed.
 *
 * @param folder a path without links
 * @throws RequestError where nothing may be made; NodeJS.ErrnoException where it cannot be
 */
export async function makeFolder(folder: string, logFolders: readonly string[]): Promise<void> {
  const { there, missing } = await find(folder);
  if (missing.length === 0) return;
  const allowed = await Promise.all(logFolders.map(withoutLinks));
  if (!allowed.some((above) => above === there || namesBelow(above, there)))
    throw invalidField(
      'file_path',
      `the directory "${folder}" does not exist: create it. The server creates directories only under audit_log_folders`,
    );
  if (!missing.every((name) => PLAIN_NAME.test(name)))
    throw invalidField('file_path', 'the name of a new directory may contain only letters, digits and . _ - + @ :');
  let made = there;
  for (const name of missing) {
    made = join(made, name);
    await makeOne(made);
    // Also where a folder above became one meanwhile.
    if ((await find(made)).there !== made) throw invalidField('file_path', `"${made}" is a symbolic link`);
  }
}

async function makeOne(folder: string): Promise<void> {
  try {
    await mkdir(folder, { mode: 0o700 });
  } catch (error) {
    // Another node on this machine may have been faster.
    if (codeOf(error) !== 'EEXIST') throw error;
  }
}

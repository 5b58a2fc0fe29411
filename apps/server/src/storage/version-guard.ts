import { open, readFile, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { SerialQueue, syncPath } from '@coffer/kernel';
import { COFFER_VERSION, DATA_FORMAT } from '@coffer/node/version';
import { StorageError } from '@coffer/storage';

/** A program, as far as it matters to what it can read. */
export interface ProgramVersion {
  /** Numbers with dots, `0.1.0`. */
  readonly version: string;
  /** The newest form of data that it reads and writes. */
  readonly format: number;
}

/** This program. */
export const PROGRAM: ProgramVersion = { version: COFFER_VERSION, format: DATA_FORMAT };

/** Beside the database: the newest data format that has reached it, and the release that stored it. */
export const VERSION_FILE = 'version.json';

/** The log and a snapshot may bring a format at the same time. */
const marking = new SerialQueue();

/**
 * Durably keeps releases that do not read a format from a directory. A mark is never lowered: the log may still hold
 * data of the newer format after a restore.
 *
 * @throws StorageError `disk`, or `corrupt` for a mark that cannot be read
 */
export function markDirectory(folder: string, format: number): Promise<void> {
  const path = join(folder, VERSION_FILE);
  return marking.take(async () => {
    const marked = await readRecord(path);
    if (marked && marked.format >= format) return;
    await writeWhole(path, `${JSON.stringify({ version: PROGRAM.version, format })}\n`);
  });
}

/**
 * Before the data is opened: refuses a program that is too old for it.
 *
 * @throws StorageError `disk` for a downgrade that cannot work, `corrupt` for a mark that cannot be read
 */
export async function checkVersion(folder: string, program: ProgramVersion): Promise<void> {
  const newest = await readRecord(join(folder, VERSION_FILE));
  refuseDowngrade(newest, program, `in ${folder} was last used`, 'snapshot');
}

/**
 * @param which data, and how it was last touched: `in this database was last written`
 * @param copy what there may be of the older data
 * @throws StorageError `disk` where the data has a later form than the program can read
 */
export function refuseDowngrade(
  newest: ProgramVersion | undefined,
  program: ProgramVersion,
  which: string,
  copy: 'snapshot' | 'backup',
): void {
  if (newest === undefined || newest.format <= program.format) return;
  throw new StorageError(
    'disk',
    `the data ${which} by Coffer ${newest.version} (format ${String(newest.format)}), and this is ` +
      `Coffer ${program.version}, which reads formats up to ${String(program.format)}: cannot downgrade. ` +
      `Start Coffer ${newest.version} or later, or restore a ${copy} of the older version`,
  );
}

/** The format that a directory is marked for, if any. @throws StorageError */
export const markedFormatOf = async (folder: string): Promise<number | undefined> =>
  (await readRecord(join(folder, VERSION_FILE)))?.format;

async function readRecord(path: string): Promise<ProgramVersion | undefined> {
  let text: string;
  try {
    text = await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new StorageError('disk', `${path} cannot be read`, { cause: error });
  }
  return parseProgramVersion(text, path);
}

/** Reads a record of a program. @param where it stands @throws StorageError `corrupt` for what is none */
export function parseProgramVersion(text: string, where: string): ProgramVersion {
  try {
    const { version, format } = (JSON.parse(text) ?? {}) as Partial<ProgramVersion>;
    if (typeof version === 'string' && typeof format === 'number' && Number.isSafeInteger(format))
      return { version, format };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new StorageError(
    'corrupt',
    `${where} is corrupt: expected {"version": "…", "format": …} of the newest release that used this data`,
  );
}

/** Whole or not at all: to a file of its own first. @throws StorageError `disk` */
export async function writeWhole(path: string, text: string): Promise<void> {
  const next = `${path}.new`;
  try {
    await rm(next, { force: true });
    const file = await open(next, 'wx', 0o600);
    try {
      await file.writeFile(text);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(next, path);
    await syncPath(dirname(path));
  } catch (cause) {
    throw new StorageError('disk', `${path} cannot be written`, { cause });
  }
}

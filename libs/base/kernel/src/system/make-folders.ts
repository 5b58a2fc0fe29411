import { mkdirSync, statSync } from 'node:fs';
import { mkdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

/*
 * Node's own `mkdir` with `recursive` never returns where a parent exists and creating the child still fails with
 * ENOENT, as in /proc or in a working directory that was deleted. Here each folder is tried twice at most.
 */

const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

/** For the root of a drive, Windows reports EPERM. */
const exists = (path: string, error: unknown): boolean =>
  codeOf(error) === 'EEXIST' || (codeOf(error) === 'EPERM' && dirname(path) === path);

/** As `mkdir -p`. @param mode of each folder that is created @throws NodeJS.ErrnoException */
export async function makeFolders(path: string, mode = 0o777): Promise<void> {
  const make = (): Promise<void> =>
    mkdir(path, { mode }).catch(async (error: unknown) => {
      if (!exists(path, error) || !(await stat(path)).isDirectory()) throw error;
    });
  try {
    await make();
  } catch (error) {
    if (codeOf(error) !== 'ENOENT' || dirname(path) === path) throw error;
    await makeFolders(dirname(path), mode);
    await make();
  }
}

/** As `makeFolders`. @throws NodeJS.ErrnoException */
export function makeFoldersSync(path: string, mode = 0o777): void {
  const make = (): void => {
    try {
      mkdirSync(path, { mode });
    } catch (error) {
      if (!exists(path, error) || !statSync(path).isDirectory()) throw error;
    }
  };
  try {
    make();
  } catch (error) {
    if (codeOf(error) !== 'ENOENT' || dirname(path) === path) throw error;
    makeFoldersSync(dirname(path), mode);
    make();
  }
}

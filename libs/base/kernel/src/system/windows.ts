import { join } from 'node:path';

export const isWindows = process.platform === 'win32';

/** @param feature in the plural, such as "Unix sockets" @throws NodeJS.ErrnoException `ENOTSUP` on Windows */
export function rejectOnWindows(feature: string, syscall: string): void {
  if (isWindows)
    throw Object.assign(new Error(`${feature} are not supported on Windows`), { code: 'ENOTSUP', syscall });
}

/** A program of the operating system. By its name alone, Windows would prefer one in the working directory. */
export const systemProgram = (name: string): string =>
  isWindows ? join(process.env.SystemRoot ?? 'C:\\Windows', 'System32', `${name}.exe`) : name;

/** The mode to give a file. Windows has only a read-only attribute, with which the file could not be replaced. */
export const effectiveMode = (mode: number): number => (isWindows ? 0o666 : mode);

import { existsSync, lstatSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Environment } from '../http-flags.ts';
import { codeOf } from '../key-values.ts';

export const PROJECT_FILE = '.coffer.json';

const WORLD_WRITABLE = 0o002;

/** The path of the project file: that of `COFFER_PROJECT`, or the nearest in the working directory or above it. */
export function findProjectFile(env: Environment, start: string | undefined = workingDirectory()): string | undefined {
  if (env.COFFER_PROJECT) return env.COFFER_PROJECT === 'off' ? undefined : resolve(env.COFFER_PROJECT);
  if (start === undefined) return undefined;
  for (let directory = start; ; directory = dirname(directory)) {
    const file = join(directory, PROJECT_FILE);
    if (existsSync(file) && !isUntrusted(file)) return file;
    if (directory === dirname(directory)) return undefined;
  }
}

/** Another user's file in a directory such as `/tmp`. */
function isUntrusted(file: string): boolean {
  const user = process.getuid?.();
  const { uid: owner } = lstatSync(file);
  return user !== undefined && ![user, 0].includes(owner) && (statSync(dirname(file)).mode & WORLD_WRITABLE) !== 0;
}

/** Undefined if it has been deleted. */
function workingDirectory(): string | undefined {
  try {
    return process.cwd();
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
}

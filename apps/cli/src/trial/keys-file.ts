import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { InvalidJsonError, parseJsonFile, readFailureOf, readTextFile } from '@coffer/kernel';
import { StartError, short } from './start-error.ts';

/** The contents of a trial cluster's `init.json`. */
export interface Keys {
  readonly keys_base64: readonly string[];
  readonly root_token: string;
  /** From before a rekey: older snapshots still need them. */
  readonly former_keys_base64?: readonly string[];
}

/** Never advises deleting data: the cause may be another than it seems. */
export const startOverAdvice = (folder: string): string =>
  `To start a new cluster, use another directory (--data=DIR) or move ${short(folder)} away. Nothing was changed.`;

/** What to do about a missing or damaged file. */
export const restoreAdvice = (file: string): string =>
  'The data cannot be read without the unseal key. Restore the file, or write it in this form:\n' +
  `  {"keys_base64": ["KEY SHARE", …], "root_token": "TOKEN"}\n${startOverAdvice(dirname(file))}`;

function isKeys(value: unknown): value is Keys {
  const { root_token: token, keys_base64: shares } = (value ?? {}) as Record<string, unknown>;
  return typeof token === 'string' && Array.isArray(shares) && shares.every((share) => typeof share === 'string');
}

/** @returns undefined if there is no such file. @throws StartError */
export function readKeys(file: string): Keys | undefined {
  if (!existsSync(file)) return undefined;
  const reject = (why: string): StartError => new StartError(`${short(file)} ${why}. ${restoreAdvice(file)}`);
  let keys: unknown;
  try {
    keys = parseJsonFile(readTextFile(file));
  } catch (error) {
    throw reject(error instanceof InvalidJsonError ? `is ${error.reason}` : `cannot be read (${readFailureOf(error)})`);
  }
  if (!isKeys(keys)) throw reject('lacks "keys_base64" or "root_token"');
  return keys;
}

/** Atomically, and never readable to other users. */
export function writeKeys(file: string, keys: Keys): void {
  const fresh = `${file}.${String(process.pid)}.new`;
  writeFileSync(fresh, `${JSON.stringify(keys, undefined, 2)}\n`, { mode: 0o600, flag: 'wx' });
  renameSync(fresh, file);
}

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { readFailureOf, readTextFile, writeIfSpecial } from '@coffer/kernel';
import { SetupError } from './http-flags.ts';
import { codeOf } from './key-values.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** Where the token of the last login is kept. */
export interface TokenHelper {
  /** @throws SetupError if the place cannot be read */
  get(): string | undefined;
  /** @throws StoreError if the place cannot be written */
  store(token: string): void;
}

/** The token could not be kept. */
export class StoreError extends Error {
  override readonly name = 'StoreError';
}

/** Looks for the helper once, and only if it is asked for. */
export function lazyTokenHelper(env: Environment): () => Promise<TokenHelper> {
  let found: Promise<TokenHelper> | undefined;
  return () => (found ??= tokenHelper(env));
}

const DEFAULT_CONFIG = '.vault';

/** Where `login` leaves a token, unless there is another helper. */
export const tokenFile = (): string => join(homedir(), '.vault-token');

/**
 * The program that `token_helper` in `~/.vault` (or `COFFER_CONFIG_PATH`, `VAULT_CONFIG_PATH`) names, else the file
 * `~/.vault-token`.
 *
 * @throws SetupError if the configuration is wrong
 */
export async function tokenHelper(env: Environment): Promise<TokenHelper> {
  const program = await helperProgram(env);
  return program === undefined ? fileHelper(tokenFile()) : externalHelper(program, env);
}

/** The value of `token_helper`. @throws SetupError */
export async function helperProgram(env: Environment): Promise<string | undefined> {
  const given = env.COFFER_CONFIG_PATH || env.VAULT_CONFIG_PATH;
  const path = given || join(homedir(), DEFAULT_CONFIG);
  if (!existsSync(path)) return undefined;
  const { ConfigError, decodeHcl, parseHclOrJson } = await import('@coffer/config');
  try {
    const { items } = parseHclOrJson(decodeHcl(readFileSync(path), path), path);
    const unknown = items.find(({ key }) => key !== 'token_helper');
    if (unknown)
      throw new SetupError(
        `failed to get token helper: error loading config file at ${path}: invalid key: ${unknown.key}`,
      );
    const value = items.at(-1)?.value;
    if (value === undefined) return undefined;
    if (value.kind !== 'string')
      throw new SetupError(
        `failed to get token helper: error loading config file at ${path}: token_helper must be a string`,
      );
    return value.value === '' ? undefined : value.value;
  } catch (error) {
    if (error instanceof ConfigError)
      throw new SetupError(`failed to get token helper: error loading config file: ${error.message}`);
    if (error instanceof SetupError) throw error;
    throw new SetupError(`failed to get token helper: open ${path}: ${readFailureOf(error)}`);
  }
}

/** A file for its owner alone; replaced as a whole, so that a crash leaves the old token or the new one. */
export function fileHelper(path: string): TokenHelper {
  return {
    get() {
      try {
        return readTextFile(path).trim() || undefined;
      } catch (error) {
        if (codeOf(error) === 'ENOENT') return undefined;
        throw new SetupError(`failed to get token from token helper: open ${path}: ${readFailureOf(error)}`);
      }
    },
    store(token) {
      const temporary = `${path}.${String(process.pid)}.tmp`;
      try {
        if (writeIfSpecial(path, token)) return;
        writeFileSync(temporary, token, { mode: 0o600, flag: 'wx' });
        renameSync(temporary, path);
      } catch (error) {
        rmSync(temporary, { force: true });
        throw new StoreError(`${path}: ${readFailureOf(error)}`);
      }
    },
  };
}

/** A program that is told `get`, or `store` with the token on its standard input. */
export function externalHelper(program: string, env: Environment): TokenHelper {
  const command = process.platform === 'win32' ? `"${resolve(program)}"` : resolve(program);
  const run = (operation: 'get' | 'store', input?: string): string => {
    const { status, stdout, stderr, error } = spawnSync(`${command} ${operation}`, {
      shell: true,
      env: env as NodeJS.ProcessEnv,
      encoding: 'utf8',
      ...(input === undefined ? {} : { input }),
    });
    if (error || status !== 0)
      throw operation === 'get'
        ? new SetupError(`failed to get token from token helper: ${error?.message ?? stderr.trim()}`)
        : new StoreError(error?.message ?? stderr.trim());
    return stdout;
  };
  return {
    get: () => run('get').trim() || undefined,
    store: (token) => void run('store', token),
  };
}

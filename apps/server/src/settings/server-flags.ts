import { isIP } from 'node:net';
import { LOG_LEVELS, parseDurationSeconds } from '@coffer/kernel';
import type { LogLevel } from '@coffer/kernel';
import type { RotationMembers } from '../logging/log-file.ts';

/** What `coffer server` was called with. */
export interface ServerFlags {
  readonly configPaths: readonly string[];
  readonly dev: boolean;
  readonly devRootTokenId: string | undefined;
  readonly devListenAddress: string;
  readonly devTls: boolean;
  readonly devTlsCertDir: string | undefined;
  /** More DNS names and IP addresses for the certificate of `-dev-tls`. */
  readonly devTlsSans: readonly string[];
  readonly devNoStoreToken: boolean;
  readonly devNoKv: boolean;
  readonly devKvV1: boolean;
  /** A folder for the data of a development server. */
  readonly devData: string | undefined;
  readonly devPluginDir?: string | undefined;
  readonly logLevel: LogLevel | undefined;
  readonly logFormat: 'standard' | 'json' | undefined;
  readonly logFile: string | undefined;
  /** Those of `-log-rotate-…` that were given. */
  readonly logRotation: RotationMembers;
  /** Check the configuration and end. */
  readonly test: boolean;
  /** Serve nothing but `sys/raw`, for repairs. */
  readonly recovery: boolean;
}

/** A flag that does not fit. */
export class FlagError extends Error {
  override readonly name = 'FlagError';
}

const BOOLEANS = new Set(['dev', 'dev-tls', 'dev-no-store-token', 'dev-no-kv', 'dev-kv-v1', 'test', 'recovery']);
const TEXTS = new Set([
  'config',
  'dev-root-token-id',
  'dev-listen-address',
  'dev-tls-cert-dir',
  'dev-tls-san',
  'dev-data',
  'dev-plugin-dir',
  'log-level',
  'log-format',
  'log-file',
  'log-rotate-bytes',
  'log-rotate-duration',
  'log-rotate-max-files',
]);
/** Flags of Vault's servers that this one does not have, and what to do without them. Who sets them relies on them. */
const MISSING = new Map([
  ['combine-logs', 'redirect standard error to standard output instead'],
  ['exit-on-core-shutdown', 'a server that cannot serve keeps running, and sys/health reports why'],
  ['experiment', 'there are no experimental features, and events are always on'],
  ['pprof-dump-dir', 'read profiles from sys/pprof'],
  ['dev-cluster-json', 'a development server is one node; "coffer trial-cluster" starts three'],
  ['dev-ha', 'a development server is one node; "coffer trial-cluster" starts three'],
  ['dev-three-node', 'a development server is one node; "coffer trial-cluster" starts three'],
]);

/** Reads flags as Go's package does: `-x`, `--x`, `-x=y`, `-x y`. @throws FlagError */
export function parseServerFlags(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): ServerFlags {
  const texts = new Map<string, string[]>();
  const booleans = new Map<string, boolean>();
  for (let at = 0; at < argv.length; at++) {
    const [, name = '', given] = /^--?([^=]+)(?:=([^]*))?$/.exec(argv[at] ?? '') ?? [];
    if (BOOLEANS.has(name)) booleans.set(name, given === undefined || given === 'true' || given === '1');
    else if (TEXTS.has(name)) {
      const value = given ?? argv[++at];
      if (value === undefined) throw new FlagError(`flag needs an argument: -${name}`);
      texts.set(name, [...(texts.get(name) ?? []), value]);
    } else if (MISSING.has(name)) throw new FlagError(`the flag -${name} is not supported: ${MISSING.get(name) ?? ''}`);
    else
      throw new FlagError(
        name === ''
          ? `Too many arguments (expected 0, got ${String(argv.length - at)})`
          : `flag provided but not defined: -${name}`,
      );
  }
  const text = (name: string): string | undefined => texts.get(name)?.at(-1);
  const is = (name: string): boolean => booleans.get(name) ?? false;
  const dev = is('dev') || is('dev-tls');
  if (dev && is('recovery'))
    throw new FlagError('-recovery cannot be used with -dev: expected -config=FILE-OR-DIRECTORY');
  return {
    configPaths: texts.get('config') ?? [],
    dev,
    devRootTokenId: text('dev-root-token-id') ?? env.VAULT_DEV_ROOT_TOKEN_ID ?? env.COFFER_DEV_ROOT_TOKEN_ID,
    devListenAddress:
      text('dev-listen-address') ?? env.COFFER_DEV_LISTEN_ADDRESS ?? env.VAULT_DEV_LISTEN_ADDRESS ?? '127.0.0.1:8200',
    devTls: is('dev-tls'),
    devTlsCertDir: text('dev-tls-cert-dir'),
    devTlsSans: (texts.get('dev-tls-san') ?? []).map(sanOf),
    devNoStoreToken: is('dev-no-store-token'),
    devNoKv: is('dev-no-kv'),
    devKvV1: is('dev-kv-v1'),
    devData: text('dev-data'),
    devPluginDir: text('dev-plugin-dir'),
    logLevel: levelOf(text('log-level') ?? env.COFFER_LOG_LEVEL ?? env.VAULT_LOG_LEVEL),
    logFormat: formatOf(text('log-format') ?? env.COFFER_LOG_FORMAT ?? env.VAULT_LOG_FORMAT),
    logFile: text('log-file') || env.COFFER_LOG_FILE || env.VAULT_LOG_FILE || undefined,
    logRotation: rotationOf(text),
    test: is('test'),
    recovery: is('recovery'),
  };
}

function sanOf(text: string): string {
  if (isIP(text) === 0 && !/^(\*\.)?[\w-]+(\.[\w-]+)*$/.test(text))
    throw new FlagError(`-dev-tls-san: expected a DNS name or an IP address, got "${text}"`);
  return text;
}

function rotationOf(text: (name: string) => string | undefined): RotationMembers {
  const read = (name: string, expected: string, parse: (given: string) => number | undefined): number | undefined => {
    const given = text(name);
    if (given === undefined) return undefined;
    const value = parse(given);
    if (value === undefined) throw new FlagError(`-${name}: expected ${expected}, got "${given}"`);
    return value;
  };
  const count = (given: string): number | undefined => (/^\d{1,15}$/.test(given) ? Number(given) : undefined);
  const bytes = read('log-rotate-bytes', 'a number of bytes', count);
  const seconds = read('log-rotate-duration', 'a duration such as 24h', (given) =>
    given.startsWith('-') ? undefined : parseDurationSeconds(given),
  );
  const files = read('log-rotate-max-files', 'a number, or -1', (given) => (given === '-1' ? -1 : count(given)));
  return {
    ...(bytes === undefined ? {} : { logRotateBytes: bytes }),
    ...(seconds === undefined ? {} : { logRotateSeconds: seconds }),
    ...(files === undefined ? {} : { logRotateMaxFiles: files }),
  };
}

function levelOf(text: string | undefined): LogLevel | undefined {
  if (text === undefined || text === '') return undefined;
  const level = text.toLowerCase() === 'warning' ? 'warn' : text.toLowerCase() === 'err' ? 'error' : text.toLowerCase();
  const found = LOG_LEVELS.find((known) => known === level);
  if (!found) throw new FlagError(`unknown log level: ${text}`);
  return found;
}

function formatOf(text: string | undefined): 'standard' | 'json' | undefined {
  if (text === undefined || text === '' || text === 'unspecified') return undefined;
  if (text !== 'standard' && text !== 'json') throw new FlagError(`unknown log format: ${text}`);
  return text;
}

/** @throws FlagError */
export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const [, bracketed, plain, port = ''] = /^(?:\[([^\]]+)\]|([^:]*)):(\d{1,5})$/.exec(address) ?? [];
  if (port === '' || Number(port) > 65_535) throw new FlagError(`"${address}" is not an address of the form host:port`);
  return { host: (bracketed ?? plain) || '0.0.0.0', port: Number(port) };
}

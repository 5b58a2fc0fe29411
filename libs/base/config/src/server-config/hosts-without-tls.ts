import { isIP } from 'node:net';
import { ConfigError } from '@coffer/hcl';
import type { BlockReader } from './reader.ts';

const SETTING = 'database_hosts_without_tls';
const VARIABLE = 'COFFER_DATABASE_HOSTS_WITHOUT_TLS';
const EXPECTED = 'a host name, "*.DOMAIN", an IP address, a CIDR block or "*", without a scheme or port';

/** A last label of digits is a mistyped address, such as `10.0.0` or `*.0.0.1`. */
const HOST_NAME = /^(\*\.)?([\w-]+\.)*(?!\d+$)[\w-]+$/;

function isValid(entry: string): boolean {
  const [address = '', length, ...rest] = entry.split('/');
  const version = isIP(address);
  if (version === 0) return entry === '*' || HOST_NAME.test(entry);
  if (length === undefined) return true;
  return rest.length === 0 && /^\d{1,3}$/.test(length) && Number(length) <= (version === 4 ? 32 : 128);
}

function problemOf(entries: readonly string[] | undefined): string | undefined {
  const invalid = entries?.find((entry) => !isValid(entry));
  return invalid === undefined ? undefined : `expected ${EXPECTED}, got "${invalid}"`;
}

/** The hosts whose databases need no TLS. Undefined if the file does not set them. @throws ConfigError */
export function readHostsWithoutTls(reader: BlockReader): readonly string[] | undefined {
  const entries = reader.texts(SETTING);
  const problem = problemOf(entries);
  if (problem !== undefined) throw reader.error(reader.position(SETTING), `${SETTING}: ${problem}`);
  return entries;
}

/** The same from the environment, separated by commas. Undefined if the variable is empty. @throws ConfigError */
export function hostsWithoutTlsFrom(env: Readonly<Record<string, string | undefined>>): readonly string[] | undefined {
  const entries = env[VARIABLE]?.match(/[^\s,]+/g) ?? undefined;
  const problem = problemOf(entries);
  if (problem !== undefined) throw new ConfigError(VARIABLE, undefined, problem);
  return entries;
}

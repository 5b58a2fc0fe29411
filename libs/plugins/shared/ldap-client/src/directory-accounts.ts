/* The directory accounts that mounts use, so that no rotation locks another mount out. */
import { parseUrl } from '@coffer/kernel';
import { isRotationScheduled } from '@coffer/schedule';
import type { RootSchedule } from '@coffer/schedule';
import { canonicalHost, foldName } from '@coffer/sdk';
import type { AccountUse } from '@coffer/sdk';
import type { RotatingConfig } from './bind-password.ts';
import { partsOfDn } from './distinguished-name.ts';

/** LDAP, LDAPS and Active Directory's global catalog: on one host, they serve the same accounts. */
const STANDARD_PORTS = new Set(['', '389', '636', '3268', '3269']);

function endpointOf(url: string): string {
  const parsed = parseUrl(url.trim());
  if (!parsed) return url;
  const host = canonicalHost(parsed.hostname);
  return STANDARD_PORTS.has(parsed.port) ? host : `${host}:${parsed.port}`;
}

const foldValue = (value: string): string => foldName(value.trim().replace(/ +/g, ' '));

/** One spelling of a DN: directories ignore case and repeated blanks. */
export function canonicalDn(dn: string): string {
  const parts = partsOfDn(dn)?.map(({ type, value }) => [foldName(type), foldValue(value)]);
  return JSON.stringify(parts ?? foldName(dn));
}

/** Returns `svc@corp` for both `svc@corp.example.com` and `CORP\svc`, and any other name as it is. */
function logonNameOf(name: string): string {
  const folded = foldValue(name);
  const [, domain, user] = /^([^\\]+)\\(.+)$/.exec(folded) ?? [];
  if (domain !== undefined && user !== undefined) return `${user}@${domain}`;
  return folded.replace(/(@[^.@]+)[^@]*$/, '$1');
}

/** Active Directory also binds an entry by its logon name, which is usually its first value or `username`. */
function logonNamesOfEntry(dn: string, username: string | undefined): readonly string[] {
  const parts = partsOfDn(dn) ?? [];
  const domain = parts.find(({ type }) => foldName(type) === 'dc')?.value;
  const names = [parts[0]?.value, username].filter((name) => name !== undefined);
  return names.map((name) => logonNameOf(domain === undefined || name.includes('@') ? name : `${name}@${domain}`));
}

/**
 * Identifies an account of a directory.
 *
 * @param urls separated by commas
 * @param name a DN, or a logon name of Active Directory
 * @param username another name of the entry, if one is known
 */
export function directoryAccount(urls: string, name: string, username?: string): Pick<AccountUse, 'ids' | 'qualifier'> {
  const dn = partsOfDn(name) ? canonicalDn(name) : undefined;
  const names = dn === undefined ? [logonNameOf(name)] : [dn, ...logonNamesOfEntry(name, username)];
  const endpoints = urls.split(',').filter(Boolean).map(endpointOf);
  const ids = endpoints.flatMap((endpoint) => names.map((each) => `ldap ${endpoint} ${each}`));
  // Two entries with one first value are told apart by their DNs.
  return { ids: [...new Set(ids)], qualifier: dn };
}

/** How a configuration uses its bind account. @param name the name that it binds with, if that is not `binddn` */
export function bindAccountUse(
  path: string,
  config: RotatingConfig & RootSchedule & { readonly rotationUrl?: string },
  name = config.directory.bindDn,
): AccountUse {
  const { url, bindDn, bindPassword } = config.directory;
  if (bindDn === '' || bindPassword === '') return { path, ids: [], isRotated: false };
  return {
    path,
    ...directoryAccount(`${url},${config.rotationUrl ?? ''}`, name),
    isRotated: isRotationScheduled(config) || config.nextPassword !== undefined,
  };
}

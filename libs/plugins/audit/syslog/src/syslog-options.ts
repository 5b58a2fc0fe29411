import { badRequest } from '@coffer/sdk';

/** Numbers of RFC 3164, section 4.1.1, by the names that Vault takes. */
const FACILITIES: ReadonlyMap<string, number> = new Map(
  [
    ...['KERN', 'USER', 'MAIL', 'DAEMON', 'AUTH', 'SYSLOG', 'LPR', 'NEWS', 'UUCP', 'CRON', 'AUTHPRIV', 'FTP'].entries(),
    ...Array.from({ length: 8 }, (_, local) => [16 + local, `LOCAL${String(local)}`] as const),
  ].map(([number, name]) => [name, number]),
);
/** What readers of logs take for the name of a program. */
const TAG = /^[\w./-]{1,48}$/;

export interface SyslogOptions {
  /** Number of the facility. */
  readonly facility: number;
  /** Name of the program that each line bears. */
  readonly tag: string;
}

/** @throws RequestError for an unknown facility, and for a tag that would be read as something else */
export function parseSyslogOptions({
  facility = 'AUTH',
  tag = 'vault',
}: Readonly<Record<string, string>>): SyslogOptions {
  const number = FACILITIES.get(facility.toUpperCase());
  if (number === undefined)
    throw badRequest(`invalid syslog facility "${facility}": expected one of ${[...FACILITIES.keys()].join(', ')}`);
  if (!TAG.test(tag)) throw badRequest('option "tag" may have up to 48 letters, digits and . _ / -, such as "vault"');
  return { facility: number, tag };
}

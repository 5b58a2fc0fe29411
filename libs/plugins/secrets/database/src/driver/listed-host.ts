import { isIP } from 'node:net';
import { inCidrs } from '@coffer/sdk';

/**
 * Whether an entry of the server's `database_hosts_without_tls` covers a host. No name is resolved, so a network covers
 * only a host that is written as an address: whoever answers a lookup must not be able to turn TLS off.
 */
export function isListedHost(host: string, entries: readonly string[]): boolean {
  if (entries.includes('*')) return true;
  const name = host.toLowerCase().replace(/^\[|[\].]$/g, '');
  if (isIP(name) !== 0) return inCidrs(name, entries);
  return entries
    .map((entry) => entry.toLowerCase())
    .some((entry) => (entry.startsWith('*.') ? name.endsWith(entry.slice(1)) : name === entry));
}

import { BlockList, isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { bareHost } from './host.ts';

/** Whether a host, a name or an IP address without brackets, is in a list. */
export type HostList = (host: string, port: number) => boolean;

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 4 ? 'ipv4' : 'ipv6');

/**
 * Reads a comma-separated list as Go reads `NO_PROXY`: `*`, CIDR blocks, IP addresses, `example.com` (with its
 * subdomains), `.example.com` or `*.example.com` (subdomains only). Addresses and names may have a port. Names are not
 * resolved, and malformed entries match nothing.
 */
export function hostList(text: string): HostList {
  const entries = text
    .split(',')
    .map((entry) => entry.trim().toLowerCase())
    .filter((entry) => entry !== '')
    .map(matcherOf);
  return (host, port) => entries.some((matches) => matches(host.toLowerCase(), port));
}

function matcherOf(entry: string): HostList {
  if (entry === '*') return () => true;
  const [, network = '', bits = ''] = /^(.+)\/(\d{1,3})$/.exec(entry) ?? [];
  if (isIP(network) !== 0) return blockMatcher(network, Number(bits));
  const [, host = entry, port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? [];
  const address = bareHost(host);
  const matches = isIP(address) === 0 ? domainMatcher(host) : blockMatcher(address, bitsOf(address));
  return (given, givenPort) => (port === undefined || Number(port) === givenPort) && matches(given);
}

const bitsOf = (address: string): number => (isIP(address) === 4 ? 32 : 128);

function blockMatcher(network: string, bits: number): (host: string) => boolean {
  const block = new BlockList();
  if (bits <= bitsOf(network)) block.addSubnet(network, bits, familyOf(network));
  return (host) => isIP(host) !== 0 && block.check(host, familyOf(host));
}

function domainMatcher(entry: string): (host: string) => boolean {
  const name = entry.replace(/^\*?\./, '');
  const domain = domainToASCII(name);
  return (host) =>
    domain !== '' && isIP(host) === 0 && (host.endsWith(`.${domain}`) || (name === entry && host === domain));
}

import { isIP } from 'node:net';
import ipaddr from 'ipaddr.js';
import { assert } from '../assert.ts';

/**
 * Returns the 32 or 128 bits of an address. A zone (`%eth0`) is ignored.
 *
 * @param address must pass Node's `isIP`, since the library would also accept octal, hexadecimal and short forms
 */
export function ipValue(address: string): bigint {
  const version = isIP(address);
  assert(version !== 0, 'an IP address is validated before it is converted');
  if (version === 4) return BigInt(ipaddr.IPv4.parse(address).octets.reduce((value, octet) => value * 256 + octet));
  // The library would read `::10.0.0.1` as `::ffff:10.0.0.1`, which is another address and counts as IPv4.
  const unambiguous = address.replace(/%.*$/, '').replace(/^::(?=\d+\.)/, '0::');
  return ipaddr.IPv6.parse(unambiguous).parts.reduce((value, part) => (value << 16n) | BigInt(part), 0n);
}

/** Writes an address of 4 or 16 bytes. IPv6 has the form of RFC 5952, without a dotted end. */
export const ipText = (bytes: readonly number[]): string => ipaddr.fromByteArray([...bytes]).toString();

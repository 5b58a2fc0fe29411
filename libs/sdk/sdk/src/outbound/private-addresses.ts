import { inCidrs, isWithin } from '../fields/cidr.ts';

/**
 * Addresses where a stranger could reach what he cannot reach himself: this machine, its network, what a cloud tells
 * its machines; and those that stand for such ones (RFC 6890; RFC 6052, 3056 and 4380 for IPv4 within IPv6).
 */
const PRIVATE = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '224.0.0.0/3',
  '::/96',
  '64:ff9b::/32',
  '100::/64',
  '2001::/32',
  '2002::/16',
  'fc00::/7',
  'fe80::/9',
  'ff00::/8',
];

/**
 * Whether requests may go to an address that somebody else chose.
 *
 * @param allowed blocks of private addresses that the operator has opened
 */
export const isOpenAddress = (address: string, allowed: readonly string[]): boolean =>
  !inCidrs(address, PRIVATE) || inCidrs(address, allowed);

/** Whether a CIDR block lies wholly inside one private range. */
export const isPrivateBlock = (block: string): boolean => isWithin(block, PRIVATE);

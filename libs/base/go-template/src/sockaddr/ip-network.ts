import { isIP } from 'node:net';
import { TemplateError } from '../template-error.ts';

/** An IP address and the length of its network's prefix. */
export interface IpNetwork {
  readonly version: 4 | 6;
  readonly value: bigint;
  readonly bits: number;
}

/** Bits of an address. */
export const widthOf = ({ version }: Pick<IpNetwork, 'version'>): number => (version === 4 ? 32 : 128);

/** How many addresses the network has. */
export const sizeOf = (network: IpNetwork): bigint => 1n << BigInt(widthOf(network) - network.bits);

/** The network's first address. */
export const startOf = (network: IpNetwork): bigint => network.value - (network.value % sizeOf(network));

/** Whether all of `inner` lies in `outer`. */
export const contains = (outer: IpNetwork, inner: IpNetwork): boolean =>
  outer.version === inner.version &&
  inner.bits >= outer.bits &&
  startOf({ ...inner, bits: outer.bits }) === startOf(outer);

/** `10.0.0.1`, `10.0.0.0/8`, `fc00::/7`. @throws TemplateError */
export function parseNetwork(text: string): IpNetwork {
  const [, address = '', prefix] = /^([^/%]*)(?:\/(\d+))?$/.exec(text.trim()) ?? [];
  const version = isIP(address) === 4 ? 4 : 6;
  const bits = Number(prefix ?? widthOf({ version }));
  if (isIP(address) === 0 || bits > widthOf({ version }))
    throw new TemplateError('network: expected one such as 10.0.0.0/8');
  const [groups, digits] = version === 4 ? [address.split('.'), 2] : [groupsOf(address), 4];
  const hex = groups.map((group) => (version === 4 ? Number(group).toString(16) : group).padStart(digits, '0'));
  return { version, bits, value: BigInt(`0x${hex.join('')}`) };
}

/** The form of RFC 5952, which has no dotted end. */
const canonical = (ipv6: string): string => new URL(`http://[${ipv6}]`).hostname.slice(1, -1);

function groupsOf(ipv6: string): readonly string[] {
  const short = canonical(ipv6);
  return short.replace('::', ':'.repeat(10 - short.split(':').length)).split(':');
}

/** The address with all its leading zeros. */
export const digitsOf = (network: IpNetwork, radix: 2 | 16): string =>
  network.value.toString(radix).padStart(widthOf(network) / Math.log2(radix), '0');

/** The bytes of the address. */
export const octetsOf = (network: IpNetwork): readonly number[] => [...Buffer.from(digitsOf(network, 16), 'hex')];

/** @param value another address of the same version */
export function addressText(network: IpNetwork, value = network.value): string {
  const address = { ...network, value };
  return network.version === 4
    ? octetsOf(address).join('.')
    : canonical(digitsOf(address, 16).replace(/.{4}(?!$)/g, '$&:'));
}

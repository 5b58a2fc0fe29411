import { isIP } from 'node:net';
import { ipText, ipValue } from '@coffer/kernel';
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
  return { version, bits, value: ipValue(address) };
}

/** The address with all its leading zeros. */
export const digitsOf = (network: IpNetwork, radix: 2 | 16): string =>
  network.value.toString(radix).padStart(widthOf(network) / Math.log2(radix), '0');

/** The bytes of the address. */
export const octetsOf = (network: IpNetwork): readonly number[] => [...Buffer.from(digitsOf(network, 16), 'hex')];

/** @param value another address of the same version */
export const addressText = (network: IpNetwork, value = network.value): string =>
  ipText(octetsOf({ ...network, value }));

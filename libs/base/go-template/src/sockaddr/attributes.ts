import { choose } from './choose.ts';
import type { InterfaceAddress } from './interface-address.ts';
import { addressText, digitsOf, octetsOf, sizeOf, startOf, widthOf } from './ip-network.ts';

type Attributes = Readonly<Record<string, (address: InterfaceAddress) => string>>;

const lastOf = (address: InterfaceAddress): bigint => startOf(address) + sizeOf(address) - 1n;
/** An IPv4 network of more than two addresses reserves its first and its last. */
const reservedOf = ({ version, bits }: InterfaceAddress): bigint => (version === 4 && bits < 31 ? 1n : 0n);

const COMMON: Attributes = {
  address: (address) => addressText(address),
  binary: (address) => digitsOf(address, 2),
  first_usable: (address) => addressText(address, startOf(address) + reservedOf(address)),
  flags: ({ flags }) => flags.join('|').replace('point-to-point', 'pointtopoint'),
  hex: (address) => digitsOf(address, 16),
  host: (address) => addressText(address),
  last_usable: (address) => addressText(address, lastOf(address) - reservedOf(address)),
  mask_bits: ({ bits }) => String(bits),
  name: ({ name }) => name,
  netmask: (address) => addressText(address, (1n << BigInt(widthOf(address))) - sizeOf(address)),
  network: (address) => addressText(address, startOf(address)),
  octets: (address) => octetsOf(address).join(' '),
  port: () => '0',
  size: (address) => String(sizeOf(address)),
  string: (address) => addressText(address) + (address.bits === widthOf(address) ? '' : `/${String(address.bits)}`),
  type: ({ version }) => `IPv${String(version)}`,
};

const BY_VERSION: Readonly<Record<4 | 6, Attributes>> = {
  4: { ...COMMON, broadcast: (address) => addressText(address, lastOf(address)), uint32: ({ value }) => String(value) },
  6: { ...COMMON, uint128: ({ value }) => String(value) },
};

/** What `attr`, `Attr` and `join` give. @throws TemplateError */
export const attributeOf = (name: string, address: InterfaceAddress): string =>
  choose('attribute', BY_VERSION[address.version], name)(address);

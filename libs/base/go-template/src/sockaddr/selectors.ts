import { goPattern } from '../go-pattern.ts';
import { TemplateError } from '../template-error.ts';
import { attributeOf } from './attributes.ts';
import { choose } from './choose.ts';
import type { InterfaceAddress } from './interface-address.ts';
import { contains, parseNetwork } from './ip-network.ts';

/** Whether an address is selected. */
export type Selector = (address: InterfaceAddress) => boolean;

/** @param networks `10.0.0.0/8|fc00::/7` */
const within =
  (networks: string): Selector =>
  (address) =>
    networks.split('|').some((network) => contains(parseNetwork(network), address));

const RFC_1918 = '10.0.0.0/8|172.16.0.0/12|192.168.0.0/16';
const RFC_5737 = '192.0.2.0/24|198.51.100.0/24|203.0.113.0/24';
/** The blocks of RFC 6890 that no router forwards. */
const LOCAL = `0.0.0.0/8|127.0.0.0/8|169.254.0.0/16|192.0.0.0/24|${RFC_5737}|240.0.0.0/4|::/127|::ffff:0:0/96|2001::/23|2001:db8::/32|fe80::/10`;
/** Its other blocks. */
const PRIVATE = `${RFC_1918}|100.64.0.0/10|192.88.99.0/24|198.18.0.0/15|64:ff9b::/96|100::/64|2002::/16|fc00::/7`;
const MULTICAST = '224.0.0.0/4|ff00::/8';

/** The blocks that each RFC reserves. */
const RFCS: Readonly<Record<string, string>> = {
  919: '255.255.255.255',
  1112: '224.0.0.0/4',
  1122: '0.0.0.0/8|127.0.0.0/8',
  1918: RFC_1918,
  2544: '198.18.0.0/15',
  2765: '::ffff:0:0/96',
  2928: '2001::/23',
  3056: '2002::/16',
  3068: '192.88.99.0/24|2002:c058:6301::/120',
  3171: '224.0.0.0/4',
  3330: `${RFC_1918}|0.0.0.0/8|127.0.0.0/8|169.254.0.0/16|192.0.2.0/24|192.88.99.0/24|198.18.0.0/15|224.0.0.0/3`,
  3849: '2001:db8::/32',
  3927: '169.254.0.0/16',
  4038: '::ffff:0:0/96',
  4193: 'fc00::/7',
  4291: '::/96|::ffff:0:0/96|fe80::/10|fec0::/10|ff00::/8',
  4380: '2001::/32',
  4773: '2001::/23',
  4843: '2001:10::/28',
  5180: '2001:2::/48',
  5735: `${RFC_5737}|198.18.0.0/15`,
  5737: RFC_5737,
  6052: '64:ff9b::/96',
  6333: '192.0.0.0/29',
  6598: '100.64.0.0/10',
  6666: '100::/64',
  6890: `${LOCAL}|${PRIVATE}`,
  7335: '192.0.0.0/29',
};

/** Routers forward it. */
export const isForwardable: Selector = (address) => !within(LOCAL)(address);
/** Forwardable, but not on the internet. */
export const isPrivate: Selector = within(PRIVATE);
/** Forwardable on the internet. */
export const isPublic: Selector = (address) => isForwardable(address) && !isPrivate(address);

const LINK_LOCAL = '169.254.0.0/16|fe80::/10';
const ADDRESS_FLAGS: Readonly<Record<string, Selector>> = {
  forwardable: isForwardable,
  'global unicast': (address) =>
    !within(`0.0.0.0|127.0.0.0/8|255.255.255.255|::/127|${LINK_LOCAL}|${MULTICAST}`)(address),
  'interface-local multicast': within('ff01::/16'),
  'link-local multicast': within('224.0.0.0/24|ff02::/16'),
  'link-local unicast': within(LINK_LOCAL),
  unspecified: within('0.0.0.0|::'),
};
const INTERFACE_FLAGS: Readonly<Record<string, Selector>> = Object.fromEntries(
  ['broadcast', 'down', 'loopback', 'multicast', 'point-to-point', 'up'].map((flag) => [
    flag,
    ({ flags }: InterfaceAddress) => flags.includes(flag),
  ]),
);

/** As in go-sockaddr: the interface has all of its flags that are named, or the address has any of its own. */
function byFlags(names: string): Selector {
  const named = names.split('|').map((name) => choose('flag', { ...INTERFACE_FLAGS, ...ADDRESS_FLAGS }, name));
  const ofInterface = Object.values(INTERFACE_FLAGS).filter((flag) => named.includes(flag));
  const ofAddress = named.filter((flag) => !ofInterface.includes(flag));
  return (address) =>
    (ofInterface.length > 0 && ofInterface.every((has) => has(address))) || ofAddress.some((has) => has(address));
}

const matching =
  (attribute: string) =>
  (pattern: string): Selector =>
  (address) =>
    goPattern(pattern).test(attributeOf(attribute, address));

const byRfcs = (numbers: string): Selector =>
  within(
    numbers
      .split('|')
      .map((number) => choose('rfc', RFCS, number))
      .join('|'),
  );

function bySize(bits: string): Selector {
  if (!/^\d{1,3}$/.test(bits)) throw new TemplateError('size: expected the length of a prefix, such as "24"');
  return (address) => address.bits === Number(bits);
}

function byTypes(names: string): Selector {
  const types: Readonly<Record<string, readonly number[]>> = { ip: [4, 6], ipv4: [4], ipv6: [6], unix: [] };
  const versions = names.split('|').flatMap((name) => choose('type', types, name));
  return ({ version }) => versions.includes(version);
}

const SELECTORS: Readonly<Record<string, (argument: string) => Selector>> = {
  address: matching('string'),
  flag: byFlags,
  flags: byFlags,
  name: matching('name'),
  network: within,
  port: matching('port'),
  rfc: byRfcs,
  rfcs: byRfcs,
  size: bySize,
  type: byTypes,
};

/** What `include` and `exclude` select by. @throws TemplateError */
export const selectorOf = (name: string, argument: string): Selector => choose('selector', SELECTORS, name)(argument);

import { fromBytesText } from '../bytes-text.ts';
import { GoTemplate } from '../go-template.ts';
import { TemplateError } from '../template-error.ts';
import { GoStruct } from '../value.ts';
import type { GoList, ParameterType, TemplateFunction, Value } from '../value.ts';
import { calculate } from './address-math.ts';
import { attributeOf } from './attributes.ts';
import { choose } from './choose.ts';
import { machineAddresses } from './interface-address.ts';
import type { InterfaceAddress } from './interface-address.ts';
import { isForwardable, isPrivate, isPublic, selectorOf } from './selectors.ts';
import type { Selector } from './selectors.ts';

type Addresses = readonly InterfaceAddress[];
type Functions = Readonly<Record<string, TemplateFunction>>;

/** What addresses are sorted by. Larger networks come first. */
const ORDERS: Readonly<Record<string, (address: InterfaceAddress) => bigint | number | string>> = {
  address: ({ version, value }) => (BigInt(version) << 128n) + value,
  default: ({ isDefault }) => Number(!isDefault),
  name: ({ name }) => name,
  port: () => 0,
  private: (address) => Number(isPublic(address)),
  size: ({ bits }) => bits,
  type: ({ version }) => version,
};

function sorted(orders: string, addresses: Addresses): Addresses {
  return orders.split(',').reduceRight((list, order) => {
    const keyOf = choose('sort', ORDERS, order.replace(/^\s*[+-]/, ''));
    const sign = order.trim().startsWith('-') ? -1 : 1;
    return list.toSorted((a, b) => (keyOf(a) < keyOf(b) ? -sign : keyOf(a) > keyOf(b) ? sign : 0));
  }, addresses);
}

/** An address on its way through a pipeline. */
class AddressValue extends GoStruct {
  readonly address: InterfaceAddress;

  constructor(address: InterfaceAddress) {
    const fields = { SockAddr: attributeOf('string', address), Name: address.name };
    super('sockaddr.IfAddr', new Map(Object.entries(fields)));
    this.address = address;
  }
}

const valuesOf = (addresses: Addresses): Value => addresses.map((address) => new AddressValue(address));

function addressIn(value: Value): InterfaceAddress {
  if (value instanceof AddressValue) return value.address;
  throw new TemplateError('expected addresses, such as those of GetAllInterfaces');
}

/** A function whose last argument is a list of addresses. */
const ofAddresses = (
  parameters: readonly ParameterType[],
  run: (addresses: Addresses, ...texts: readonly string[]) => Value,
): TemplateFunction => ({
  parameters: [...parameters, '[]interface {}'],
  run: (...given) =>
    run((given.at(-1) as GoList).map(addressIn), ...given.slice(0, -1).map((text) => fromBytesText(String(text)))),
});

const filter = (isKept: boolean): TemplateFunction =>
  ofAddresses(['string', 'string'], (addresses, by, argument) => {
    const selects = selectorOf(by, argument);
    return valuesOf(addresses.filter((address) => selects(address) === isKept));
  });

function offset(addresses: Addresses, count: string): Value {
  if (!/^[+-]?\d+$/.test(count) || Math.abs(Number(count)) > addresses.length)
    throw new TemplateError(`offset: expected a number within the ${String(addresses.length)} addresses`);
  return valuesOf(addresses.slice(Number(count)));
}

function unique(addresses: Addresses, by: string): Value {
  const attribute = choose('unique', { address: 'string', name: 'name' }, by);
  const keys = addresses.map((address) => attributeOf(attribute, address));
  return valuesOf(addresses.filter((_, at) => keys[at] !== keys[at - 1]));
}

const FILTERS: Functions = {
  Attr: { parameters: ['string', 'any'], run: (name, value) => attributeOf(String(name), addressIn(value)) },
  attr: ofAddresses(['string'], ([first], name) => (first ? attributeOf(name, first) : '')),
  exclude: filter(false),
  include: filter(true),
  join: ofAddresses(['string', 'string'], (all, name, gap) => all.map((one) => attributeOf(name, one)).join(gap)),
  limit: ofAddresses(['int'], (addresses, count) => valuesOf(addresses.slice(0, Number(count)))),
  math: ofAddresses(['string', 'string'], (all, how, operand) =>
    valuesOf(all.map((one) => calculate(one, how, operand))),
  ),
  offset: ofAddresses(['any'], offset),
  sort: ofAddresses(['string'], (addresses, orders) => valuesOf(sorted(orders, addresses))),
  unique: ofAddresses(['string'], unique),
};

function sources(all: Addresses): Functions {
  const best = (selects: Selector): Addresses => sorted('default,type,size', all.filter(selects));
  const each = (selects: Selector): Addresses => sorted('type,size', all.filter(selects));
  const texts = (addresses: Addresses): string => addresses.map((one) => attributeOf('address', one)).join(' ');
  const giving = (run: () => Value): TemplateFunction => ({ parameters: [], run });
  const ofInterface = (pick: (addresses: Addresses) => Addresses): TemplateFunction => ({
    parameters: ['string'],
    run: (name) => texts(pick(each(selectorOf('name', fromBytesText(String(name)))))),
  });
  return {
    GetAllInterfaces: giving(() => valuesOf(all)),
    GetDefaultInterfaces: giving(() => valuesOf(all.filter(({ isDefault }) => isDefault))),
    GetInterfaceIP: ofInterface((addresses) => addresses.filter(isForwardable).slice(0, 1)),
    GetInterfaceIPs: ofInterface((addresses) => addresses),
    GetPrivateIP: giving(() => texts(best(isPrivate).slice(0, 1))),
    GetPrivateIPs: giving(() => texts(each(isPrivate))),
    GetPrivateInterfaces: giving(() => valuesOf(best(isPrivate))),
    GetPublicIP: giving(() => texts(best(isPublic).slice(0, 1))),
    GetPublicIPs: giving(() => texts(each(isPublic))),
    GetPublicInterfaces: giving(() => valuesOf(best(isPublic))),
  };
}

/**
 * Renders an address template of go-sockaddr, such as `https://{{ GetPrivateIP }}:8200`. Its dot is all addresses.
 *
 * @throws TemplateError
 */
export function renderSockaddr(text: string, addresses: Addresses = machineAddresses()): string {
  const functions = { ...FILTERS, ...sources(addresses) };
  const template = new GoTemplate(text, { functions: Object.keys(functions) });
  return fromBytesText(template.run(valuesOf(addresses), { functions: Object.entries(functions) }));
}

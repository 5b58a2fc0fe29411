import { SocketAddress, isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { isHostName } from '../names/name-forms.ts';
import { AcmeProblem, malformed } from './problem.ts';
import { isObject } from './signed-message.ts';

/** What a client wants a certificate for. */
export interface Identifier {
  readonly type: 'dns' | 'ip';
  /** As it stands in the certificate: a host in small letters, also with `*.` in front, or an address. */
  readonly value: string;
}

export const isWildcard = ({ value }: Identifier): boolean => value.startsWith('*.');

/** The host that proves it: of a wildcard the domain below which it stands. */
export const hostOf = (identifier: Identifier): string =>
  isWildcard(identifier) ? identifier.value.slice('*.'.length) : identifier.value;

export const keyOf = ({ type, value }: Identifier): string => `${type}:${value}`;

/** Each of them is looked at outside. */
const IDENTIFIERS_MAX = 100;

/** @returns each once. @throws AcmeProblem */
export function identifiersOf(sent: unknown): readonly Identifier[] {
  if (!Array.isArray(sent) || sent.length === 0) throw malformed('missing required identifiers argument');
  if (sent.length > IDENTIFIERS_MAX) throw malformed(`identifiers: expected at most ${String(IDENTIFIERS_MAX)}`);
  const found = sent.map((one: unknown) => {
    if (!isObject(one) || typeof one.value !== 'string' || one.value === '')
      throw malformed("identifiers: expected objects with the string fields 'type' and 'value'");
    if (one.type === 'dns') return hostIdentifier(one.value);
    if (one.type === 'ip') return addressIdentifier(one.value);
    throw new AcmeProblem('unsupportedIdentifier', 'identifiers: expected the type dns or ip');
  });
  return [...new Map(found.map((one) => [keyOf(one), one])).values()];
}

/** In the one form that an address has (RFC 5952). @throws AcmeProblem */
export function addressIdentifier(text: string): Identifier {
  const version = isIP(text);
  if (version === 0 || text.includes('%')) throw malformed(`value argument (${text}) failed parsing as IP`);
  return { type: 'ip', value: new SocketAddress({ address: text, family: version === 4 ? 'ipv4' : 'ipv6' }).address };
}

function hostIdentifier(text: string): Identifier {
  const identifier = { type: 'dns', value: text.toLowerCase() } as const;
  const host = hostOf(identifier);
  const isName = isHostName(host) && !host.includes('*') && !host.endsWith('.');
  // What a resolver would take for an address proves nothing about a name.
  if (
    !isName ||
    isIP(host) !== 0 ||
    /^(0x[\da-f]*|\d+)$/.test(host.split('.').at(-1) ?? '') ||
    domainToASCII(host) !== host
  )
    throw malformed(
      `value argument (${text}): expected a fully qualified ASCII host name, optionally prefixed with *.`,
    );
  return identifier;
}

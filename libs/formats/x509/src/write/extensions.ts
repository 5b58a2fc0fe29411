import { hash } from 'node:crypto';
import { derElements } from '../der.ts';
import { der } from '@coffer/kernel';
import { asciiText } from './ascii-text.ts';

const { explicit, implicit, objectId, octets, sequence } = der;

const ACCESS_METHODS = { ocsp: '1.3.6.1.5.5.7.48.1', issuers: '1.3.6.1.5.5.7.48.2' } as const;

/** In the order of their bits (RFC 5280, section 4.2.1.3). */
export const KEY_USAGES = [
  'DigitalSignature',
  'ContentCommitment',
  'KeyEncipherment',
  'DataEncipherment',
  'KeyAgreement',
  'CertSign',
  'CRLSign',
  'EncipherOnly',
  'DecipherOnly',
] as const;

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

/** DER omits a boolean that has its default, false. */
const flag = (isSet: boolean): readonly Buffer[] => (isSet ? [der.boolean(true)] : []);

/** One extension as DER. */
export const extension = (oid: string, isCritical: boolean, value: Uint8Array): Buffer =>
  sequence(objectId(oid), ...flag(isCritical), octets(value));

export function keyUsage(names: readonly string[]): Buffer {
  const bits = KEY_USAGES.flatMap((name, bit) => (names.includes(name) ? [bit] : []));
  return extension('2.5.29.15', true, der.namedBits(bits));
}

export const extendedKeyUsage = (oids: readonly string[], isCritical = false): Buffer =>
  extension('2.5.29.37', isCritical, sequence(...oids.map(objectId)));

/** @param pathLength undefined for any */
export function basicConstraints(isCa: boolean, pathLength?: number): Buffer {
  const limit = pathLength === undefined ? [] : [der.integer(pathLength)];
  return extension('2.5.29.19', true, sequence(...flag(isCa), ...limit));
}

/** Returns the key in a SubjectPublicKeyInfo, without its algorithm. */
export function keyBitsOf(publicKey: Uint8Array): Uint8Array {
  const [, keyBits] = derElements(derElements(publicKey)[0]?.content ?? publicKey);
  return keyBits?.content.subarray(1) ?? new Uint8Array();
}

/** The usual name of a key: the hash of its bits (section 4.2.1.2, method 1). @param publicKey SubjectPublicKeyInfo */
export const keyIdOf = (publicKey: Uint8Array): Buffer => Buffer.from(hash('sha1', keyBitsOf(publicKey), 'hex'), 'hex');

export const subjectKeyId = (id: Uint8Array): Buffer => extension('2.5.29.14', false, octets(id));
export const authorityKeyId = (id: Uint8Array): Buffer => extension('2.5.29.35', false, sequence(implicit(0, id)));

/** Critical where the subject is empty: then these are all its names. */
export const otherNames = (names: Uint8Array, isCritical: boolean): Buffer => extension('2.5.29.17', isCritical, names);

/** Returns a URL as a `GeneralName`. @throws RequestError unless it is ASCII */
const uriName = (url: string): Buffer => implicit(6, asciiText(url));

export function infoAccess(ocspServers: readonly string[], issuers: readonly string[]): Buffer {
  const descriptions = [
    ...ocspServers.map((url) => sequence(objectId(ACCESS_METHODS.ocsp), uriName(url))),
    ...issuers.map((url) => sequence(objectId(ACCESS_METHODS.issuers), uriName(url))),
  ];
  return extension('1.3.6.1.5.5.7.1.1', false, sequence(...descriptions));
}

/** @param isDelta for Freshest CRL, which has the syntax of CRL Distribution Points (section 4.2.1.15) */
export function crlDistributionPoints(addresses: readonly string[], isDelta = false): Buffer {
  const points = addresses.map((url) => sequence(explicit(0, explicit(0, uriName(url)))));
  return extension(isDelta ? '2.5.29.46' : '2.5.29.31', false, sequence(...points));
}

/** A repeated OID is written once, with all its qualifiers: Go cannot parse a certificate that repeats one. */
export function policies(all: readonly Policy[]): Buffer {
  const written = [...Map.groupBy(all, ({ oid }) => hexOf(objectId(oid)))].map(([oid, same]) => {
    const qualifiers = same.flatMap(qualifiersOf);
    return sequence(Buffer.from(oid, 'hex'), ...(qualifiers.length === 0 ? [] : [sequence(...qualifiers)]));
  });
  return extension('2.5.29.32', false, sequence(...written));
}

/** RFC 5280, section 4.2.1.4. A qualifier is empty where there is none. */
export interface Policy {
  readonly oid: string;
  /** The address of the authority's statement of practice. */
  readonly cps: string;
  /** A text for people. */
  readonly notice: string;
}

function qualifiersOf({ cps, notice }: Policy): readonly Buffer[] {
  return [
    ...(cps === '' ? [] : [sequence(objectId('1.3.6.1.5.5.7.2.1'), der.ia5Text(asciiText(cps)))]),
    ...(notice === '' ? [] : [sequence(objectId('1.3.6.1.5.5.7.2.2'), sequence(der.utf8Text(notice)))]),
  ];
}

/** Domains, mail addresses, domains of URIs, and addresses with their masks behind them. */
export interface Subtrees {
  readonly dnsNames: readonly string[];
  readonly emails: readonly string[];
  readonly uris: readonly string[];
  readonly addresses: readonly Uint8Array[];
}

/** Which names an authority may certify (section 4.2.1.10). @returns undefined where nothing limits them */
export function nameConstraints(permitted: Subtrees, excluded: Subtrees): Buffer | undefined {
  const lists = [permitted, excluded].flatMap(({ dnsNames, emails, uris, addresses }, kind) => {
    const bases = [
      ...dnsNames.map((name) => implicit(2, asciiText(name))),
      ...addresses.map((range) => implicit(7, range)),
      ...emails.map((name) => implicit(1, asciiText(name))),
      ...uris.map((name) => implicit(6, asciiText(name))),
    ];
    return bases.length === 0 ? [] : [explicit(kind, ...bases.map((base) => sequence(base)))];
  });
  return lists.length === 0 ? undefined : extension('2.5.29.30', true, sequence(...lists));
}

import { hash } from 'node:crypto';
import { derElements } from '../der.ts';
import { der } from '@coffer/kernel';
import { asciiText } from './ascii-text.ts';

const { boolean, explicit, implicit, integer, namedBits, objectId, octets, sequence } = der;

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

/** One extension as DER. */
export const extension = (oid: string, isCritical: boolean, value: Uint8Array): Buffer =>
  sequence(objectId(oid), ...(isCritical ? [boolean(true)] : []), octets(value));

export const keyUsage = (names: readonly string[]): Buffer =>
  extension('2.5.29.15', true, namedBits(KEY_USAGES.flatMap((name, bit) => (names.includes(name) ? [bit] : []))));

export const extendedKeyUsage = (oids: readonly string[], isCritical = false): Buffer =>
  extension('2.5.29.37', isCritical, sequence(...oids.map(objectId)));

/** @param pathLength undefined for any */
export const basicConstraints = (isCa: boolean, pathLength?: number): Buffer =>
  extension(
    '2.5.29.19',
    true,
    sequence(...(isCa ? [boolean(true)] : []), ...(pathLength === undefined ? [] : [integer(pathLength)])),
  );

/** The usual name of a key: the hash of its bits (section 4.2.1.2, method 1). @param publicKey SubjectPublicKeyInfo */
export function keyIdOf(publicKey: Uint8Array): Buffer {
  const [, keyBits] = derElements(derElements(publicKey)[0]?.content ?? publicKey);
  return Buffer.from(hash('sha1', keyBits?.content.subarray(1) ?? '', 'hex'), 'hex');
}

export const subjectKeyId = (id: Uint8Array): Buffer => extension('2.5.29.14', false, octets(id));
export const authorityKeyId = (id: Uint8Array): Buffer => extension('2.5.29.35', false, sequence(implicit(0, id)));

/** Critical where the subject is empty: then these are all its names. */
export const otherNames = (names: Uint8Array, isCritical: boolean): Buffer => extension('2.5.29.17', isCritical, names);

const uri = (address: string): Buffer => implicit(6, asciiText(address));

export const infoAccess = (ocspServers: readonly string[], issuers: readonly string[]): Buffer =>
  extension(
    '1.3.6.1.5.5.7.1.1',
    false,
    sequence(
      ...ocspServers.map((address) => sequence(objectId('1.3.6.1.5.5.7.48.1'), uri(address))),
      ...issuers.map((address) => sequence(objectId('1.3.6.1.5.5.7.48.2'), uri(address))),
    ),
  );

/** @param isDelta the lists hold what changed since the others */
export const listAddresses = (addresses: readonly string[], isDelta = false): Buffer =>
  extension(
    isDelta ? '2.5.29.46' : '2.5.29.31',
    false,
    sequence(...addresses.map((address) => sequence(explicit(0, explicit(0, uri(address)))))),
  );

export const policies = (all: readonly Policy[]): Buffer =>
  extension('2.5.29.32', false, sequence(...all.map(policyInformation)));

/** RFC 5280, section 4.2.1.4. A qualifier is empty where there is none. */
export interface Policy {
  readonly oid: string;
  /** The address of the authority's statement of practice. */
  readonly cps: string;
  /** A text for people. */
  readonly notice: string;
}

function policyInformation({ oid, cps, notice }: Policy): Buffer {
  const qualifiers = [
    ...(cps === '' ? [] : [sequence(objectId('1.3.6.1.5.5.7.2.1'), der.ia5Text(asciiText(cps)))]),
    ...(notice === '' ? [] : [sequence(objectId('1.3.6.1.5.5.7.2.2'), sequence(der.utf8Text(notice)))]),
  ];
  return sequence(objectId(oid), ...(qualifiers.length === 0 ? [] : [sequence(...qualifiers)]));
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
      ...uris.map(uri),
    ];
    return bases.length === 0 ? [] : [explicit(kind, ...bases.map((base) => sequence(base)))];
  });
  return lists.length === 0 ? undefined : extension('2.5.29.30', true, sequence(...lists));
}

import { isUrl } from '@coffer/kernel';
import { derElements } from './der.ts';
import { generalNames } from './general-names.ts';
import type { DirectoryName, GeneralNames } from './general-names.ts';
import type { Subject } from './subject.ts';
import { X509Error } from './x509-error.ts';

/** What an authority may certify (RFC 5280, section 4.2.1.10). */
export interface NameConstraints {
  readonly permitted?: GeneralNames;
  readonly excluded?: GeneralNames;
}

/** More names and constraints than these are there to take time. */
const COMPARISONS_MAX = 50_000;

const PERMITTED = 0xa0;
const EXCLUDED = 0xa1;

/** @throws X509Error, also for constraints with a minimum or maximum, which the standard forbids */
export function readNameConstraints(der: Uint8Array): NameConstraints {
  const members = derElements(derElements(der)[0]?.content ?? der);
  const subtrees = (kind: number): GeneralNames | undefined => {
    const list = members.find(({ tag }) => tag === kind);
    if (!list) return undefined;
    const bases = derElements(list.content).map(({ content }) => {
      const [base, ...limits] = derElements(content);
      if (!base || limits.length > 0) throw new X509Error('malformed name constraints');
      return base;
    });
    if (bases.length === 0) throw new X509Error('name constraints without names');
    const names = generalNames(bases);
    if (!names.addresses.every(isRange)) throw new X509Error('name constraints with a malformed address');
    return names;
  };
  const [permitted, excluded] = [subtrees(PERMITTED), subtrees(EXCLUDED)];
  if (!permitted && !excluded) throw new X509Error('empty name constraints');
  return { ...(permitted && { permitted }), ...(excluded && { excluded }) };
}

/** Whether all names are permitted, and none is excluded. Names that cannot be judged are neither. */
export function permitsNames({ permitted, excluded }: NameConstraints, subject: Subject): boolean {
  const dnsNames = [...subject.dnsNames, ...hostLikeCommonName(subject)];
  const directoryNames = [
    ...subject.directoryNames,
    ...(subject.directoryName.length > 0 ? [subject.directoryName] : []),
  ];
  return (
    judge(dnsNames, permitted?.dnsNames, excluded?.dnsNames, dnsWithin, dnsReaches, isDnsName) &&
    judge(subject.emails, permitted?.emails, excluded?.emails, emailWithin, emailWithin, isEmail) &&
    judge(subject.uris, permitted?.uris, excluded?.uris, uriWithin, uriWithin, (uri) => hostOfUri(uri) !== undefined) &&
    judge(subject.addresses, permitted?.addresses, excluded?.addresses, addressWithin, addressWithin, isAddress) &&
    judge(
      directoryNames,
      permitted?.directoryNames,
      excluded?.directoryNames,
      directoryWithin,
      directoryWithin,
      () => true,
    ) &&
    !subject.otherKinds.some((kind) => [permitted, excluded].some((names) => names?.otherKinds.includes(kind)))
  );
}

/**
 * @param within whether a name is one of those that the constraint stands for
 * @param reaches the same for exclusions: whether it may stand for one of them
 */
function judge<N, C>(
  names: readonly N[],
  permitted: readonly C[] = [],
  excluded: readonly C[] = [],
  within: (name: N, constraint: C) => boolean,
  reaches: (name: N, constraint: C) => boolean,
  isSound: (name: N) => boolean,
): boolean {
  if (permitted.length === 0 && excluded.length === 0) return true;
  if (names.length * (permitted.length + excluded.length) > COMPARISONS_MAX) return false;
  return names.every(
    (name) =>
      isSound(name) &&
      (permitted.length === 0 || permitted.some((constraint) => within(name, constraint))) &&
      !excluded.some((constraint) => reaches(name, constraint)),
  );
}

/** Programs that know no alternative names take the common name for the host's, and roles may go by it. */
function hostLikeCommonName({ dnsNames, commonName }: Subject): string[] {
  return dnsNames.length === 0 && commonName.includes('.') && isDnsName(commonName) ? [commonName] : [];
}

/** Letters, digits, hyphens and underscores; `*` as the first label alone. */
const isDnsName = (name: string): boolean =>
  name.length <= 253 && /^(\*\.)?([\w-]{1,63}\.)*[\w-]{1,63}$/.test(name) && !/^[\d.]+$/.test(name);

const isEmail = (email: string): boolean => /^[^@\s]+@[^@\s]+$/.test(email) && isDnsName(hostOfEmail(email));

const hostOfEmail = (email: string): string => email.slice(email.lastIndexOf('@') + 1);

/** `example.com` stands for itself and all below, `.example.com` for all below. */
function dnsWithin(name: string, constraint: string): boolean {
  const [own, base] = [name.toLowerCase(), constraint.toLowerCase()];
  if (base === '') return true;
  return own === base || own.endsWith(base.startsWith('.') ? base : `.${base}`);
}

/** `*.example.com` reaches `a.example.com`, which may be what is excluded. */
function dnsReaches(name: string, constraint: string): boolean {
  if (dnsWithin(name, constraint)) return true;
  const [label, ...rest] = constraint.toLowerCase().replace(/^\./, '').split('.');
  return name.startsWith('*.') && label !== undefined && rest.join('.') === name.slice(2).toLowerCase();
}

/** A mailbox, a host, or `.domain` for all hosts below it. */
function emailWithin(email: string, constraint: string): boolean {
  if (!constraint.includes('@')) return hostWithin(hostOfEmail(email), constraint);
  const at = constraint.lastIndexOf('@');
  return (
    email.slice(0, email.lastIndexOf('@')) === constraint.slice(0, at) &&
    hostOfEmail(email).toLowerCase() === constraint.slice(at + 1).toLowerCase()
  );
}

/** @returns undefined for a URI without a host that has a name */
function hostOfUri(uri: string): string | undefined {
  const host = isUrl(uri) ? new URL(uri).hostname : '';
  return isDnsName(host) ? host : undefined;
}

const uriWithin = (uri: string, constraint: string): boolean => hostWithin(hostOfUri(uri) ?? '', constraint);

/** `example.com` stands for this host alone, `.example.com` for all hosts below. */
function hostWithin(host: string, constraint: string): boolean {
  const [own, base] = [host.toLowerCase(), constraint.toLowerCase()];
  return base.startsWith('.') ? own.endsWith(base) : own === base;
}

const isAddress = ({ length }: Uint8Array): boolean => length === 4 || length === 16;

/** An address and a mask of ones, then zeros. */
function isRange(range: Uint8Array): boolean {
  const mask = [...range.subarray(range.length / 2)].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  return (range.length === 8 || range.length === 32) && /^1*0*$/.test(mask);
}

function addressWithin(address: Uint8Array, range: Uint8Array): boolean {
  const { length } = address;
  return (
    range.length === 2 * length &&
    address.every((byte, index) => ((byte ^ (range[index] ?? 0)) & (range[length + index] ?? 0)) === 0)
  );
}

const directoryWithin = (name: DirectoryName, constraint: DirectoryName): boolean =>
  constraint.every((part, index) => name[index] === part);

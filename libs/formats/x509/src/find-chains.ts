import {
  id_ce_basicConstraints,
  id_ce_certificatePolicies,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_nameConstraints,
  id_ce_subjectAltName,
} from '@peculiar/asn1-x509';
import type { KeyObject } from 'node:crypto';
import { isDearKey } from '@coffer/kernel';
import type { Certificate } from './certificate.ts';
import { permitsNames } from './name-constraints.ts';

/** Extended key usages (RFC 5280, section 4.2.1.12). */
export const USAGES = {
  any: '2.5.29.37.0',
  serverAuth: '1.3.6.1.5.5.7.3.1',
  clientAuth: '1.3.6.1.5.5.7.3.2',
  ocspSigning: '1.3.6.1.5.5.7.3.9',
} as const;

export interface ChainRules {
  readonly nowMs: number;
  readonly usage: Exclude<keyof typeof USAGES, 'any'>;
}

/** From the certificate that was asked about up to the trusted one, which may be the same. */
export type Chain = readonly Certificate[];

/** What is understood here; whoever marks another extension as critical wants it refused. */
const UNDERSTOOD: ReadonlySet<string> = new Set([
  id_ce_basicConstraints,
  id_ce_keyUsage,
  id_ce_extKeyUsage,
  id_ce_nameConstraints,
  id_ce_subjectAltName,
  id_ce_certificatePolicies,
]);

/** Signatures and steps: more of either is an attack, and finds nothing. */
const SIGNATURES_MAX = 100;
const STEPS_MAX = 1000;
const LENGTH_MAX = 10;

/**
 * All ways from trusted certificates to one that a stranger has shown, with the others that he sent (RFC 5280, section
 * 6). The search begins at the trusted ones: so no key is computed with that nobody has vouched for, and a stranger's
 * may be dear.
 *
 * @param trusted authorities; the leaf itself if it is one of them
 */
export function findChains(
  leaf: Certificate,
  others: readonly Certificate[],
  trusted: readonly Certificate[],
  rules: ChainRules,
): readonly Chain[] {
  if (whyUnusable(leaf, rules) !== undefined) return [];
  const found: Chain[] = [];
  const search = new Search(rules);
  for (const root of trusted) {
    if (same(root, leaf)) found.push([leaf]);
    else search.below([root], [leaf, ...others.filter((other) => !same(other, leaf))], found);
  }
  return found;
}

/** Why a certificate is good for nothing now, whoever signed it; undefined where it is good. */
export function whyUnusable(certificate: Certificate, { nowMs, usage }: ChainRules): string | undefined {
  const { notBeforeMs, notAfterMs, extendedUsages, extensions, publicKey } = certificate;
  if (nowMs < notBeforeMs) return 'it is not valid yet';
  // It is valid until the end of its last second.
  if (nowMs >= notAfterMs + 1000) return 'it has expired';
  if (extendedUsages && !extendedUsages.includes(USAGES[usage]) && !extendedUsages.includes(USAGES.any))
    return `it lacks the required extended key usage ${usage}`;
  for (const [oid, { critical }] of extensions)
    if (critical && !UNDERSTOOD.has(oid)) return `it has the unsupported critical extension ${oid}`;
  return isStrong(publicKey) ? undefined : 'its key is too weak or of an unsupported type';
}

const same = (one: Certificate, other: Certificate): boolean => Buffer.compare(one.der, other.der) === 0;

const isSelfIssued = ({ issuerName, subjectName }: Certificate): boolean => issuerName === subjectName;

const CURVES: ReadonlySet<string | undefined> = new Set(['prime256v1', 'secp384r1', 'secp521r1']);

function isStrong(key: KeyObject): boolean {
  const { asymmetricKeyType: type, asymmetricKeyDetails: details } = key;
  const { modulusLength = 0, namedCurve } = details ?? {};
  if (isDearKey(key)) return false;
  if (type === 'rsa' || type === 'rsa-pss') return modulusLength >= 2048;
  if (type === 'ec') return CURVES.has(namedCurve);
  return type !== 'dsa' && type !== 'dh';
}

class Search {
  readonly #rules: ChainRules;
  readonly #signed = new Map<string, boolean>();
  #steps = 0;

  constructor(rules: ChainRules) {
    this.#rules = rules;
  }

  /** Adds the chains that go on from `above`, whose last member is the nearest to the leaf, the first of `below`. */
  below(above: readonly Certificate[], below: readonly Certificate[], found: Chain[]): void {
    const issuer = above.at(-1);
    const [leaf] = below;
    if (!issuer || !leaf || !this.#isAuthority(issuer)) return;
    for (const next of below) {
      if (++this.#steps > STEPS_MAX) return;
      if (next.issuerName !== issuer.subjectName || above.some((one) => same(one, next))) continue;
      const isLeaf = next === leaf;
      if (!this.#isSigned(next, issuer) || !permits(above, next, isLeaf)) continue;
      if (isLeaf) found.push([...above, next].reverse());
      else if (above.length < LENGTH_MAX && hasRoom([...above, next])) this.below([...above, next], below, found);
    }
  }

  #isAuthority(certificate: Certificate): boolean {
    const { isCa, mayCertify = true, subject } = certificate;
    // Any other nameless one could pass for an authority without a name.
    return (
      isCa && mayCertify && subject.directoryName.length > 0 && whyUnusable(certificate, this.#rules) === undefined
    );
  }

  #isSigned(certificate: Certificate, issuer: Certificate): boolean {
    const pair = `${Buffer.from(issuer.der).toString('latin1')}\0${Buffer.from(certificate.der).toString('latin1')}`;
    const known = this.#signed.get(pair);
    if (known !== undefined) return known;
    const isSigned = this.#signed.size < SIGNATURES_MAX && certificate.isSignedBy(issuer.publicKey);
    this.#signed.set(pair, isSigned);
    return isSigned;
  }
}

/** Authorities that issue to themselves, to change their keys, need not be within their own constraints. */
const permits = (above: readonly Certificate[], next: Certificate, isLeaf: boolean): boolean =>
  (!isLeaf && isSelfIssued(next)) ||
  above.every(({ nameConstraints }) => !nameConstraints || permitsNames(nameConstraints, next.subject));

/** Whether each authority allows as many others below it as there are. */
function hasRoom(authorities: readonly Certificate[]): boolean {
  return authorities.every(({ pathLength = Infinity }, index) => {
    const below = authorities.slice(index + 1).filter((one) => !isSelfIssued(one));
    return below.length <= pathLength;
  });
}

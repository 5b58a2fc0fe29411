import { hash } from 'node:crypto';
import { BoundedCache, loopShare, onceForEach } from '@coffer/kernel';
import type { ReadableView } from '@coffer/sdk';
import { normalizedName } from '@coffer/x509';
import type { Certificate } from '@coffer/x509';
import { allIssuers, isSelfSigned, issuersForChains, lookUpIssuer } from './issuers.ts';
import type { FoundIssuer } from './issuers.ts';

/** Anybody may read a chain: more authorities above each other, or of one name, only take time to go through. */
export const CHAIN_LENGTH_MAX = 10;
const NAMESAKES_MAX = 100;

const CHECKED_MAX = 10_000;
/** Whether one certificate was signed by the key of another, by the digests of both. It never changes. */
const checked = new BoundedCache<string, boolean>(CHECKED_MAX);

const digestOf = onceForEach(({ der }: Certificate) => hash('sha256', der, 'buffer'));

function isSignedBy(one: Certificate, by: Certificate): boolean {
  const pair = digestOf(one).toString('base64') + digestOf(by).toString('base64');
  const known = checked.get(pair);
  if (known !== undefined) return known;
  const isSigned = one.isSignedBy(by.publicKey);
  checked.set(pair, isSigned);
  return isSigned;
}

export const normalizedNames = onceForEach(({ issuerName, subjectName }: Certificate) => ({
  issuer: normalizedName(issuerName),
  subject: normalizedName(subjectName),
}));

/** Go accepts only an issuer with the same bytes, so another encoding of the name is the last resort. */
function issuersNamedBy(certificate: Certificate, among: readonly FoundIssuer[]): readonly FoundIssuer[] {
  const exact = among.filter((one) => one.certificate.subjectName === certificate.issuerName);
  if (exact.length > 0 || isSelfSigned(certificate)) return exact;
  return among.filter((one) => normalizedNames(one.certificate).subject === normalizedNames(certificate).issuer);
}

/** The first issuers whose key signed a certificate. Between its checks others get their turn. */
async function findSigners(
  certificate: Certificate,
  among: readonly FoundIssuer[],
  countMax: number,
): Promise<readonly FoundIssuer[]> {
  const namesakes = issuersNamedBy(certificate, among);
  const found: FoundIssuer[] = [];
  for (const one of namesakes.slice(0, NAMESAKES_MAX)) {
    if (found.length === countMax) break;
    const turn = loopShare();
    if (turn) await turn;
    if (isSignedBy(certificate, one.certificate)) found.push(one);
  }
  return found;
}

/** An issuer whose key signed a certificate. */
export const findSigner = async (
  certificate: Certificate,
  among: readonly FoundIssuer[],
): Promise<FoundIssuer | undefined> => (await findSigners(certificate, among, 1))[0];

/** The issuer here whose key signed a certificate. */
export const signerIn = async (view: ReadableView, certificate: Certificate): Promise<FoundIssuer | undefined> =>
  findSigner(certificate, await allIssuers(view));

/**
 * An issuer, and all here by which a client may reach a root from it, the nearest first. A root that an older one has
 * signed, too, is followed by that certificate and the older root, as in Vault.
 */
export const chainOf = (view: ReadableView, from: FoundIssuer): Promise<readonly FoundIssuer[]> =>
  walkUp(view, from, () => CHAIN_LENGTH_MAX);

/** An issuer, the one that signed it, and so on up to one root. */
export const oneChainOf = (view: ReadableView, from: FoundIssuer): Promise<readonly FoundIssuer[]> =>
  walkUp(view, from, (certificate) => (isSelfSigned(certificate) ? 0 : 1));

/** Clients get a revoked signer only where there is no other way to a root. */
function leadingOn(certificate: Certificate, signers: readonly FoundIssuer[]): readonly FoundIssuer[] {
  const good = signers.filter(({ issuer }) => issuer.revokedMs === 0 && !issuer.revokedInChain);
  return good.length > 0 || isSelfSigned(certificate) ? good : signers;
}

/** @param signersMax how many signers of a certificate are followed */
async function walkUp(
  view: ReadableView,
  from: FoundIssuer,
  signersMax: (certificate: Certificate) => number,
): Promise<readonly FoundIssuer[]> {
  const { manualChain } = from.issuer;
  // One that was removed must not keep this one from certifying.
  if (manualChain)
    return (await Promise.all(manualChain.slice(0, CHAIN_LENGTH_MAX).map((id) => lookUpIssuer(view, id)))).filter(
      (one) => one !== undefined,
    );
  const chain = [from];
  let others = (await issuersForChains(view)).filter(({ id }) => id !== from.id);
  // The loop goes on over those that it adds.
  for (const { certificate } of chain) {
    if (others.length === 0) break;
    const signers = signersMax(certificate) === 0 ? [] : await findSigners(certificate, others, CHAIN_LENGTH_MAX);
    const above = leadingOn(certificate, signers).slice(
      0,
      Math.min(signersMax(certificate), CHAIN_LENGTH_MAX - chain.length),
    );
    chain.push(...above);
    others = others.filter((one) => !above.includes(one));
  }
  return chain;
}

import { hash } from 'node:crypto';
import { BoundedCache, loopShare } from '@coffer/kernel';
import type { ReadableView } from '@coffer/sdk';
import type { Certificate } from '@coffer/x509';
import { allIssuers, isSelfSigned, lookUpIssuer } from './issuers.ts';
import type { FoundIssuer } from './issuers.ts';

/** Anybody may read a chain: more authorities above each other, or of one name, only take time to go through. */
const LENGTH_MAX = 10;
const NAMESAKES_MAX = 100;

const CHECKED_MAX = 10_000;
/** Whether one certificate was signed by the key of another, by the digests of both. It never changes. */
const checked = new BoundedCache<string, boolean>(CHECKED_MAX);

const digestOf = ({ der }: Certificate): string => hash('sha256', der, 'base64');

function isSignedBy(one: Certificate, by: Certificate): boolean {
  const pair = digestOf(one) + digestOf(by);
  const known = checked.get(pair);
  if (known !== undefined) return known;
  const isSigned = one.isSignedBy(by.publicKey);
  checked.set(pair, isSigned);
  return isSigned;
}

/** The issuer whose key signed a certificate. Between its checks others get their turn. */
export async function findSigner(
  certificate: Certificate,
  among: readonly FoundIssuer[],
): Promise<FoundIssuer | undefined> {
  const namesakes = among.filter((one) => one.certificate.subjectName === certificate.issuerName);
  for (const one of namesakes.slice(0, NAMESAKES_MAX)) {
    const turn = loopShare();
    if (turn) await turn;
    if (isSignedBy(certificate, one.certificate)) return one;
  }
  return undefined;
}

/** The issuer here whose key signed a certificate. */
export const signerIn = async (view: ReadableView, certificate: Certificate): Promise<FoundIssuer | undefined> =>
  findSigner(certificate, await allIssuers(view));

/** A certificate and those above it, as far as they are here. */
export async function chainOf(view: ReadableView, from: FoundIssuer): Promise<readonly FoundIssuer[]> {
  const { manualChain } = from.issuer;
  // One that was removed must not keep this one from certifying.
  if (manualChain)
    return (await Promise.all(manualChain.map((id) => lookUpIssuer(view, id)))).filter((one) => one !== undefined);
  if (isSelfSigned(from.certificate)) return [from];
  const all = await allIssuers(view);
  const chain = [from];
  for (let last = from; !isSelfSigned(last.certificate) && chain.length < LENGTH_MAX;) {
    const others = all.filter((one) => !chain.some(({ id }) => id === one.id));
    const next = await findSigner(last.certificate, others);
    if (!next) break;
    chain.push(next);
    last = next;
  }
  return chain;
}

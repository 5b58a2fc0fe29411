import type { RequestContext } from '@coffer/sdk';
import { formerRevocationMs } from '../issuers/authority.ts';
import { certificates, markRevoked, revocations } from '../inventory/certificate-store.ts';
import { rebuildLists } from './crl.ts';
import { findSigner } from '../issuers/issuer-chain.ts';
import { allIssuers, issuers } from '../issuers/issuers.ts';
import type { FoundIssuer } from '../issuers/issuers.ts';
import { serialTextOf, toSerialKey } from '../pki.ts';
import type { Pki } from '../pki.ts';

type Context = Pick<RequestContext, 'view' | 'offLoop' | 'nowMs' | 'warn'>;

const keyOf = ({ certificate }: FoundIssuer): string => toSerialKey(serialTextOf(certificate));

const signerAbove = async ({ view }: Context, { id, certificate }: FoundIssuer): Promise<FoundIssuer | undefined> =>
  findSigner(
    certificate,
    (await allIssuers(view)).filter((one) => one.id !== id),
  );

/** An issuer that was taken back signs lists still, so that clients learn of what it certified. */
export function markIssuerRevoked({ view }: Context, found: FoundIssuer, revokedMs: number): FoundIssuer {
  const usages = found.issuer.usages.filter((usage) => usage !== 'issuing-certificates');
  const issuer = { ...found.issuer, usages, revokedMs };
  issuers.put(view, found.id, issuer);
  return { ...found, issuer };
}

/**
 * Puts a revoked issuer on the list of the one that signed it. Where that one was removed, its list names the issuer
 * when it comes back.
 *
 * @returns whether the signer is here
 */
export async function listRevokedIssuer(pki: Pki, context: Context, found: FoundIssuer): Promise<boolean> {
  const { view, offLoop, nowMs } = context;
  const { certificate, revokedMs } = found.issuer;
  const { notAfterMs } = found.certificate;
  const [key, above] = [keyOf(found), await signerAbove(context, found)];
  const kept = await certificates.get(view, key);
  if (!kept || kept.certificate === certificate) {
    const issuerId = above?.id ?? kept?.issuerId ?? found.id;
    if (kept && kept.issuerId !== issuerId) revocations.delete(view, `${kept.issuerId}/${key}`);
    markRevoked(view, key, { certificate, notAfterMs, issuerId, revokedMs }, revokedMs);
  }
  // Another certificate has its number, such as the root that `sign-self-issued` made it of. That record stays.
  else if (above) revocations.put(view, `${above.id}/${key}`, { revokedMs, notAfterMs });
  const failure = above && (await rebuildLists(pki, view, offLoop, nowMs, above.id, 'revocation'));
  if (failure) context.warn(failure);
  return above !== undefined;
}

/**
 * After an import: an issuer that was revoked before stays so, and a signer that was missing lists those that were
 * revoked meanwhile.
 *
 * @param ids of the new issuers
 */
export async function carryOverRevocations(pki: Pki, context: Context, ids: readonly string[]): Promise<void> {
  const all = await allIssuers(context.view);
  const added = all.filter(({ id }) => ids.includes(id));
  for (const found of added) {
    const revokedMs = await revokedAt(context, found);
    if (revokedMs > 0) await listRevokedIssuer(pki, context, markIssuerRevoked(context, found, revokedMs));
  }
  for (const found of all)
    if (found.issuer.revokedMs > 0 && (await findSigner(found.certificate, added)))
      await listRevokedIssuer(pki, context, found);
}

/** @returns wall-clock milliseconds; 0 where the mount knows of no revocation */
async function revokedAt({ view }: Context, found: FoundIssuer): Promise<number> {
  // It may have been revoked by its number, before it was an issuer here.
  const kept = await certificates.get(view, keyOf(found));
  const byNumberMs = kept?.certificate === found.issuer.certificate ? kept.revokedMs : 0;
  return (await formerRevocationMs(view, found.issuer)) ?? byNumberMs;
}

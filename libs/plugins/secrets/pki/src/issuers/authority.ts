import { hash } from 'node:crypto';
import { onceForEach } from '@coffer/kernel';
import { collection } from '@coffer/sdk';
import type { ReadableView, StorageView } from '@coffer/sdk';
import { allIssuers, certificateOf, issuers } from './issuers.ts';
import type { Issuer } from './issuers.ts';

/**
 * Clients know an authority by its name and key. Several issuers may be one authority: one that was renewed, signed by
 * another root, or removed and imported again. They take a list of any of them for the certificates of all.
 */
export const authorityOf = (issuer: Issuer): string => digestOf(issuer).toString('hex');

const digestOf = onceForEach((issuer: Issuer) => {
  const { subjectName, publicKey } = certificateOf(issuer);
  return hash('sha256', subjectName + publicKey.export({ format: 'der', type: 'spki' }).toString('hex'), 'buffer');
});

/** Issuers that were removed, by their ids: certificates and revocations still name them. */
const removed = collection<{ readonly authority: string }>('removed-issuer/');

/** Those of them that were revoked, by the digests of their certificates: a new import must not make them good. */
const removedRevoked = collection<{ readonly revokedMs: number }>('removed-revoked-issuer/');
const nameOf = ({ certificate }: Issuer): string => hash('sha256', certificate, 'hex');

/** @returns when the same certificate was revoked as an issuer that is gone, in wall-clock milliseconds */
export const formerRevocationMs = async (view: ReadableView, issuer: Issuer): Promise<number | undefined> =>
  (await removedRevoked.get(view, nameOf(issuer)))?.revokedMs;

export async function removeIssuer(view: StorageView, id: string): Promise<void> {
  const issuer = await issuers.get(view, id);
  if (issuer) removed.put(view, id, { authority: authorityOf(issuer) });
  if (issuer?.revokedMs) removedRevoked.put(view, nameOf(issuer), { revokedMs: issuer.revokedMs });
  issuers.delete(view, id);
}

/** @param id of an issuer, which may have been removed */
export async function authorityWithId(view: ReadableView, id: string): Promise<string | undefined> {
  const issuer = await issuers.get(view, id);
  return issuer ? authorityOf(issuer) : (await removed.get(view, id))?.authority;
}

/** The ids of all issuers that are the same authority as this one, with its own and those that were removed. */
export async function idsOfAuthority(view: ReadableView, issuer: Issuer): Promise<readonly string[]> {
  const authority = authorityOf(issuer);
  const ids = (await allIssuers(view)).filter((one) => authorityOf(one.issuer) === authority).map(({ id }) => id);
  for (const id of await removed.list(view)) if ((await removed.get(view, id))?.authority === authority) ids.push(id);
  return ids;
}

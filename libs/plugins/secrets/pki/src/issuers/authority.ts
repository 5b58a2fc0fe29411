import { hash } from 'node:crypto';
import { onceForEach } from '@coffer/kernel';
import { collection } from '@coffer/sdk';
import type { ComparedView, ReadableView, StorageView } from '@coffer/sdk';
import { namesIn, normalizedName } from '@coffer/x509';
import { certificates, revocations } from '../inventory/certificate-store.ts';
import { allIssuers, certificateOf, issuers } from './issuers.ts';
import type { FoundIssuer, Issuer } from './issuers.ts';

/**
 * Clients know an authority by its name and key. Several issuers may be one authority: one that was renewed, signed by
 * another root, or removed and imported again. They take a list of any of them for the certificates of all, even if
 * the name is encoded differently.
 */
export const authorityOf = (issuer: Issuer): string => identityOf(issuer).authority;

const identityOf = onceForEach((issuer: Issuer) => {
  const { subjectName, publicKey } = certificateOf(issuer);
  const key = publicKey.export({ format: 'der', type: 'spki' }).toString('hex');
  const authority = digest(normalizedName(subjectName), key);
  return { key, authority, exact: digest(subjectName, key) };
});

const digest = (name: string, key: string): string => hash('sha256', name + key, 'hex');

interface RemovedIssuer {
  /** The digest of its subject's bytes and its key. */
  readonly authority: string;
  /** DER as base64. Optional in stored records. */
  readonly certificate?: string;
}

/** Issuers that were removed, by their ids: certificates and revocations still name them. */
export const removedIssuers = collection<RemovedIssuer>('removed-issuer/');

/** Those of them that were revoked, by the digests of their certificates: a new import must not make them good. */
const removedRevoked = collection<{ readonly revokedMs: number }>('removed-revoked-issuer/');
const nameOf = ({ certificate }: Issuer): string => hash('sha256', certificate, 'hex');

/** @returns when the same certificate was revoked as an issuer that is gone, in wall-clock milliseconds */
export const formerRevocationMs = async (view: ReadableView, issuer: Issuer): Promise<number | undefined> =>
  (await removedRevoked.get(view, nameOf(issuer)))?.revokedMs;

/** Whether the certificate of a removed issuer is revoked: before that removal, or after a new import. */
export async function isRevokedAfterRemoval(state: ComparedView, removed: Issuer): Promise<boolean> {
  if (await state.getJson(removedRevoked.key(nameOf(removed)))) return true;
  for (const id of await state.list(issuers.prefix)) {
    const other = await state.getJson<Issuer>(issuers.key(id));
    if (other?.certificate === removed.certificate && other.revokedMs > 0) return true;
  }
  return false;
}

export async function removeIssuer(view: StorageView, id: string): Promise<void> {
  const issuer = await issuers.get(view, id);
  if (issuer) removedIssuers.put(view, id, { authority: identityOf(issuer).exact, certificate: issuer.certificate });
  if (issuer?.revokedMs) removedRevoked.put(view, nameOf(issuer), { revokedMs: issuer.revokedMs });
  issuers.delete(view, id);
}

/** Not all revocations have a certificate with the issuer's name: see `listRevokedIssuer`. */
const REVOCATIONS_READ = 5;

/** The subject of a removed issuer, or else the issuer names of the certificates that it revoked. */
async function subjectsOf(view: ReadableView, id: string, { certificate }: RemovedIssuer): Promise<readonly string[]> {
  if (certificate) return [namesIn(Buffer.from(certificate, 'base64')).subjectName];
  const serials = await revocations.list(view, `${id}/`, { limit: REVOCATIONS_READ });
  const revoked = await Promise.all(serials.map(async (serial) => certificates.get(view, serial)));
  return revoked.flatMap((one) => (one ? [namesIn(Buffer.from(one.certificate, 'base64')).issuerName] : []));
}

/** @returns undefined unless one of these issuers has the key of the removed one */
async function authorityOfRemoved(
  view: ReadableView,
  id: string,
  among: readonly FoundIssuer[],
): Promise<string | undefined> {
  const removed = await removedIssuers.get(view, id);
  if (!removed) return undefined;
  const identities = among.map(({ issuer }) => identityOf(issuer));
  const same = identities.find(({ exact }) => exact === removed.authority);
  if (same) return same.authority;
  for (const name of await subjectsOf(view, id, removed))
    for (const { key } of identities)
      if (digest(name, key) === removed.authority) return digest(normalizedName(name), key);
  return undefined;
}

/** @param id of an issuer, which may have been removed */
export async function authorityWithId(view: ReadableView, id: string): Promise<string | undefined> {
  const issuer = await issuers.get(view, id);
  return issuer ? authorityOf(issuer) : authorityOfRemoved(view, id, await allIssuers(view));
}

/** The issuers that are the same authority as this one, with itself. */
export const issuersOfAuthority = async (view: ReadableView, issuer: Issuer): Promise<readonly FoundIssuer[]> =>
  (await allIssuers(view)).filter((one) => authorityOf(one.issuer) === authorityOf(issuer));

/** Their ids, with those of the ones that were removed. */
export async function idsOfAuthority(view: ReadableView, issuer: Issuer): Promise<readonly string[]> {
  const present = await issuersOfAuthority(view, issuer);
  const ids = present.map(({ id }) => id);
  for (const id of await removedIssuers.list(view))
    if ((await authorityOfRemoved(view, id, present)) === authorityOf(issuer)) ids.push(id);
  return ids;
}

/** One issuer of each authority whose issuers, present or removed, do not all encode its name alike. */
export async function withMixedEncodings(view: ReadableView): Promise<readonly FoundIssuer[]> {
  const present = await allIssuers(view);
  const members: { readonly authority: string | undefined; readonly exact: string | undefined }[] = present.map(
    ({ issuer }) => identityOf(issuer),
  );
  for (const id of await removedIssuers.list(view))
    members.push({
      authority: await authorityOfRemoved(view, id, present),
      exact: (await removedIssuers.get(view, id))?.authority,
    });
  return [...Map.groupBy(members, ({ authority }) => authority)]
    .filter(([, same]) => new Set(same.map(({ exact }) => exact)).size > 1)
    .flatMap(([authority]) => present.find(({ issuer }) => authorityOf(issuer) === authority) ?? []);
}

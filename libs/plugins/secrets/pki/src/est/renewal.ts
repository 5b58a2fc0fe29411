import { badRequest } from '@coffer/sdk';
import { readCertificate } from '@coffer/x509';
import type { Certificate } from '@coffer/x509';
import { NEVER_REQUESTED } from '../issuing/requested-extensions.ts';
import { writtenNames } from '../names/written-names.ts';

/** Alternative names, usages of the key, and extended ones: each has a rule of its own. */
const JUDGED = ['2.5.29.17', '2.5.29.15', '2.5.29.37'];

/** One without extended usages is good for most, but not for all: a responder of OCSP has to be named as such. */
function gainsUsage(former: Certificate, next: Certificate): boolean {
  if ((next.mayCertify && !former.mayCertify) || (next.maySignLists && !former.maySignLists)) return true;
  const [had = [], has = []] = [former.extendedUsages, next.extendedUsages];
  return has.length === 0 ? had.length > 0 : !has.every((usage) => had.includes(usage));
}

/**
 * A renewal gives no name and no purpose that the former certificate lacks (RFC 7030, section 4.2.2). That may be of
 * any role of the mount.
 *
 * @param isVerbatim the client has chosen the extensions, and others may read rights from any of them
 * @throws RequestError
 */
export function checkRenewal(formerDer: Uint8Array, nextDer: Uint8Array, isVerbatim: boolean): void {
  const had = new Set(writtenNames(formerDer));
  if (!writtenNames(nextDer).every((name) => had.has(name)))
    throw badRequest('the CSR must have the subject of the certificate being renewed, and no additional SANs');
  const [former, next] = [readCertificate(formerDer), readCertificate(nextDer)];
  if (gainsUsage(former, next))
    throw badRequest('the CSR must not add usages to those of the certificate being renewed');
  if (!isVerbatim) return;
  for (const [oid, { value }] of next.extensions) {
    if (JUDGED.includes(oid) || NEVER_REQUESTED.includes(oid)) continue;
    const before = former.extensions.get(oid);
    if (!before || Buffer.compare(before.value, value) !== 0)
      throw badRequest(`extension ${oid} must match that of the certificate being renewed`);
  }
}

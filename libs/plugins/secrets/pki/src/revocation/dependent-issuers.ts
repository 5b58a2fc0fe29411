/* What the revocation of a CA certificate does to the issuers that have it in their chains. */
import { failedWith } from '@coffer/sdk';
import type { Removal, ResponseWith } from '@coffer/sdk';
import { readCertificate } from '@coffer/x509';
import { rolesOf } from '../issuers/used-issuers.ts';
import type { Pki } from '../pki.ts';

/** The OID of the basic constraints extension, in DER. */
const BASIC_CONSTRAINTS = Buffer.from('0603551d13', 'hex');

/** Most certificates lack the extension, and need not be parsed. @param certificate DER as base64 */
export function isCaCertificate(certificate: string): boolean {
  const der = Buffer.from(certificate, 'base64');
  return der.includes(BASIC_CONSTRAINTS) && readCertificate(der).isCa;
}

/** For `removes`: the issuers that stop if a mount revokes a certificate. @param certificate DER as base64 */
export async function dependentIssuers(pki: Pki, certificate: string): Promise<Removal | undefined> {
  if (!isCaCertificate(certificate)) return undefined;
  const issuers = [];
  for (const { found, revokedInChain } of await pki.chains.preview({ pki, certificate })) {
    const isIssuing = found.hasKey && found.issuer.revokedMs === 0 && !found.issuer.revokedInChain;
    if (!isIssuing || !revokedInChain) continue;
    const roles = await rolesOf(found.view, found);
    issuers.push({ mountUuid: found.pki.mount.uuid, path: `issuer/${found.id}`, roles });
  }
  return { issuers };
}

/** Returns the response to the revocation of a CA certificate only once the issuers that depend on it have stopped. */
export function afterIssuersStop<D>(pki: Pki, response: ResponseWith<D>): ResponseWith<D> {
  const afterCommit = async () => {
    const errors = await pki.chains.update();
    const completed = response.afterCommit ? await response.afterCommit() : response;
    if (errors.size === 0) return completed;
    throw failedWith(
      'the certificate is revoked, but not every PKI mount could be checked for issuers that depend on it. ' +
        "The server's log says why. It is tried again every minute, or when you repeat the request",
    );
  };
  return { ...response, afterCommit };
}

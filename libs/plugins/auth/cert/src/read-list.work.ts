import { offLoopWork } from '@coffer/sdk';
import { X509Error, normalizedName, readCertificate, readRevocationList } from '@coffer/x509';
import type { StoredList } from './revocations.ts';

/**
 * Reads a revocation list, in DER or PEM.
 *
 * @param authorities DER in base64 of those that may have issued it. Where one has its name, its key must have signed
 *   the list
 * @returns the reason, for a list that is malformed or forged
 */
export function readList(bytes: Uint8Array, authorities: readonly string[]): StoredList | string {
  try {
    const list = readRevocationList(bytes);
    const { issuerName, serialNumbers, thisUpdateMs, nextUpdateMs } = list;
    const issuers = authorities
      .map((text) => readCertificate(new Uint8Array(Buffer.from(text, 'base64'))))
      .filter(({ subjectName }) => normalizedName(subjectName) === normalizedName(issuerName));
    if (issuers.length > 0 && !issuers.some((issuer) => list.isSignedBy(issuer)))
      return 'it is not signed by the CA that it names as its issuer';
    return { issuerName, serialNumbers, thisUpdateMs, ...(nextUpdateMs === undefined ? {} : { nextUpdateMs }) };
  } catch (error) {
    if (error instanceof X509Error) return error.message;
    throw error;
  }
}

export const readingList = offLoopWork(import.meta.url, readList);

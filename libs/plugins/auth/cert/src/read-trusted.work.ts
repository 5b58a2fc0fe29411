import { isDearKey } from '@coffer/kernel';
import { offLoopWork } from '@coffer/sdk';
import { USAGES, X509Error, certificatesOf } from '@coffer/x509';
import type { TrustedCertificate } from './entry.ts';

/** What is kept of the certificates that an operator names. */
export interface Trusted {
  readonly isAuthority: boolean;
  /** Undefined for authorities, and for certificates that may be used for anything. */
  readonly isForClients: boolean;
  /** Logins would compute with it. */
  readonly hasDearKey: boolean;
  readonly certificates: readonly TrustedCertificate[];
}

/** @returns undefined for a text that holds no certificate, or a malformed one */
export function readTrusted(pem: string): Trusted | undefined {
  try {
    const certificates = certificatesOf(pem);
    const [first] = certificates;
    return {
      isAuthority: first?.isCa === true,
      isForClients:
        first?.extendedUsages?.some((usage) => [USAGES.clientAuth, USAGES.any].includes(usage as never)) ?? true,
      hasDearKey: certificates.some(({ publicKey }) => isDearKey(publicKey)),
      certificates: certificates.map(({ der, subjectName }) => ({
        der: Buffer.from(der).toString('base64'),
        subjectName,
      })),
    };
  } catch (error) {
    // The caller says which field it is.
    if (error instanceof X509Error) return undefined;
    throw error;
  }
}

export const readingTrusted = offLoopWork(import.meta.url, readTrusted);

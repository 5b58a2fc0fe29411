import { collection, failedWith } from '@coffer/sdk';
import type { ResponseWith } from '@coffer/sdk';

/** Issuers whose CRL was not rebuilt the last time, with the number of entries that it would have had. */
export const overLimit = collection<{ readonly count: number }>('crl-over-limit/');

/** @returns the error text where a CRL of so many entries exceeds `max_crl_entries` */
export function exceededLimit(
  { max_crl_entries: max = -1 }: { readonly max_crl_entries?: number },
  count: number,
): string | undefined {
  if (max < 0 || count <= max) return undefined;
  return `the CRL was not rebuilt: it would exceed max_crl_entries (${String(max)}). Raise that in config/crl, or tidy revoked certificates`;
}

/** Fails with 500 as in Vault, but only after the commit: a revocation must be kept, and OCSP reports it. */
export const failAfterCommit = (text: string): ResponseWith => ({
  afterCommit: () => Promise.reject(failedWith(text)),
});
